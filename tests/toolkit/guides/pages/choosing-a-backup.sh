# shellcheck shell=bash
# The page has no blocks.
