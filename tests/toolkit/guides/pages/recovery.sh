# shellcheck shell=bash
# The blocks need a cluster without a quorum, or a directory with mixed files.
