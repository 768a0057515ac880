# shellcheck shell=bash disable=SC2154
export KVTOOL_COMMAND_TIMEOUT=30s TMPDIR=$PWD/tmp
mkdir tmp

# tests COMMAND: makes this command the reader's tests.
tests() {
    printf '#!/bin/sh\n%s\n' "$1" >run-tests
    chmod +x run-tests
}

tests 'etcdctl --dial-timeout 30s --command-timeout 30s put /app/color green'
job "Run tests against a temporary server" OK
tests 'echo failed; exit 1'
job_fails failed

tests 'kvtool get /app/color && kvtool put /app/color green'
job "Seed a server" blue

tests 'kvtool put /app/color green --ttl 1h'
job "Compare a prefix with a golden file"
job "Compare a prefix with a golden file" "2 unchanged"
tests 'kvtool put /app/color red'
job_fails "~ /app/color"

export SOURCE=127.0.0.1:2379 STAGING=127.0.0.1:2379
start source kvtool serve
ready "$SOURCE"
kvtool snapshot save empty.db
kvtool load seed.yaml
tests 'kvtool get /app/color && kvtool put /app/color green'
job "Rehearse a migration" "the hashes match" blue
[ "$(kvtool get /app/color --print-value-only)" = blue ]

kvtool snapshot save nightly.db
job "Verify last night's backup" "no problems found"
touch --date "2 days ago" nightly.db
job_fails "over a day old"
cp empty.db nightly.db
job_fails "no keys under /app/"

any_speed
job "Fail on a slow benchmark"
grep -q '"operations_per_second"' bench.json
sed -i 's/--fail-above-p99 1h/--fail-above-p99 1us/; s/--duration 3s/--total 10/' "$script"
job_fails "exceeds --fail-above-p99"

[ -z "$(ls -A tmp)" ] || fail "the jobs have left files behind: $(ls -A tmp)"
