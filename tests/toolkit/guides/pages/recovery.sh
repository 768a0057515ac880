# shellcheck shell=bash
# The only block needs a cluster without a quorum.
