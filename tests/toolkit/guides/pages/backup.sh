# shellcheck shell=bash disable=SC2154
start server kvtool serve --data-dir /var/lib/kvtool
server=$!
ready 127.0.0.1:2379
etcdctl put key saved
block "Save a snapshot" "no problems found"
stop "$server"
block "A snapshot without a quorum"
kvtool dump --snapshot rescued.db | grep saved

needs age-keygen "Start a continuous backup" || exit 0
start server kvtool serve --data-dir /var/lib/kvtool
ready 127.0.0.1:2379
block "Start a continuous backup"
terminal "Start a continuous backup"
eventually kvtool backup list archive
block "Start a continuous backup" TIMELINE
etcdctl del key
eventually kvtool dump --backup archive --identity backup.key --at 3
block "Verify and monitor"
block "Verify and monitor" kvtool_backup_age_seconds
block "Keep the archive small" "would delete 0 objects"
