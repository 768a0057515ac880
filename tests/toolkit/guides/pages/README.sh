# shellcheck shell=bash disable=SC2154
export KVTOOL_COMMAND_TIMEOUT=30s
start server kvtool serve
ready 127.0.0.1:2379

# printed PATTERN: checks that the last block has printed each match in the page.
printed() {
    local lines
    mapfile -t lines < <(grep -Eo "$1" "$page")
    [ ${#lines[@]} -gt 0 ] || fail "the page has no output like '$1'"
    shows "${lines[@]}"
}

block "The toolkit"
printed '^\{"key".*'
block "The toolkit"
printed '^(PREFIX|/app/|/jobs/|\(all\)) .*|^compacted to revision . of .'
block "The toolkit" LATENCY
printed '^copied .*|^put on \S+'

any_speed
job "In CI" "0 changed, 1 unchanged" LATENCY
[ "$(kvtool get bench/ --prefix --count-only)" = 0 ]
