# shellcheck shell=bash disable=SC2154
start server kvtool serve --store memory
ready 127.0.0.1:2379
printf '#!/bin/sh\necho "deploying with $*"\n' >deploy.sh
chmod +x deploy.sh

job "Run one job at a time" "deploying with --env prod"
job "Write a key that expires" OK
job "Write only if a condition holds" OK
job_fails "exists already"
needs jq "Write only if a condition holds" || exit 0
job "Write only if a condition holds" OK
job "Change several keys at once" SUCCESS
terminal "Elect a leader"
terminal "Elect a leader"
eventually grep -x 10.0.0.5:8080 "$output"
