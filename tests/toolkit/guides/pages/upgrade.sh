# shellcheck shell=bash
# The only block needs a Kubernetes cluster.
