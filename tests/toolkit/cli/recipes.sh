#!/usr/bin/env bash
# Runs every recipe of docs/guides/toolkit.md against a server of its own, and checks the output.
# Usage: recipes.sh KVTOOL PORT
set -euo pipefail

root=$(cd "$(dirname "$0")/../../.." && pwd)
guide=$root/docs/guides/toolkit.md
PATH=$(cd "$(dirname "$1")" && pwd):$PATH
export KVTOOL_ENDPOINTS=http://127.0.0.1:$2
work=$(mktemp -d)
cd "$work"
server=
trap '[ -z "$server" ] || { kill "$server"; wait; }; rm -rf "$work"' EXIT

fail() {
  echo "$*" >&2
  exit 1
}

# Runs the shell blocks under a heading of the guide. The output must contain each further argument.
ran=0
recipe() {
  local heading=$1 script text blocks
  shift
  script=$(awk -v heading="## $heading" '
    /^## / { inside = ($0 == heading) }
    /^```/ { code = ($0 == "```sh"); next }
    inside && code' "$guide")
  bash -euo pipefail -c "$script" >output || fail "$heading: failed"
  for text in "$@"; do
    grep -qF -- "$text" output || fail "$heading: the output lacks '$text': $(cat output)"
  done
  blocks=$(awk -v heading="## $heading" '
    /^## / { inside = ($0 == heading) }
    inside && $0 == "```sh" { count++ }
    END { print count + 0 }' "$guide")
  ran=$((ran + blocks))
}

# The backup has the namespace shop, which the server has lost.
cp "$root/tests/toolkit/cli/samples/kubernetes.db.gz" backup.db.gz
gzip -dk backup.db.gz
kvtool snapshot restore backup.db --data-dir stopped.data >/dev/null
kvtool serve --store memory --listen-client-urls "$KVTOOL_ENDPOINTS" 2>server.log &
server=$!
until kvtool status >/dev/null 2>&1; do
  kill -0 "$server" || fail "the server did not start: $(cat server.log)"
  sleep 0.1
done
kvtool dump --snapshot backup.db.gz | grep -v '^{"key":"[^"]*/shop[/"]' | kvtool load >/dev/null

recipe "Read, write and watch keys" "hello" "PUT" "kind: Namespace"
recipe "Find what fills the database" "carts.example.com" "MOST REWRITTEN" "/registry/clusterroles/"
grep -q 'of history' keyspace.html || fail "the page does not show the history"
recipe "See the leases and their keys" "/registry/masterleases/"
recipe "Read an object from a backup" "kind: Deployment" "replicas: 0" "password: \"(redacted)\""
{ kvtool put /app/color blue && kvtool put /app/color green && kvtool del /app/color; } >/dev/null
recipe "See the history of a key" "-> green" ": deleted" "apps/v1 Deployment"
recipe "Compare a backup with the cluster" "- /registry/deployments/shop/web" "the deployments differ"
recipe "Bring back a deleted namespace" "dry run" "create     /registry/namespaces/shop"
kvtool diff backup.db.gz --prefix /registry/deployments/ >/dev/null || fail "no deployment is back"
[ -n "$(kvtool dump /registry/namespaces/shop)" ] || fail "the namespace is not back"
kvtool del /registry/deployments/shop/web >/dev/null
kvtool del /registry/configmaps/shop/settings >/dev/null
recipe "Bring back a deleted object" 'restored "/registry/deployments/shop/web"' "shop/settings"
recipe "Undo an edit" "-> safe" "already as it was"
kvtool del /app/mode >/dev/null
{ kvtool put /prod/color blue && kvtool put /prod/size 1; } >/dev/null
recipe "Copy keys to another prefix or cluster" "CREATED"
{ kvtool put /staging/color red && kvtool put /staging/experiment on; } >/dev/null
recipe "Make a prefix equal to its source" "- /staging/experiment" "to undo this"
recipe "Rename a prefix" "DELETED"
[ "$(kvtool get /preview/ --prefix --print-value-only)" = $'blue\n1' ] || fail "the copy differs"
[ -z "$(kvtool get /staging/ --prefix)" ] || fail "the old keys are still there"
recipe "Load keys from a file" "CREATED" "2 unchanged"
recipe "Check a backup or a cluster" "no problems found" "1 members" "other records"
kvtool put /registry/events/shop/a b >/dev/null
recipe "Delete millions of keys"
[ -z "$(kvtool get /registry/events/ --prefix)" ] || fail "the events are still there"
recipe "Free space and clear NOSPACE" "compacted to" "OUTCOME"

[ "$ran" -eq "$(grep -c '^```sh$' "$guide")" ] || fail "the guide has a recipe that is not run here"
