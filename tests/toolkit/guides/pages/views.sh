# shellcheck shell=bash disable=SC2154
for host in 10.0.0.1 10.0.0.2 10.0.0.3; do
    start $host kvtool serve --store memory --listen-client-urls http://$host:2379
    ready $host:2379
done
start server kvtool serve --store memory
ready 127.0.0.1:2379
for number_of_put in 1 2 3; do
    etcdctl put /registry/pods/web "$number_of_put"
done

# The block needs a terminal, and a reader who presses q.
next "Watch a cluster"
while sleep 2; do printf q; done 2>/dev/null |
    TERM=xterm script --quiet --return --command "stty cols 120 rows 40; bash -e $script" \
        /dev/null >"$output" || [ "${PIPESTATUS[1]}" -eq 0 ]
shows '"members"'
