# shellcheck shell=bash disable=SC2154
terminal "Bootstrap three members"
first=$!
members=a=http://10.0.0.5:2380,b=http://10.0.0.6:2380,c=http://10.0.0.7:2380
for member in b:6 c:7; do
    url=http://10.0.0.${member#*:}
    start "$member" kvtool serve --name "${member%:*}" --data-dir "${member%:*}" \
        --listen-client-urls "$url:2379" --listen-peer-urls "$url:2380" --initial-cluster $members
done
export KVTOOL_ENDPOINTS=http://10.0.0.5:2379,http://10.0.0.6:2379,http://10.0.0.7:2379
ready $KVTOOL_ENDPOINTS

terminal "Let the cluster manage its members"
managed=($!)
for member in b:2 c:3; do
    start "$member" bash -ec "$(sed "s/--name a/--name ${member%:*}/; s/managed-a/managed-${member%:*}/
        /listen/s/10.0.0.1/10.0.0.${member#*:}/g" "$script")"
    managed+=($!)
done
ready 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
stop "${managed[@]}"

accepts_members http://10.0.0.8:2380
fill ID "$(member_id 10.0.0.7)"
block "Add and remove members" --initial-cluster
[ -z "$(member_id 10.0.0.7)" ]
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
