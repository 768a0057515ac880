# shellcheck shell=bash disable=SC2154
declare -A process hosts=([a]=10.0.0.1 [b]=10.0.0.2 [c]=10.0.0.3)
declare -A directories=([a]=a [b]=b [c]=/var/lib/kvtool)
all=http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379

# member NAME [FLAG...]: starts one of the three members.
member() {
    local url=http://${hosts[$1]}
    start "$1" kvtool serve --name "$1" --data-dir "${directories[$1]}" "${@:2}" \
        --listen-client-urls "$url:2379" --listen-peer-urls "$url:2380" \
        --initial-cluster a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380
    process[$1]=$!
}

# lose NAME...: kills members, and deletes their data.
lose() {
    local lost
    for lost; do
        kill -KILL "${process[$lost]}"
        wait "${process[$lost]}" || true
        rm -r "${directories[$lost]}"
    done
}

# lose_quorum [FLAG...]: starts the cluster, writes a key, and leaves only `c`.
lose_quorum() {
    local each
    for each in a b c; do
        member $each "$@"
    done
    ready $all
    eventually kvtool put greeting hello --endpoints 10.0.0.3:2379
    eventually has_greeting 10.0.0.3:2379
    lose a b
}

has_greeting() {
    [ "$(kvtool get greeting --print-value-only --endpoints "$1")" = hello ]
}

advises_recovery() {
    [[ $(kvtool status --endpoints 10.0.0.3:2379) == *force-new-cluster* ]]
}

lose_quorum --cluster-size 3
eventually advises_recovery
block "1. Ask what has happened" "only 1 of 3 members is running" "lost for good, on c"
block "2. Save a snapshot" "may lack the latest writes" "saved survivor.db"
block "3. Continue with the survivor's data" "possibly writes on a, b" "(c) would be the only"
block "3. Continue with the survivor's data" "(c) is now the only member"
member a --cluster-size 3
member b --cluster-size 3
block "4. Start new servers"
[ "$(grep -c 'started  yes' "$output")" = 3 ]
has_greeting 10.0.0.1:2379
unset KVTOOL_ENDPOINTS
lose a b c

lose_quorum
stop "${process[c]}"
block "Without \`--cluster-size\`" "(c) would be the only member" "up to index"
block "Without \`--cluster-size\`" "(c) is now the only member"
member c
eventually has_greeting 10.0.0.3:2379

# The archive is a backup of this cluster, which then loses its last disk.
start backup kvtool backup run /var/backups/kvtool --endpoints 10.0.0.3:2379
backup=$!
eventually kvtool dump --backup /var/backups/kvtool
stop $backup
lose c
terminal "Start from a backup"
eventually has_greeting 127.0.0.1:2379
shows "restoring --restore-from" "the revision was raised"
terminal "Rehearse a restore"
eventually has_greeting 127.0.0.1:2479
