# shellcheck shell=bash disable=SC2154
terminal "Bootstrap three members"
first=$!
members=a=http://10.0.0.5:2380,b=http://10.0.0.6:2380,c=http://10.0.0.7:2380
for member in b:6 c:7; do
    url=http://10.0.0.${member#*:}
    start "$member" kvtool serve --name "${member%:*}" --data-dir "${member%:*}" \
        --listen-client-urls "$url:2379" --listen-peer-urls "$url:2380" --initial-cluster $members
done
block "Bootstrap three members" LEADER

accepts_members http://10.0.0.8:2380
block "Add and remove members" learner "--initial-cluster-state existing"
start d kvtool serve --name d --data-dir d --initial-cluster-state existing \
    --listen-client-urls http://10.0.0.8:2379 --listen-peer-urls http://10.0.0.8:2380 \
    --initial-cluster $members,d=http://10.0.0.8:2380
added=$!
# The learner has caught up once it has a key that was written after it was added.
eventually kvtool put added d
eventually sh -c 'etcdctl --endpoints 10.0.0.8:2379 get added --consistency s | grep added'
fill ID "$(member_id 10.0.0.8)"
block "Add and remove members"
! grep learner "$output" || fail "the new member does not vote"
fill ID "$(member_id 10.0.0.7)"
block "Add and remove members"
[ -z "$(member_id 10.0.0.7)" ]
# The next cluster lists this address too, and would mistake its server for a running cluster.
stop $added

terminal "Let the cluster manage its members"
managed=($!)
for member in b:2 c:3; do
    start "$member" bash -ec "$(sed "s/--name a/--name ${member%:*}/; s/managed-a/managed-${member%:*}/
        /listen/s/10.0.0.1/10.0.0.${member#*:}/g" "$script")"
    managed+=($!)
done
ready 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
stop "${managed[@]}"

fill ID "$(member_id 10.0.0.6)"
export KVTOOL_ENDPOINTS=http://10.0.0.5:2379,http://10.0.0.6:2379
block "When the leader hands over" "leadership moved"
stop "$first"
unset KVTOOL_ENDPOINTS

mount -t tmpfs none /dev/shm
terminal "A cluster in memory"
for member in b:2 c:3; do
    url=http://10.0.0.${member#*:}
    start "$member" kvtool serve --store memory --name "${member%:*}" \
        --listen-client-urls "$url:2379" --listen-peer-urls "$url:2380" \
        --initial-cluster a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380
done
ready 127.0.0.1:2379
# The working directory may be on the file system that the mount has covered.
umount --lazy /dev/shm
