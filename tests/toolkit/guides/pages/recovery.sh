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

# The new member's URL has TLS, so this cluster has it too.
certificate ca
certificate peer ca
for host in 5 6 7; do
    start m$host kvtool serve --name m$host --data-dir m$host --listen-client-urls http://10.0.0.$host:2379 \
        --listen-peer-urls https://10.0.0.$host:2380 --peer-cert-file peer.crt --peer-key-file peer.key \
        --peer-trusted-ca-file ca.crt \
        --initial-cluster m5=https://10.0.0.5:2380,m6=https://10.0.0.6:2380,m7=https://10.0.0.7:2380
    members+=($!)
done
export KVTOOL_ENDPOINTS=10.0.0.5:2379,10.0.0.6:2379,10.0.0.7:2379
ready $KVTOOL_ENDPOINTS
accepts_members https://10.0.0.8:2380
fill ID "$(member_id 10.0.0.7)"
block "Replace a member" --initial-cluster
stop "${members[@]:0:2}"
unset KVTOOL_ENDPOINTS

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

export KVTOOL_ENDPOINTS=10.0.0.3:2379
kvtool put /no/longer/needed/key value
block "Recover from a full disk" "compacted to revision"
stop "${process[c]}"

log=$(find /var/lib/kvtool -name '*.raftlog' | sort | tail -n 1)
fill FILE "$log"
fill OFFSET "$(stat --format %s "$log")"
block "Recover from a corrupt log"
member c
eventually has_greeting 10.0.0.3:2379
