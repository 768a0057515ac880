# shellcheck shell=bash
# The page has no shell blocks.
