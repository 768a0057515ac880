# shellcheck shell=bash
# Every block needs a Kubernetes cluster. tests/node/run has one.
