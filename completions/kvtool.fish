# Print an optspec for argparse to handle cmd's options that are independent of any subcommand.
function __fish_kvtool_global_optspecs
    string join \n h/help V/version
end

function __fish_kvtool_needs_command
    # Figure out if the current invocation already has a command.
    set -l cmd (commandline -opc)
    set -e cmd[1]
    argparse -s (__fish_kvtool_global_optspecs) -- $cmd 2>/dev/null
    or return
    if set -q argv[1]
        # Also print the command, so this can be used to figure out what it is.
        echo $argv[1]
        return 1
    end
    return 0
end

function __fish_kvtool_using_subcommand
    set -l cmd (__fish_kvtool_needs_command)
    test -z "$cmd"
    and return 1
    contains -- $cmd[1] $argv
end

complete -c kvtool -n "__fish_kvtool_needs_command" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_needs_command" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "serve" -d 'Run an etcd v3 server'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "doctor" -d 'Find out why a cluster is full or slow'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "status" -d 'Show the status of each endpoint'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "top" -d 'Show a live view of load, latency and health'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "get" -d 'Print a key or a range of keys'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "put" -d 'Write a key'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "del" -d 'Delete a key or a range of keys'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "watch" -d 'Print the changes of a key or a range of keys'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "txn" -d 'Apply several requests at once, if conditions hold'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "lock" -d 'Run a command while holding a lock'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "elect" -d 'Stand in an election, or follow its leader'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "dump" -d 'Print keys and values from a server, snapshot or data directory'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "load" -d 'Write the keys of a dump to a server'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "undelete" -d 'Bring back a deleted Kubernetes object or key'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "history" -d 'Show what each version of a key or a Kubernetes object changed'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "revert" -d 'Put an earlier version of a key or a Kubernetes object back'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "diff" -d 'Show the keys that differ between two sources or revisions'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "check" -d 'Verify a snapshot, data directory, instance or cluster'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "compact" -d 'Discard old revisions'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "defrag" -d 'Defragment all members, one at a time, and clear NOSPACE'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "alarm" -d 'List and clear alarms'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "inspect-keyspace" -d 'Show key counts and sizes by prefix, and the largest keys'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "lease" -d 'Grant, renew, revoke and list leases'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "user" -d 'Manage users and their roles'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "role" -d 'Manage roles and their permissions'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "auth" -d 'Turn authentication on or off, and show who may do what'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "instance" -d 'List, create, limit, suspend, restore and delete the instances of tenants'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "member" -d 'List and change the members of the cluster'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "move-leader" -d 'Transfer leadership to another member'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "force-new-cluster" -d 'Recover a cluster that has lost its quorum'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "enable-compression" -d 'Let a cluster from an earlier release compress its values'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "snapshot" -d 'Save, inspect and restore snapshots'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "backup" -d 'Back up continuously, and restore any time or revision'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "migrate" -d 'Copy a running etcd, kine or kvtool to another backend'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "promote" -d 'Make a standby writable, and fence its source'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "resync" -d 'Replace a standby\'s data with a new copy of its source'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "shard" -d 'Shard keys across several kvtool or etcd clusters'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "bench" -d 'Benchmark a server, alone or against others'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "endpoint" -d 'Ask each endpoint for its health, status or hash, as etcdctl does'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "compaction" -d 'Discard the history before a revision, as etcdctl does'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "make-mirror" -d 'Copy keys to another cluster, and then keep copying their changes'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "downgrade" -d 'Prepare an etcd cluster for its previous minor version'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "version" -d 'Show the version of this program, and of etcd\'s API'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "completions" -d 'Print a shell completion script'
complete -c kvtool -n "__fish_kvtool_needs_command" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l name -d 'Name of this member [default: default]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l data-dir -d 'Path to the data directory [default: ./kvtool.data]' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l store -d 'Storage backend [default: raft]' -r -f -a "raft\t''
local\t''
fdb\t''
memory\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l instance -d 'Instance (isolated keyspace) to serve [default: default]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l compress-values -d 'Compress values above 1 KiB [default: true]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l unsafe-no-fsync -d 'Acknowledge writes before they are on disk, for tests only [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l instance-from -d 'Select each connection\'s instance by client certificate' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l instance-from-change -d 'Change --instance-from for the whole cluster [default: 0]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l instances-operators -d 'Names of the certificates that belong to operators' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l instances-ca-rotations -d 'CAs that count as one, as OLD=NEW,...' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l instances-create -d 'Create a tenant\'s instance on its first request [default: true]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l instances-max -d 'Maximum number of open instances [default: 1024]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l instances-size -d 'Size limit per instance, such as 2GiB [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l instances-requests -d 'Requests per second per instance [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l instances-write-bytes -d 'Bytes written per second per instance [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l listen-client-urls -d 'URLs to listen on for clients [default: http://127.0.0.1:2379]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l listen-client-http-urls -d 'Separate URLs to listen on for HTTP clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l listen-metrics-urls -d 'Extra URLs to listen on for metrics and health checks' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l listen-control-urls -d 'URLs to listen on for `kvtool instance` commands' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l enable-grpc-gateway -d 'Serve the etcd API as JSON over HTTP [default: true]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l cors -d 'Origins allowed to make cross-origin HTTP requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l host-whitelist -d 'Host names accepted in HTTP requests without TLS [default: *]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l advertise-client-urls -d 'Client URLs to advertise [default: --listen-client-urls]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l forward-writes -d 'Forward writes to the leader [default: true]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l grpc-keepalive-interval -d 'Ping interval on idle connections; 0 disables [default: 2h]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l grpc-keepalive-timeout -d 'Time to wait for a ping response [default: 20s]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l cert-file -d 'Server certificate (PEM), required for https' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l key-file -d 'Private key for --cert-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l trusted-ca-file -d 'CA certificates for verifying clients (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l client-cert-auth -d 'Authenticate users by client certificate [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l client-crl-file -d 'Revocation list for client certificates (PEM or DER)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l client-cert-allowed-hostname -d 'Host names allowed in client certificates' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l client-cert-allowed-cn -d 'Common names allowed in client certificates' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l auto-tls -d 'Use a self-signed certificate for clients [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l self-signed-cert-validity -d 'Validity of self-signed certificates in years [default: 1]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l tls-min-version -d 'Minimum TLS version: TLS1.2 or TLS1.3 [default: TLS1.2]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l tls-max-version -d 'Maximum TLS version [default: the newest supported]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l cipher-suites -d 'TLS 1.2 cipher suites, comma-separated [default: all supported]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l root-password-file -d 'Turn authentication on, with the password of the user root in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l auth-token -d 'Auth token type: simple or jwt [default: simple]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l auth-token-ttl -d 'Idle lifetime of a simple token in seconds [default: 300]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l bcrypt-cost -d 'bcrypt cost factor for passwords (4 to 31) [default: 10]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l listen-peer-urls -d 'URLs to listen on for peer traffic' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l initial-advertise-peer-urls -d 'Peer URLs to advertise [default: --listen-peer-urls]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l initial-cluster -d 'Initial cluster members, as NAME=URL,...' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l initial-cluster-state -d 'Bootstrap a new cluster or join one [default: new]' -r -f -a "new\t''
existing\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l initial-cluster-token -d 'Unique token for a new cluster [default: etcd-cluster]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l cluster-size -d 'Let the cluster manage its membership, with this many members' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shutdown-wait -d 'How long a signal waits until the cluster can spare this server [default: 0s]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l restore-from -d 'Backup archive to restore if all servers are empty' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l restore-at -d 'Restore this time or revision, or `latest`, as a copy' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l restore-identity -d 'File with the age secret keys of an encrypted --restore-from' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l restore-instance-credentials -d 'Let --restore-from use the cloud\'s metadata service [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l heartbeat-interval -d 'Raft heartbeat interval in milliseconds [default: 100]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l election-timeout -d 'Raft election timeout in milliseconds [default: 1000]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l leader-priority -d 'Prefer the member with the highest number as the leader [default: 0]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l set-member-localaddr -d 'Connect to peers from the advertised address [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l strict-reconfig-check -d 'Reject membership changes that risk quorum [default: true]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l max-learners -d 'Maximum number of learners [default: 1]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l corrupt-check-time -d 'Interval between corruption checks; 0 disables [default: 0s]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l compact-hash-check-enabled -d 'Check for corruption after compactions [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l compact-hash-check-time -d 'How often to look for a compaction to check [default: 1m]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l initial-corrupt-check -d 'Check for corruption before serving clients [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l auto-repair -d 'Replace corrupt data with the leader\'s [default: true]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l follow -d 'Be a standby of the etcd, kine or kvtool at these client URLs' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l follow-proxy -d 'Send writes to the source instead of refusing them [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l follow-own-keyspace -d 'Copy only the source\'s own keyspace [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l follow-cacert -d 'CA bundle for verifying the source\'s certificates' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l follow-cert -d 'Client certificate for the source' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l follow-key -d 'Private key for --follow-cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l follow-user -d 'User with the root role on the source' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l follow-password-file -d 'File whose first line is the password for --follow-user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-cert-file -d 'Certificate for peer connections (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-key-file -d 'Private key for --peer-cert-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-client-cert-file -d 'Certificate for outgoing peer connections (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-client-key-file -d 'Private key for --peer-client-cert-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-trusted-ca-file -d 'CA certificates for verifying peers (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-auto-tls -d 'Use a self-signed certificate for peers [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-client-cert-auth -d 'Accepted for etcd compatibility [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-crl-file -d 'Revocation list for peer certificates (PEM or DER)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-cert-allowed-cn -d 'Common names allowed in peer certificates' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-cert-allowed-hostname -d 'Host names allowed in peer certificates' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-skip-client-san-verification -d 'Skip the peer certificate address check [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l peer-allow-unauthenticated -d 'Rely on the network to protect the peer port [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-auto-throttle -d 'Let FoundationDB measure the load of --fdb-transaction-tag [default: false]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-datacenter-id -d 'Prefer the FoundationDB processes of this datacenter' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l fdb-create-instances -d 'Create instances that FoundationDB lacks [default: true]' -r -f -a "true\t''
false\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-group -d 'Serve the sharded service as a node of this group' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-master -d 'Client URLs of the master, comma-separated' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-cacert -d 'CA bundle for verifying the master and other groups' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-cert -d 'Client certificate for the master and other groups' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-key -d 'Private key for --shard-cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-user -d 'User for the master and other groups' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-password-file -d 'File with the password of --shard-user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-auth-file -d 'YAML file with the tokens and certificates of clients' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-allowed-hosts -d 'Host names that REST requests may use, comma-separated, or *' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-pipeline -d 'YAML file with the stages that writes pass through' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-control-url -d 'URL to listen on for the control plane' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l shard-snapshot-dir -d 'Directory for the control plane\'s snapshot files' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l max-request-bytes -d 'Maximum request size, such as 10MiB [default: 1572864]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l max-txn-ops -d 'Maximum operations in a transaction [default: 128]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l quota-backend-bytes -d 'Storage quota, such as 8GiB [default: 0]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l max-memory -d 'Memory limit for the server, such as 2GiB [default: auto]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l cache-bytes -d 'Read cache size, such as 64MiB [default: 268435456]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l cache-dir -d 'Directory for a disk cache of values from FoundationDB' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l cache-dir-bytes -d 'Size of the cache in --cache-dir [default: 4GiB]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l max-concurrent-streams -d 'Maximum streams per connection [default: 4294967295]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l auto-compaction-mode -d 'How history retention is measured [default: periodic]' -r -f -a "periodic\t''
revision\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l auto-compaction-retention -d 'History to keep; 0 disables auto-compaction [default: 0]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l watch-progress-notify-interval -d 'Interval of watch progress notifications [default: 10m]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l watch-extra-progress-interval -d 'Least time between extra progress notifications [default: 5ms]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l log-level -d 'Minimum log level [default: info]' -r -f -a "debug\t''
info\t''
warn\t''
error\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l warning-unary-request-duration -d 'Log requests slower than this [default: 300ms]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l log-format -d 'Log format [default: console]' -r -f -a "console\t''
json\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l log-outputs -d 'Log destinations [default: stderr]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l audit-log -d 'File for one JSON line about each write of a client' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l etcd-version -d 'etcd version to report to clients [default: 3.7.1]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l config-file -d 'YAML config file whose keys are the flag names' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l endpoint -d 'FoundationDB cluster, in the syntax of kine' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -s o -s w -l output -d 'Format of --print-config [default: yaml]' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -l print-config -d 'Print the effective settings as YAML and exit'
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand serve" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l interval -d 'How long to observe a running cluster' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l top -d 'Number of resources and of keys to show' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l rev -l revision -d 'Ignore the writes after this revision' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l etcd-prefix -d 'The --etcd-prefix of kube-apiserver' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l metrics-urls -d 'Where to fetch /metrics, one URL per endpoint [default: the endpoints]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l source -d 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l at -d 'Revision to read, or a time in an archive [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l snapshot -d 'Read a snapshot file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l data-dir -d 'Read the data directory of a stopped etcd or kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l store -d 'Read this storage backend directly' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l instance -d 'Instance to read in the store [default: `default`, or the only one]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l backup -d 'Read an archive of `kvtool backup`' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l no-keys -d 'Do not read or hash the keys and their history'
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand doctor" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l wait -d 'Wait until all endpoints are healthy, for at most this long [default: 1m]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l check -d 'Exit with code 3 if an endpoint is unhealthy'
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l cluster -d 'Query every member of the cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand status" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l interval -d 'Time between samples' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l prefix -d 'Count only writes under this prefix [default: all keys]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l depth -d 'Number of path segments after the prefix to group by' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l metrics-urls -d 'Where to fetch /metrics, one URL per endpoint [default: the endpoints]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l once -d 'Print one sample and exit'
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l no-watch -d 'Do not watch for writes'
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l no-discovery -d 'Show only --endpoints, not the other members of their cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand top" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l rev -l revision -d 'Revision to read [default: the current revision]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l limit -d 'Maximum number of keys to print' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l consistency -d 'Linearizable, or serializable, which needs no quorum' -r -f -a "l\t''
s\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l sort-by -d 'Field by which to sort up to 10000 keys' -r -f -a "KEY\t''
CREATE\t''
MODIFY\t''
VALUE\t''
VERSION\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l order -d 'Direction of the sort' -r -f -a "ASCEND\t''
DESCEND\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l decode -d 'Show Kubernetes objects as kubectl does, with Secrets redacted' -r -f -a "kubernetes\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -s o -s w -l output -d 'Output format' -r -f -a "simple\t''
json\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l source -d 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l at -d 'Revision to read, or a time in an archive [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l snapshot -d 'Read a snapshot file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l data-dir -d 'Read the data directory of a stopped etcd or kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l store -d 'Read this storage backend directly' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l instance -d 'Instance to read in the store [default: `default`, or the only one]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l backup -d 'Read an archive of `kvtool backup`' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l prefix -d 'Select all keys that begin with KEY'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l from-key -d 'Select KEY and all keys after it'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l keys-only -d 'Omit values'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l print-value-only -d 'Omit keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l count-only -d 'Print only the number of keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l one-level -d 'List one level of the prefix KEY, as ls does: the keys up to their next slash'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l own-keyspace -d 'On a master, use its own keys instead of those of its sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l hex -d 'Print keys and values in hexadecimal, except in JSON'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand get" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l lease -d 'Attach the key to this lease, in hexadecimal' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l ttl -d 'Delete the key after this time, through a new lease' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l if-value -d 'Write only if the key has this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l if-revision -d 'Write only if this is the key\'s mod_revision, or 0 if it is absent' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l decode -d 'Show Kubernetes objects as kubectl does, with Secrets redacted' -r -f -a "kubernetes\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -s o -s w -l output -d 'Output format' -r -f -a "simple\t''
json\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l prev-kv -d 'Also print the previous version'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l ignore-value -d 'Keep the current value'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l ignore-lease -d 'Keep the current lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l if-absent -d 'Write only if the key does not exist'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l own-keyspace -d 'On a master, use its own keys instead of those of its sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l hex -d 'Print keys and values in hexadecimal, except in JSON'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand put" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l rate -d 'Delete at most this many keys per second' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l decode -d 'Show Kubernetes objects as kubectl does, with Secrets redacted' -r -f -a "kubernetes\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -s o -s w -l output -d 'Output format' -r -f -a "simple\t''
json\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l prefix -d 'Select all keys that begin with KEY'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l from-key -d 'Select KEY and all keys after it'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l range -d 'Confirm that all keys from KEY up to RANGE_END are meant'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l prev-kv -d 'Also print the deleted keys and values'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l force -d 'Allow an empty KEY, or over 100000 keys without --rate'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l dry-run -d 'Count the keys, and delete nothing'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l own-keyspace -d 'On a master, use its own keys instead of those of its sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l hex -d 'Print keys and values in hexadecimal, except in JSON'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand del" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l rev -l revision -d 'Revision to start at [default: the next revision]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l decode -d 'Show Kubernetes objects as kubectl does, with Secrets redacted' -r -f -a "kubernetes\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -s o -s w -l output -d 'Output format' -r -f -a "simple\t''
json\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l prefix -d 'Select all keys that begin with KEY'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l from-key -d 'Select KEY and all keys after it'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l prev-kv -d 'Also print the previous version of each key'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l own-keyspace -d 'On a master, use its own keys instead of those of its sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l hex -d 'Print keys and values in hexadecimal, except in JSON'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand watch" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l decode -d 'Show Kubernetes objects as kubectl does, with Secrets redacted' -r -f -a "kubernetes\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -s o -s w -l output -d 'Output format' -r -f -a "simple\t''
json\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -s i -l interactive -d 'Print a prompt before each list'
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l own-keyspace -d 'On a master, use its own keys instead of those of its sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l hex -d 'Print keys and values in hexadecimal, except in JSON'
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand txn" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l ttl -d 'How long the lock outlasts a holder that has died, in seconds or with a unit' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l decode -d 'Show Kubernetes objects as kubectl does, with Secrets redacted' -r -f -a "kubernetes\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -s o -s w -l output -d 'Output format' -r -f -a "simple\t''
json\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l hex -d 'Print keys and values in hexadecimal, except in JSON'
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand lock" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l ttl -d 'How long the leadership outlasts a leader that has died, in seconds or with a unit' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l decode -d 'Show Kubernetes objects as kubectl does, with Secrets redacted' -r -f -a "kubernetes\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -s o -s w -l output -d 'Output format' -r -f -a "simple\t''
json\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -s l -l listen -d 'Print the leader\'s key and proposal whenever they change'
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l hex -d 'Print keys and values in hexadecimal, except in JSON'
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand elect" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l prefix -d 'Dump only keys that begin with TEXT, or with KEY [default: all keys]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l from -d 'Start of the range (inclusive)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l to -d 'End of the range (exclusive)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l namespace -d 'Read only this Kubernetes namespace and the objects in it' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l etcd-prefix -d 'Read only the cluster whose kube-apiserver has this --etcd-prefix [default: any prefix]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l rev -l revision -d 'Revision to read [default: the current revision]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l decode -d 'Decode values' -r -f -a "kubernetes\t'Kubernetes objects, as kubectl shows them, with Secrets redacted'"
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l limit -d 'Maximum number of keys to print' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l page-size -d 'Maximum keys per request if the server cannot stream' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -s o -s w -l output -l format -d 'Output format' -r -f -a "jsonl\t'One JSON record per line'
json\t'One JSON document'
yaml\t'One YAML document'
table\t'Aligned columns; long values are truncated'"
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l encoding -d 'Encoding of keys and values in jsonl, json and yaml' -r -f -a "auto\t'Text if valid UTF-8, otherwise base64'
text\t'Text; fail on a key or value that is not UTF-8'
base64\t'Always base64'
hex\t'Always hexadecimal'"
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l source -d 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l at -d 'Revision to read, or a time in an archive [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l snapshot -d 'Read a snapshot file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l data-dir -d 'Read the data directory of a stopped etcd or kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l store -d 'Read this storage backend directly' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l instance -d 'Instance to read in the store [default: `default`, or the only one]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l backup -d 'Read an archive of `kvtool backup`' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l history -d 'List every retained version, including deletions'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l keys-only -d 'Omit values and leases'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l skip-hash-check -d 'Read a snapshot even if it does not match its hash'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand dump" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l input-format -d 'What the file contains [default: detected]' -r -f -a "dump\t'Records whose key and value are text, as from `kvtool dump`'
etcdctl\t'Records whose key and value are base64, as from `etcdctl get -w json`'
map\t'A map from keys to values'"
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l rewrite-prefix -d 'Replace the prefix OLD of keys with NEW' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l sync -d 'Make this prefix equal to the input: overwrite, and delete the keys that it lacks' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l max-deletes -d 'Most keys that --sync may delete [default: as many as the input has]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l batch-size -d 'Maximum number of keys per transaction [default: 128, or 100 in a sharded service]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l overwrite -d 'Replace keys that exist with another value or lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l skip-existing -d 'Keep keys that exist with another value or lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l yes -d 'Confirm --sync, and do not show the differences'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l move -d 'Afterwards, delete the old keys of --rewrite-prefix from this server'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l no-leases -d 'Load all keys without leases, so that none expires'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l dry-run -d 'List the keys that would be written, and write nothing'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l force -d 'Load Kubernetes objects that controllers may delete, and delete keys in use'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l own-keyspace -d 'Write to the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand load" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -s n -l namespace -d 'Namespace of the object, if its kind has namespaces' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l etcd-prefix -d 'The --etcd-prefix of kube-apiserver' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l rev -l revision -d 'Search backwards from this revision [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l source-user -d 'User for the source, or \'\' for none' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l source-password-file -d 'File whose first line is the password for --source-user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l source-cacert -d 'CA bundle for verifying the source\'s certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l source-cert -d 'Client certificate file for the source' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l source-key -d 'Private key file for --source-cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l source-tenant -d 'Instance to read on a source that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l source -d 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l at -d 'Revision to read, or a time in an archive [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l snapshot -d 'Read a snapshot file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l data-dir -d 'Read the data directory of a stopped etcd or kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l store -d 'Read this storage backend directly' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l instance -d 'Instance to read in the store [default: `default`, or the only one]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l backup -d 'Read an archive of `kvtool backup`' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l dry-run -d 'Find and check the object, and write nothing'
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l force -d 'Write the object even if Kubernetes may not keep it'
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l own-keyspace -d 'Write to the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand undelete" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -s n -l namespace -d 'Namespace of the object, if its kind has namespaces' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l etcd-prefix -d 'The --etcd-prefix of kube-apiserver' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l rev -l revision -d 'Revision at which the list ends [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l limit -d 'Number of versions to show, counted from the newest' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l source -d 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l at -d 'Revision to read, or a time in an archive [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l snapshot -d 'Read a snapshot file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l data-dir -d 'Read the data directory of a stopped etcd or kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l store -d 'Read this storage backend directly' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l instance -d 'Instance to read in the store [default: `default`, or the only one]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l backup -d 'Read an archive of `kvtool backup`' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l own-keyspace -d 'Read the server\'s own keyspace, and not its sharded service or its tenants'
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand history" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -s n -l namespace -d 'Namespace of the object, if its kind has namespaces' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l etcd-prefix -d 'The --etcd-prefix of kube-apiserver' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l rev -l revision -d 'Revision that has the earlier version [default: the latest of another source]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l if-revision -d 'Discard all changes up to this revision, and fail if there is a later one' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l source-user -d 'User for the source, or \'\' for none' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l source-password-file -d 'File whose first line is the password for --source-user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l source-cacert -d 'CA bundle for verifying the source\'s certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l source-cert -d 'Client certificate file for the source' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l source-key -d 'Private key file for --source-cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l source-tenant -d 'Instance to read on a source that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l source -d 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l at -d 'Revision to read, or a time in an archive [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l snapshot -d 'Read a snapshot file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l data-dir -d 'Read the data directory of a stopped etcd or kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l store -d 'Read this storage backend directly' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l instance -d 'Instance to read in the store [default: `default`, or the only one]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l backup -d 'Read an archive of `kvtool backup`' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l dry-run -d 'Show what would change, and write nothing'
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l force -d 'Write the version even if Kubernetes may not keep it, or if its lease is gone'
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l own-keyspace -d 'Write to the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand revert" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l prefix -d 'Compare only keys with this prefix [default: all keys]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l namespace -d 'Read only this Kubernetes namespace and the objects in it' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l etcd-prefix -d 'Read only the cluster whose kube-apiserver has this --etcd-prefix [default: any prefix]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l rev -l revision -d 'Revision of a side without @REVISION [default: its latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l input-format -d 'What a file of keys contains [default: detected]' -r -f -a "dump\t'Records whose key and value are text, as from `kvtool dump`'
etcdctl\t'Records whose key and value are base64, as from `etcdctl get -w json`'
map\t'A map from keys to values'"
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l encryption-config -d 'Read encrypted Kubernetes objects with the keys in this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l source-user -d 'User for the source, or \'\' for none' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l source-password-file -d 'File whose first line is the password for --source-user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l source-cacert -d 'CA bundle for verifying the source\'s certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l source-cert -d 'Client certificate file for the source' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l source-key -d 'Private key file for --source-cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l source-tenant -d 'Instance to read on a source that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l source -d 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l at -d 'Revision to read, or a time in an archive [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l snapshot -d 'Read a snapshot file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l data-dir -d 'Read the data directory of a stopped etcd or kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l store -d 'Read this storage backend directly' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l instance -d 'Instance to read in the store [default: `default`, or the only one]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l backup -d 'Read an archive of `kvtool backup`' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l keys-only -d 'List the keys that differ, without their values'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l ignore-leases -d 'Do not compare leases'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l ignore-lease-ids -d 'Compare only whether a key has a lease, as a golden file needs'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l skip-hash-check -d 'Read a snapshot even if it does not match its hash'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l own-keyspace -d 'Compare only a server\'s own keyspace, and not its sharded service or its tenants'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l show-secrets -d 'Show the values of Kubernetes Secrets'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l show-managed-fields -d 'Show the managedFields of Kubernetes objects'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand diff" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l rev -l revision -d 'Revision at which to compare members, and keys with history' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l source -d 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l at -d 'Revision to read, or a time in an archive [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l snapshot -d 'Read a snapshot file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l data-dir -d 'Read the data directory of a stopped etcd or kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l store -d 'Read this storage backend directly' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l instance -d 'Instance to read in the store [default: `default`, or the only one]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l backup -d 'Read an archive of `kvtool backup`' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l skip-hash-check -d 'Accept a snapshot that lacks its hash'
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand check" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l revision -l rev -d 'Compact to this revision' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l keep-last -d 'Keep this many of the latest revisions' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l older-than -d 'Keep revisions newer than this duration' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l bump-revision -d 'Raise the revision by at least this number' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l state -d 'Keep the sample of a full keyspace next to this file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l min-gain -d 'Skip members that would shrink by less than this or 1 MiB' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l physical -d 'Accepted as in etcdctl, and in effect by default'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l no-wait -d 'Do not wait for the old versions to be deleted'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l defrag -d 'Afterwards, do what `kvtool defrag` does'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l dry-run -d 'Estimate the space freed, without compacting'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l force -d 'Skip unhealthy members, even if the cluster then pauses'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand compact" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l min-gain -d 'Skip members that would shrink by less than this or 1 MiB' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l dry-run -d 'Show the plan, and change nothing'
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l force -d 'Skip unhealthy members, even if the cluster then pauses'
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l cluster -d 'Accepted as in etcdctl, and always in effect'
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand defrag" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and not __fish_seen_subcommand_from list disarm help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and not __fish_seen_subcommand_from list disarm help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and not __fish_seen_subcommand_from list disarm help" -f -a "list" -d 'List the active alarms'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and not __fish_seen_subcommand_from list disarm help" -f -a "disarm" -d 'Clear all alarms, and list those that were cleared'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and not __fish_seen_subcommand_from list disarm help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from list" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l force -d 'Also clear the fence that `kvtool promote` has raised'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from disarm" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the active alarms'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from help" -f -a "disarm" -d 'Clear all alarms, and list those that were cleared'
complete -c kvtool -n "__fish_kvtool_using_subcommand alarm; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l prefix -d 'Inspect only keys with this prefix [default: all keys]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l rev -l revision -d 'Revision to read [default: the current revision]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l etcd-prefix -d 'The --etcd-prefix of kube-apiserver' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l depth -d 'Number of path segments after the prefix to group by' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l separator -d 'Path segment separator' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l top -d 'Number of largest keys to show' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l groups -d 'Maximum number of groups; the rest share one row' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l sort -d 'Sort order of the groups' -r -f -a "total\t'Most bytes first, including those of the history if it is read'
bytes\t'Most live bytes first'
keys\t'Most keys first'
writes\t'Most writes first (observed with --growth, otherwise those of live keys)'
versions\t'Most retained versions first (implies --versions)'
prefix\t'Alphabetically by prefix'"
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l growth -d 'Watch for this long and report write rates' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l html -d 'Also write a page with a zoomable treemap to this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l source -d 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l at -d 'Revision to read, or a time in an archive [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l snapshot -d 'Read a snapshot file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l data-dir -d 'Read the data directory of a stopped etcd or kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l store -d 'Read this storage backend directly' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l instance -d 'Instance to read in the store [default: `default`, or the only one]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l backup -d 'Read an archive of `kvtool backup`' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l kubernetes -d 'Group by Kubernetes resource and namespace'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l versions -d 'Also count and size retained versions and deletions'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l raw -d 'Show the size of each subspace of the store'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l all-instances -d 'Show all instances (the default)'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l count -d 'Count exactly instead of using FoundationDB\'s estimates'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand inspect-keyspace" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and not __fish_seen_subcommand_from list grant revoke timetolive keep-alive help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and not __fish_seen_subcommand_from list grant revoke timetolive keep-alive help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and not __fish_seen_subcommand_from list grant revoke timetolive keep-alive help" -f -a "list" -d 'List the leases, with their times and their keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and not __fish_seen_subcommand_from list grant revoke timetolive keep-alive help" -f -a "grant" -d 'Create a lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and not __fish_seen_subcommand_from list grant revoke timetolive keep-alive help" -f -a "revoke" -d 'End a lease, and delete its keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and not __fish_seen_subcommand_from list grant revoke timetolive keep-alive help" -f -a "timetolive" -d 'Show the TTL and the remaining time of a lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and not __fish_seen_subcommand_from list grant revoke timetolive keep-alive help" -f -a "keep-alive" -d 'Renew a lease until this command is stopped'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and not __fish_seen_subcommand_from list grant revoke timetolive keep-alive help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l prefix -d 'List only the leases that have a key with this prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -s o -s w -l output -d 'Output format' -r -f -a "simple\t'The lines that etcdctl prints'
table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l source -d 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l at -d 'Revision to read, or a time in an archive [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l snapshot -d 'Read a snapshot file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l data-dir -d 'Read the data directory of a stopped etcd or kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l store -d 'Read this storage backend directly' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l instance -d 'Instance to read in the store [default: `default`, or the only one]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l backup -d 'Read an archive of `kvtool backup`' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l own-keyspace -d 'On a master, or as an operator of tenants, cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from list" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from grant" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from revoke" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l keys -d 'Also show the keys of the lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from timetolive" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l once -d 'Renew the lease only once, and fail if it does not exist'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from keep-alive" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the leases, with their times and their keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from help" -f -a "grant" -d 'Create a lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from help" -f -a "revoke" -d 'End a lease, and delete its keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from help" -f -a "timetolive" -d 'Show the TTL and the remaining time of a lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from help" -f -a "keep-alive" -d 'Renew a lease until this command is stopped'
complete -c kvtool -n "__fish_kvtool_using_subcommand lease; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -f -a "ensure" -d 'Give an application a user that may use one prefix'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -f -a "add" -d 'Add a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -f -a "delete" -d 'Delete a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -f -a "get" -d 'Show the roles of a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -f -a "list" -d 'List the users'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -f -a "passwd" -d 'Change the password of a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -f -a "grant-role" -d 'Give a role to a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -f -a "revoke-role" -d 'Take a role from a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and not __fish_seen_subcommand_from ensure add delete get list passwd grant-role revoke-role help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l prefix -d 'The user may use the keys that begin with this' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l new-user-password-file -d 'File whose first line is the password [default: a prompt, or standard input]' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l new-user-password -d 'The password, which other users of this machine can then see' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l read-only -d 'Do not let the user write'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l interactive -d 'Accepted as in etcdctl: there is a prompt whenever standard input is a terminal'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l no-password -d 'Give a new user no password, so that only a client certificate can name it'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l own-keyspace -d 'On a master, mean its own keyspace and not the sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from ensure" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l new-user-password-file -d 'File whose first line is the password [default: a prompt, or standard input]' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l new-user-password -d 'The password, which other users of this machine can then see' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l interactive -d 'Accepted as in etcdctl: there is a prompt whenever standard input is a terminal'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l no-password -d 'Give a new user no password, so that only a client certificate can name it'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from add" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from delete" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l detail -d 'Show the permissions of each role'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from get" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from list" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l new-user-password-file -d 'File whose first line is the password [default: a prompt, or standard input]' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l new-user-password -d 'The password, which other users of this machine can then see' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l interactive -d 'Accepted as in etcdctl: there is a prompt whenever standard input is a terminal'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from passwd" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from grant-role" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from revoke-role" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from help" -f -a "ensure" -d 'Give an application a user that may use one prefix'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from help" -f -a "add" -d 'Add a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from help" -f -a "delete" -d 'Delete a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from help" -f -a "get" -d 'Show the roles of a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the users'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from help" -f -a "passwd" -d 'Change the password of a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from help" -f -a "grant-role" -d 'Give a role to a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from help" -f -a "revoke-role" -d 'Take a role from a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand user; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and not __fish_seen_subcommand_from add delete get list grant-permission revoke-permission help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and not __fish_seen_subcommand_from add delete get list grant-permission revoke-permission help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and not __fish_seen_subcommand_from add delete get list grant-permission revoke-permission help" -f -a "add" -d 'Add a role, which has no permissions yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and not __fish_seen_subcommand_from add delete get list grant-permission revoke-permission help" -f -a "delete" -d 'Delete a role, and take it from its users'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and not __fish_seen_subcommand_from add delete get list grant-permission revoke-permission help" -f -a "get" -d 'Show the permissions of a role'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and not __fish_seen_subcommand_from add delete get list grant-permission revoke-permission help" -f -a "list" -d 'List the roles'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and not __fish_seen_subcommand_from add delete get list grant-permission revoke-permission help" -f -a "grant-permission" -d 'Let a role read or write a key, a prefix or a range'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and not __fish_seen_subcommand_from add delete get list grant-permission revoke-permission help" -f -a "revoke-permission" -d 'Take a permission from a role'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and not __fish_seen_subcommand_from add delete get list grant-permission revoke-permission help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from add" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from delete" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from get" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from list" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l prefix -d 'Select all keys that begin with KEY'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l from-key -d 'Select KEY and all keys after it'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l own-keyspace -d 'On a master, mean its own keyspace and not the sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from grant-permission" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l prefix -d 'Select all keys that begin with KEY'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l from-key -d 'Select KEY and all keys after it'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from revoke-permission" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from help" -f -a "add" -d 'Add a role, which has no permissions yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from help" -f -a "delete" -d 'Delete a role, and take it from its users'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from help" -f -a "get" -d 'Show the permissions of a role'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the roles'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from help" -f -a "grant-permission" -d 'Let a role read or write a key, a prefix or a range'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from help" -f -a "revoke-permission" -d 'Take a permission from a role'
complete -c kvtool -n "__fish_kvtool_using_subcommand role; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and not __fish_seen_subcommand_from enable disable status permissions help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and not __fish_seen_subcommand_from enable disable status permissions help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and not __fish_seen_subcommand_from enable disable status permissions help" -f -a "enable" -d 'Require a user for every request'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and not __fish_seen_subcommand_from enable disable status permissions help" -f -a "disable" -d 'Let every client do everything; the users and roles are kept'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and not __fish_seen_subcommand_from enable disable status permissions help" -f -a "status" -d 'Show whether authentication is enabled'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and not __fish_seen_subcommand_from enable disable status permissions help" -f -a "permissions" -d 'Show who may read and write what'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and not __fish_seen_subcommand_from enable disable status permissions help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l force -d 'Do not check that you can still log in'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l own-keyspace -d 'On a master, mean its own keyspace and not the sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from enable" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l own-keyspace -d 'On a master, mean its own keyspace and not the sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from disable" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l own-keyspace -d 'On a master, mean its own keyspace and not the sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from status" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l own-keyspace -d 'On a master, mean its own keyspace and not the sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from permissions" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "enable" -d 'Require a user for every request'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "disable" -d 'Let every client do everything; the users and roles are kept'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "status" -d 'Show whether authentication is enabled'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "permissions" -d 'Show who may read and write what'
complete -c kvtool -n "__fish_kvtool_using_subcommand auth; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and not __fish_seen_subcommand_from list create quota suspend resume restore delete help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and not __fish_seen_subcommand_from list create quota suspend resume restore delete help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and not __fish_seen_subcommand_from list create quota suspend resume restore delete help" -f -a "list" -d 'List all instances'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and not __fish_seen_subcommand_from list create quota suspend resume restore delete help" -f -a "create" -d 'Create an instance before its first client connects'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and not __fish_seen_subcommand_from list create quota suspend resume restore delete help" -f -a "quota" -d 'Show or change the limits of an instance'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and not __fish_seen_subcommand_from list create quota suspend resume restore delete help" -f -a "suspend" -d 'Refuse a tenant\'s clients, but keep its data'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and not __fish_seen_subcommand_from list create quota suspend resume restore delete help" -f -a "resume" -d 'Admit the clients of a suspended tenant again'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and not __fish_seen_subcommand_from list create quota suspend resume restore delete help" -f -a "restore" -d 'Restore a tenant while the cluster is running'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and not __fish_seen_subcommand_from list create quota suspend resume restore delete help" -f -a "delete" -d 'Delete an instance and all its data'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and not __fish_seen_subcommand_from list create quota suspend resume restore delete help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l control-url -d 'Control URL: unix://PATH or http://127.0.0.1:PORT' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from list" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l size -d 'Size limit, such as 2GiB' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l requests -d 'Requests per second, per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l write-bytes -d 'Bytes written per second, per server, such as 4MiB' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l store -d 'Write to this store directly, without a server' -r -f -a "fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l control-url -d 'Control URL: unix://PATH or http://127.0.0.1:PORT' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l if-not-exists -d 'Succeed and change nothing if the instance exists'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from create" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l size -d 'Size limit, such as 2GiB' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l requests -d 'Requests per second, per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l write-bytes -d 'Bytes written per second, per server, such as 4MiB' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l control-url -d 'Control URL: unix://PATH or http://127.0.0.1:PORT' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from quota" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l control-url -d 'Control URL: unix://PATH or http://127.0.0.1:PORT' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from suspend" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l control-url -d 'Control URL: unix://PATH or http://127.0.0.1:PORT' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from resume" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l snapshot -d 'Snapshot file, or a directory with the snapshots of all tenants' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l backup -d 'Archive of `kvtool backup run`' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l at -d 'Time or revision in the archive [default: latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l bump-revision -d 'Raise the revision by at least this number, or keep it with 0' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l control-url -d 'Control URL: unix://PATH or http://127.0.0.1:PORT' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l skip-hash-check -d 'Accept a snapshot file that has no integrity hash'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l replace -d 'Discard the data of an instance that has been written to'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l all-tenants -d 'Restore all tenants of the source'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from restore" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l control-url -d 'Control URL: unix://PATH or http://127.0.0.1:PORT' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l yes -d 'Do not ask for confirmation'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from delete" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from help" -f -a "list" -d 'List all instances'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from help" -f -a "create" -d 'Create an instance before its first client connects'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from help" -f -a "quota" -d 'Show or change the limits of an instance'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from help" -f -a "suspend" -d 'Refuse a tenant\'s clients, but keep its data'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from help" -f -a "resume" -d 'Admit the clients of a suspended tenant again'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from help" -f -a "restore" -d 'Restore a tenant while the cluster is running'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from help" -f -a "delete" -d 'Delete an instance and all its data'
complete -c kvtool -n "__fish_kvtool_using_subcommand instance; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and not __fish_seen_subcommand_from list add remove update promote help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and not __fish_seen_subcommand_from list add remove update promote help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and not __fish_seen_subcommand_from list add remove update promote help" -f -a "list" -d 'List the members'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and not __fish_seen_subcommand_from list add remove update promote help" -f -a "add" -d 'Add a member; start its server afterwards'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and not __fish_seen_subcommand_from list add remove update promote help" -f -a "remove" -d 'Remove a member permanently; its server exits'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and not __fish_seen_subcommand_from list add remove update promote help" -f -a "update" -d 'Change the peer URLs of a member'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and not __fish_seen_subcommand_from list add remove update promote help" -f -a "promote" -d 'Promote a caught-up learner to a voting member'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and not __fish_seen_subcommand_from list add remove update promote help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -s o -s w -l output -d 'Output format' -r -f -a "simple\t'The lines that etcdctl prints'
table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from list" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l peer-urls -d 'Peer URLs of the new member' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l learner -d 'Add it as a learner, which cannot vote until promoted'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from add" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from remove" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l peer-urls -d 'New peer URLs, which replace the old ones' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from update" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from promote" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the members'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "add" -d 'Add a member; start its server afterwards'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "remove" -d 'Remove a member permanently; its server exits'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "update" -d 'Change the peer URLs of a member'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "promote" -d 'Promote a caught-up learner to a voting member'
complete -c kvtool -n "__fish_kvtool_using_subcommand member; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand move-leader" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand force-new-cluster" -l data-dir -d 'Data directory of the surviving member' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand force-new-cluster" -l keep -d 'Which history to continue with [default: newest]' -r -f -a "newest\t'The newest of the survivors and the archive, if that is certain'
own\t'This server\'s; all other servers that respond give up theirs'
archive\t'That of --restore-from'
cluster\t'That of the cluster that runs on other servers; this server joins it'"
complete -c kvtool -n "__fish_kvtool_using_subcommand force-new-cluster" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand force-new-cluster" -l dry-run -d 'Show the result without changing anything'
complete -c kvtool -n "__fish_kvtool_using_subcommand force-new-cluster" -l online -d 'Let the running server do it, which needs --cluster-size'
complete -c kvtool -n "__fish_kvtool_using_subcommand force-new-cluster" -l even-if-alive -d 'Go on although the missing members seem to be alive'
complete -c kvtool -n "__fish_kvtool_using_subcommand force-new-cluster" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand force-new-cluster" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l dry-run -d 'Check the versions of the servers, but change nothing'
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l yes -d 'Do not ask for confirmation'
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand enable-compression" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and not __fish_seen_subcommand_from save status restore help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and not __fish_seen_subcommand_from save status restore help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and not __fish_seen_subcommand_from save status restore help" -f -a "save" -d 'Save a snapshot of a server or of its data directory'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and not __fish_seen_subcommand_from save status restore help" -f -a "status" -d 'Show the hash, revision and size of a snapshot'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and not __fish_seen_subcommand_from save status restore help" -f -a "restore" -d 'Restore a snapshot to a new keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and not __fish_seen_subcommand_from save status restore help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l data-dir -d 'Read the data directory of a stopped kvtool' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l instance -d 'Read only this instance in --data-dir' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l as-is -d 'Save what this server has, even if it may lack the latest writes'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from save" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from status" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from status" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from status" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from status" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l bump-revision -d 'Raise the revision by at least this number, or keep it with 0' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l store -d 'Storage backend of the target [default: raft]' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l data-dir -d 'Data directory of the target [default: ./kvtool.data]' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l instance -d 'Instance (keyspace) to create in the target' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l name -d 'Name of the member to restore [default: default]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l initial-cluster -d 'Members of the new cluster, as NAME=URL,...' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l initial-advertise-peer-urls -d 'Peer URLs of this member [default: http://localhost:2380]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l initial-cluster-token -d 'Unique token for the new cluster [default: etcd-cluster]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l skip-hash-check -d 'Accept a file that has no integrity hash'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l mark-compacted -d 'Mark all earlier revisions as compacted, even with --bump-revision 0'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from restore" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "save" -d 'Save a snapshot of a server or of its data directory'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "status" -d 'Show the hash, revision and size of a snapshot'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "restore" -d 'Restore a snapshot to a new keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and not __fish_seen_subcommand_from run restore list verify prune help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and not __fish_seen_subcommand_from run restore list verify prune help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and not __fish_seen_subcommand_from run restore list verify prune help" -f -a "run" -d 'Keep an archive up to date with a running server'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and not __fish_seen_subcommand_from run restore list verify prune help" -f -a "restore" -d 'Write the state at a time or revision as a snapshot file'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and not __fish_seen_subcommand_from run restore list verify prune help" -f -a "list" -d 'Show the restorable periods of an archive, and the gaps between them'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and not __fish_seen_subcommand_from run restore list verify prune help" -f -a "verify" -d 'Read a whole archive and verify it'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and not __fish_seen_subcommand_from run restore list verify prune help" -f -a "prune" -d 'Delete what no restore of a recent time needs, and merge segments'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and not __fish_seen_subcommand_from run restore list verify prune help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l recipient -d 'Encrypt to this age public key (repeatable)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l recipients-file -d 'Encrypt to the age public keys in this file, one per line' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l interval -d 'Time between two segments of changes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l base-interval -d 'Longest time between two bases' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l keep -l retention -d 'Keep this much time, and prune and merge as `backup prune` does [default: delete nothing]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l new-cluster-id -d 'Let the cluster with this hexadecimal ID continue the archive of another one' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l take-over -d 'Let the generation with this hexadecimal ID continue the archive of another one' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l listen-metrics -d 'Serve /metrics over HTTP at this address' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from run" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -l to-time -d 'Restore the state at this time' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -l to-revision -d 'Restore the state at this revision' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -l timeline -d 'Use only this timeline of the archive' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -l tenant -d 'Use the archive of this instance' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -l dry-run -d 'List the base and the segments that the restore needs, and write nothing'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from restore" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from list" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from list" -l tenant -d 'Use the archive of this instance' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from list" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from list" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from list" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from list" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from list" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from verify" -l identity -d 'Decrypt the archive with the age secret keys in this file (repeatable)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from verify" -l timeline -d 'Accept that the source\'s revision went back, because this timeline has the right data' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from verify" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from verify" -l tenant -d 'Use the archive of this instance' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from verify" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from verify" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from verify" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from verify" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from verify" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from verify" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -l keep -l retention -d 'How far back restores must still reach' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -l expire-timeline -d 'Let this timeline expire although the revision went back' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -l tenant -d 'Use the archive of this instance' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -l instance-credentials -d 'Allow asking the cloud\'s metadata service for credentials'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -l dry-run -d 'Show what would be deleted and merged'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from prune" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from help" -f -a "run" -d 'Keep an archive up to date with a running server'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from help" -f -a "restore" -d 'Write the state at a time or revision as a snapshot file'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from help" -f -a "list" -d 'Show the restorable periods of an archive, and the gaps between them'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from help" -f -a "verify" -d 'Read a whole archive and verify it'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from help" -f -a "prune" -d 'Delete what no restore of a recent time needs, and merge segments'
complete -c kvtool -n "__fish_kvtool_using_subcommand backup; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l until-quiet -d 'Cut over when the source has had no writes for this long' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l store -d 'Storage backend of the target [default: raft]' -r -f -a "raft\t''
local\t''
fdb\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l data-dir -d 'Data directory of the target [default: ./kvtool.data]' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l instance -d 'Instance (keyspace) to create in the target' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l follow -d 'Stay caught up until the cut-over, and show the lag'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l dry-run -d 'Check both sides and show what would be copied'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l skip-hash-check -d 'Do not compare both sides after copying'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l anew -d 'Start over if the needed history was compacted'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l allow-incomplete -d 'Succeed although the source cannot give all its data'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l own-keyspace -d 'Cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l all-tenants -d 'Cover all instances of a server that allows tenants, even if it has none yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l all-groups -d 'Cover a sharded service, and fail for any other source'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand migrate" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l bump-revision -d 'With --force, raise the revision by at least this number' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l dry-run -d 'Run the checks, but do not switch'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l abort -d 'Undo an unfinished switch, and remove its fence'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l force -d 'Promote although the source is lost'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l end-quorum -d 'After the switch, leave the source without a quorum'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l yes -d 'Do not ask for confirmation of --end-quorum'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l skip-hash-check -d 'Do not compare both sides'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l allow-unfenced -d 'Switch from a source that cannot be fenced, such as kine'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l allow-unhealthy -d 'Switch although a member of either side is unhealthy'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l allow-direct-clients -d 'Switch although clients renew leases on the source'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand promote" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l dry-run -d 'Show both sides, but replace nothing'
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l yes -d 'Do not ask for confirmation'
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand resync" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "list" -d 'List the partitions and groups'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "join" -d 'Add a group or update its URLs'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "leave" -d 'Move all partitions off a group and remove it'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "move" -d 'Move a partition to another group'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "split" -d 'Split a partition in two'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "merge" -d 'Merge a partition with the next one'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "add-partition" -d 'Make a key range a partition of its own'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "remove-partition" -d 'Give a partition\'s range and keys to an adjacent partition'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "snapshot" -d 'Save one partition to a file'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "restore" -d 'Replace a key range with the keys of a snapshot'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "rebuild" -d 'Rebuild a lost or outdated master from the groups'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "resume" -d 'Finish an interrupted change, and clean up after moves'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "cancel" -d 'Cancel the change in progress, or else the unfinished restores'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "get" -d 'Print the value of a key, or nothing if it is missing'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "put" -d 'Set the value of a key'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "append" -d 'Append to the value of a key'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "remove" -d 'Delete a key if it exists'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "balance" -d 'Even out the sizes of the groups'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "serve" -d 'Serve the sharded keys over gRPC and HTTP'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "demo" -d 'Run a local service under moves and kills, and verify its data'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and not __fish_seen_subcommand_from list join leave move split merge add-partition remove-partition snapshot restore rebuild resume cancel get put append remove balance serve demo help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l number -d 'Show the configuration with this number' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l exact -d 'Read all values instead of estimating sizes'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from list" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l force -d 'Replace a group whose keyspace is lost'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l rebalance -d 'Then spread the data evenly, as `balance` does'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from join" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from leave" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from move" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from split" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from merge" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l id -d 'ID of the new partition [default: chosen automatically]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from add-partition" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove-partition" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from snapshot" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l all-groups -d 'Fail unless FILE is such a directory'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l force -d 'Accept a snapshot of another sharded service'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l yes -d 'Do not ask before a directory takes the saved service itself back'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from restore" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l dry-run -d 'Print the configuration that was found, and do not store it'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l force -d 'Go on without the groups that do not respond'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l without-auth -d 'Accept a master without authentication, although a group has it'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from rebuild" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from resume" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from cancel" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from get" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from put" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from append" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from remove" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l interval -d 'With --follow, the pause between two checks [default: 5s]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l max-move -d 'With --follow, the size of one move [default: 64MiB]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l max-rate -d 'With --follow, the mean number of bytes that move in a second [default: 32MiB]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l dry-run -d 'Print the plan and the sizes before and after it, and change nothing'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l follow -d 'Keep balancing until SIGINT or SIGTERM'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l split -d 'Split partitions as needed, which is the default'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l force -d 'Allow splits of partitions from release 0.8.0 or earlier'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from balance" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l listen-url -d 'URL to listen on' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l control-url -d 'URL to listen on for the control plane' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l snapshot-dir -d 'Directory for the control plane\'s snapshot files' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l auth-file -d 'YAML file with the tokens and certificates of clients' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l allowed-hosts -d 'Host names that REST requests may use, comma-separated, or *' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l pipeline -d 'YAML file with the stages that writes pass through' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l cert-file -d 'Server certificate (PEM), required for https' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l key-file -d 'Private key for --cert-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l trusted-ca-file -d 'CA certificates for verifying clients (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from serve" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from demo" -l rounds -d 'Number of moves, each with a kill' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from demo" -l keys -d 'Number of keys to load' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from demo" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from demo" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from demo" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the partitions and groups'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "join" -d 'Add a group or update its URLs'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "leave" -d 'Move all partitions off a group and remove it'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "move" -d 'Move a partition to another group'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "split" -d 'Split a partition in two'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "merge" -d 'Merge a partition with the next one'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "add-partition" -d 'Make a key range a partition of its own'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "remove-partition" -d 'Give a partition\'s range and keys to an adjacent partition'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "snapshot" -d 'Save one partition to a file'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "restore" -d 'Replace a key range with the keys of a snapshot'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "rebuild" -d 'Rebuild a lost or outdated master from the groups'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "resume" -d 'Finish an interrupted change, and clean up after moves'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "cancel" -d 'Cancel the change in progress, or else the unfinished restores'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "get" -d 'Print the value of a key, or nothing if it is missing'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "put" -d 'Set the value of a key'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "append" -d 'Append to the value of a key'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "remove" -d 'Delete a key if it exists'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "balance" -d 'Even out the sizes of the groups'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "serve" -d 'Serve the sharded keys over gRPC and HTTP'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "demo" -d 'Run a local service under moves and kills, and verify its data'
complete -c kvtool -n "__fish_kvtool_using_subcommand shard; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "put" -d 'Measure puts'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "txn-put" -d 'Measure compare-and-put transactions, as in Kubernetes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "get" -d 'Measure single-key reads'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "range" -d 'Measure listing the whole key space in one request'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "page" -d 'Measure paged reads of a large key space'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "watch" -d 'Measure the delay from a put to its watch events'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "catch-up" -d 'Measure watches that start at a past revision'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "mixed" -d 'Measure a mix of single-key reads and writes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "lease" -d 'Measure lease grant, keep-alive and revoke'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "all" -d 'Run the standard suite and check its performance goals'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "kubernetes" -d 'Simulate the API servers of a Kubernetes cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "memory" -d 'Measure memory per key, watcher, connection and lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "noop-server" -d 'Run the no-op server (started by the benchmark itself)'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and not __fish_seen_subcommand_from put txn-put get range page watch catch-up mixed lease all kubernetes memory noop-server help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l html -d 'Also plot rates and latency percentiles in this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l clients -d 'Number of clients, each with one request in flight' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l conns -d 'Number of connections shared by the clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l threads -d 'Load generator threads [default: number of CPUs]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l rate -d 'Target requests per second across all clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l total -d 'Stop after this many requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l duration -d 'Stop after this duration' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l warmup -d 'Time under load before measuring starts' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l key-size -d 'Key size in bytes, including the prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l key-space -d 'Number of distinct keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l seed -d 'Random seed for keys and values' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l target -d 'Measure a built-in baseline instead of --endpoints' -r -f -a "noop\t'A temporary server that responds at once and stores nothing: the upper bound for any gRPC server on this machine'
bare\t'A minimal durable server: a hash table and a group-committed write-ahead log in the temporary directory'
fdb-per-put\t'FoundationDB without a server (put and txn-put only): one versionstamped transaction per put, with the same read and records as a server'
fdb-first-in-batch\t'Like fdb-per-put, but each transaction is first in its commit batch, so the commit version can serve as its revision'
shard\t'The data plane of the shard nodes or gateways at --endpoints (put and get only)'
shard-numbered\t'Like shard, but each put has a request ID, so that it could be retried safely'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l compare -d 'Also measure this server and print ratios' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l rounds -d 'Number of runs per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l rest -d 'Idle time before each run [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fail-below -d 'Fail if a throughput ratio is below this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l max-error-rate -d 'Fail if more than this percentage of requests fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l pid -d 'Report memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l pods -d 'Use real Kubernetes pods as values, instead of random bytes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l sequential -d 'Use keys in order instead of at random'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l prefill -d 'Write every key once before measuring'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l cleanup -d 'Delete the keys that the benchmark wrote'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from put" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l create-percent -d 'Percentage of requests that create a new key' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l html -d 'Also plot rates and latency percentiles in this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l clients -d 'Number of clients, each with one request in flight' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l conns -d 'Number of connections shared by the clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l threads -d 'Load generator threads [default: number of CPUs]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l rate -d 'Target requests per second across all clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l total -d 'Stop after this many requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l duration -d 'Stop after this duration' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l warmup -d 'Time under load before measuring starts' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l key-size -d 'Key size in bytes, including the prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l key-space -d 'Number of distinct keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l seed -d 'Random seed for keys and values' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l target -d 'Measure a built-in baseline instead of --endpoints' -r -f -a "noop\t'A temporary server that responds at once and stores nothing: the upper bound for any gRPC server on this machine'
bare\t'A minimal durable server: a hash table and a group-committed write-ahead log in the temporary directory'
fdb-per-put\t'FoundationDB without a server (put and txn-put only): one versionstamped transaction per put, with the same read and records as a server'
fdb-first-in-batch\t'Like fdb-per-put, but each transaction is first in its commit batch, so the commit version can serve as its revision'
shard\t'The data plane of the shard nodes or gateways at --endpoints (put and get only)'
shard-numbered\t'Like shard, but each put has a request ID, so that it could be retried safely'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l compare -d 'Also measure this server and print ratios' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l rounds -d 'Number of runs per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l rest -d 'Idle time before each run [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fail-below -d 'Fail if a throughput ratio is below this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l max-error-rate -d 'Fail if more than this percentage of requests fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l pid -d 'Report memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l pods -d 'Use real Kubernetes pods as values, instead of random bytes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l sequential -d 'Use keys in order instead of at random'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l prefill -d 'Write every key once before measuring'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l cleanup -d 'Delete the keys that the benchmark wrote'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from txn-put" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l html -d 'Also plot rates and latency percentiles in this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l clients -d 'Number of clients, each with one request in flight' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l conns -d 'Number of connections shared by the clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l threads -d 'Load generator threads [default: number of CPUs]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l rate -d 'Target requests per second across all clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l total -d 'Stop after this many requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l duration -d 'Stop after this duration' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l warmup -d 'Time under load before measuring starts' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l key-size -d 'Key size in bytes, including the prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l key-space -d 'Number of distinct keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l seed -d 'Random seed for keys and values' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l target -d 'Measure a built-in baseline instead of --endpoints' -r -f -a "noop\t'A temporary server that responds at once and stores nothing: the upper bound for any gRPC server on this machine'
bare\t'A minimal durable server: a hash table and a group-committed write-ahead log in the temporary directory'
fdb-per-put\t'FoundationDB without a server (put and txn-put only): one versionstamped transaction per put, with the same read and records as a server'
fdb-first-in-batch\t'Like fdb-per-put, but each transaction is first in its commit batch, so the commit version can serve as its revision'
shard\t'The data plane of the shard nodes or gateways at --endpoints (put and get only)'
shard-numbered\t'Like shard, but each put has a request ID, so that it could be retried safely'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l compare -d 'Also measure this server and print ratios' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l rounds -d 'Number of runs per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l rest -d 'Idle time before each run [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fail-below -d 'Fail if a throughput ratio is below this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l max-error-rate -d 'Fail if more than this percentage of requests fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l pid -d 'Report memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l serializable -d 'Use serializable instead of linearizable reads'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l pods -d 'Use real Kubernetes pods as values, instead of random bytes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l sequential -d 'Use keys in order instead of at random'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l prefill -d 'Write every key once before measuring'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l cleanup -d 'Delete the keys that the benchmark wrote'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from get" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l html -d 'Also plot rates and latency percentiles in this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l clients -d 'Number of clients, each with one request in flight' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l conns -d 'Number of connections shared by the clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l threads -d 'Load generator threads [default: number of CPUs]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l rate -d 'Target requests per second across all clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l total -d 'Stop after this many requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l duration -d 'Stop after this duration' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l warmup -d 'Time under load before measuring starts' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l key-size -d 'Key size in bytes, including the prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l key-space -d 'Number of distinct keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l seed -d 'Random seed for keys and values' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l target -d 'Measure a built-in baseline instead of --endpoints' -r -f -a "noop\t'A temporary server that responds at once and stores nothing: the upper bound for any gRPC server on this machine'
bare\t'A minimal durable server: a hash table and a group-committed write-ahead log in the temporary directory'
fdb-per-put\t'FoundationDB without a server (put and txn-put only): one versionstamped transaction per put, with the same read and records as a server'
fdb-first-in-batch\t'Like fdb-per-put, but each transaction is first in its commit batch, so the commit version can serve as its revision'
shard\t'The data plane of the shard nodes or gateways at --endpoints (put and get only)'
shard-numbered\t'Like shard, but each put has a request ID, so that it could be retried safely'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l compare -d 'Also measure this server and print ratios' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l rounds -d 'Number of runs per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l rest -d 'Idle time before each run [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fail-below -d 'Fail if a throughput ratio is below this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l max-error-rate -d 'Fail if more than this percentage of requests fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l pid -d 'Report memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l serializable -d 'Use serializable instead of linearizable reads'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l keys-only -d 'Omit values'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l count-only -d 'Request only the number of keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l stream -d 'Use RangeStream (etcd 3.7 and later)'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l pods -d 'Use real Kubernetes pods as values, instead of random bytes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l sequential -d 'Use keys in order instead of at random'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l prefill -d 'Write every key once before measuring'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l cleanup -d 'Delete the keys that the benchmark wrote'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from range" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l limit -d 'Keys per page' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l html -d 'Also plot rates and latency percentiles in this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l clients -d 'Number of clients, each with one request in flight' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l conns -d 'Number of connections shared by the clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l threads -d 'Load generator threads [default: number of CPUs]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l rate -d 'Target requests per second across all clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l total -d 'Stop after this many requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l duration -d 'Stop after this duration' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l warmup -d 'Time under load before measuring starts' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l key-size -d 'Key size in bytes, including the prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l key-space -d 'Number of distinct keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l seed -d 'Random seed for keys and values' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l target -d 'Measure a built-in baseline instead of --endpoints' -r -f -a "noop\t'A temporary server that responds at once and stores nothing: the upper bound for any gRPC server on this machine'
bare\t'A minimal durable server: a hash table and a group-committed write-ahead log in the temporary directory'
fdb-per-put\t'FoundationDB without a server (put and txn-put only): one versionstamped transaction per put, with the same read and records as a server'
fdb-first-in-batch\t'Like fdb-per-put, but each transaction is first in its commit batch, so the commit version can serve as its revision'
shard\t'The data plane of the shard nodes or gateways at --endpoints (put and get only)'
shard-numbered\t'Like shard, but each put has a request ID, so that it could be retried safely'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l compare -d 'Also measure this server and print ratios' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l rounds -d 'Number of runs per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l rest -d 'Idle time before each run [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fail-below -d 'Fail if a throughput ratio is below this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l max-error-rate -d 'Fail if more than this percentage of requests fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l pid -d 'Report memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l walk -d 'Page through all keys instead of rereading the first page'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l pods -d 'Use real Kubernetes pods as values, instead of random bytes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l sequential -d 'Use keys in order instead of at random'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l prefill -d 'Write every key once before measuring'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l cleanup -d 'Delete the keys that the benchmark wrote'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from page" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l watchers -d 'Total number of watchers' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l streams -d 'Number of streams shared by the watchers' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l html -d 'Also plot rates and latency percentiles in this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l clients -d 'Number of clients, each with one request in flight' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l conns -d 'Number of connections shared by the clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l threads -d 'Load generator threads [default: number of CPUs]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l rate -d 'Target requests per second across all clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l total -d 'Stop after this many requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l duration -d 'Stop after this duration' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l warmup -d 'Time under load before measuring starts' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l key-size -d 'Key size in bytes, including the prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l key-space -d 'Number of distinct keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l seed -d 'Random seed for keys and values' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l target -d 'Measure a built-in baseline instead of --endpoints' -r -f -a "noop\t'A temporary server that responds at once and stores nothing: the upper bound for any gRPC server on this machine'
bare\t'A minimal durable server: a hash table and a group-committed write-ahead log in the temporary directory'
fdb-per-put\t'FoundationDB without a server (put and txn-put only): one versionstamped transaction per put, with the same read and records as a server'
fdb-first-in-batch\t'Like fdb-per-put, but each transaction is first in its commit batch, so the commit version can serve as its revision'
shard\t'The data plane of the shard nodes or gateways at --endpoints (put and get only)'
shard-numbered\t'Like shard, but each put has a request ID, so that it could be retried safely'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l compare -d 'Also measure this server and print ratios' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l rounds -d 'Number of runs per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l rest -d 'Idle time before each run [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fail-below -d 'Fail if a throughput ratio is below this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l max-error-rate -d 'Fail if more than this percentage of requests fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l pid -d 'Report memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l distinct -d 'Watch one key per watcher instead of the whole prefix'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l prev-kv -d 'Request the previous value with each event'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l apart -d 'Write to the first endpoint and watch on the others'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l pods -d 'Use real Kubernetes pods as values, instead of random bytes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l sequential -d 'Use keys in order instead of at random'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l prefill -d 'Write every key once before measuring'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l cleanup -d 'Delete the keys that the benchmark wrote'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from watch" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l revisions -d 'Number of revisions to replay' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l html -d 'Also plot rates and latency percentiles in this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l clients -d 'Number of clients, each with one request in flight' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l conns -d 'Number of connections shared by the clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l threads -d 'Load generator threads [default: number of CPUs]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l rate -d 'Target requests per second across all clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l total -d 'Stop after this many requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l duration -d 'Stop after this duration' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l warmup -d 'Time under load before measuring starts' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l key-size -d 'Key size in bytes, including the prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l key-space -d 'Number of distinct keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l seed -d 'Random seed for keys and values' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l target -d 'Measure a built-in baseline instead of --endpoints' -r -f -a "noop\t'A temporary server that responds at once and stores nothing: the upper bound for any gRPC server on this machine'
bare\t'A minimal durable server: a hash table and a group-committed write-ahead log in the temporary directory'
fdb-per-put\t'FoundationDB without a server (put and txn-put only): one versionstamped transaction per put, with the same read and records as a server'
fdb-first-in-batch\t'Like fdb-per-put, but each transaction is first in its commit batch, so the commit version can serve as its revision'
shard\t'The data plane of the shard nodes or gateways at --endpoints (put and get only)'
shard-numbered\t'Like shard, but each put has a request ID, so that it could be retried safely'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l compare -d 'Also measure this server and print ratios' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l rounds -d 'Number of runs per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l rest -d 'Idle time before each run [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fail-below -d 'Fail if a throughput ratio is below this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l max-error-rate -d 'Fail if more than this percentage of requests fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l pid -d 'Report memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l pods -d 'Use real Kubernetes pods as values, instead of random bytes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l sequential -d 'Use keys in order instead of at random'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l prefill -d 'Write every key once before measuring'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l cleanup -d 'Delete the keys that the benchmark wrote'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from catch-up" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l reads-per-write -d 'Average number of reads per write' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l html -d 'Also plot rates and latency percentiles in this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l clients -d 'Number of clients, each with one request in flight' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l conns -d 'Number of connections shared by the clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l threads -d 'Load generator threads [default: number of CPUs]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l rate -d 'Target requests per second across all clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l total -d 'Stop after this many requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l duration -d 'Stop after this duration' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l warmup -d 'Time under load before measuring starts' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l key-size -d 'Key size in bytes, including the prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l key-space -d 'Number of distinct keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l seed -d 'Random seed for keys and values' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l target -d 'Measure a built-in baseline instead of --endpoints' -r -f -a "noop\t'A temporary server that responds at once and stores nothing: the upper bound for any gRPC server on this machine'
bare\t'A minimal durable server: a hash table and a group-committed write-ahead log in the temporary directory'
fdb-per-put\t'FoundationDB without a server (put and txn-put only): one versionstamped transaction per put, with the same read and records as a server'
fdb-first-in-batch\t'Like fdb-per-put, but each transaction is first in its commit batch, so the commit version can serve as its revision'
shard\t'The data plane of the shard nodes or gateways at --endpoints (put and get only)'
shard-numbered\t'Like shard, but each put has a request ID, so that it could be retried safely'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l compare -d 'Also measure this server and print ratios' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l rounds -d 'Number of runs per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l rest -d 'Idle time before each run [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fail-below -d 'Fail if a throughput ratio is below this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l max-error-rate -d 'Fail if more than this percentage of requests fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l pid -d 'Report memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l serializable -d 'Use serializable instead of linearizable reads'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l pods -d 'Use real Kubernetes pods as values, instead of random bytes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l sequential -d 'Use keys in order instead of at random'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l prefill -d 'Write every key once before measuring'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l cleanup -d 'Delete the keys that the benchmark wrote'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from mixed" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l ttl -d 'Lease TTL in seconds, or a duration such as 10m' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l html -d 'Also plot rates and latency percentiles in this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l clients -d 'Number of clients, each with one request in flight' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l conns -d 'Number of connections shared by the clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l threads -d 'Load generator threads [default: number of CPUs]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l rate -d 'Target requests per second across all clients' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l total -d 'Stop after this many requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l duration -d 'Stop after this duration' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l warmup -d 'Time under load before measuring starts' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l key-size -d 'Key size in bytes, including the prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l key-space -d 'Number of distinct keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l seed -d 'Random seed for keys and values' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l target -d 'Measure a built-in baseline instead of --endpoints' -r -f -a "noop\t'A temporary server that responds at once and stores nothing: the upper bound for any gRPC server on this machine'
bare\t'A minimal durable server: a hash table and a group-committed write-ahead log in the temporary directory'
fdb-per-put\t'FoundationDB without a server (put and txn-put only): one versionstamped transaction per put, with the same read and records as a server'
fdb-first-in-batch\t'Like fdb-per-put, but each transaction is first in its commit batch, so the commit version can serve as its revision'
shard\t'The data plane of the shard nodes or gateways at --endpoints (put and get only)'
shard-numbered\t'Like shard, but each put has a request ID, so that it could be retried safely'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l compare -d 'Also measure this server and print ratios' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l rounds -d 'Number of runs per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l rest -d 'Idle time before each run [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fail-below -d 'Fail if a throughput ratio is below this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l max-error-rate -d 'Fail if more than this percentage of requests fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l pid -d 'Report memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l pods -d 'Use real Kubernetes pods as values, instead of random bytes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l sequential -d 'Use keys in order instead of at random'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l prefill -d 'Write every key once before measuring'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l cleanup -d 'Delete the keys that the benchmark wrote'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from lease" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l only -d 'Run only these rows ("large" selects all large rows, which are skipped otherwise)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l duration -d 'Duration of each run' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l keys -d 'Number of keys for the page-many row' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l overwrites -d 'Number of overwrites before the list-overwritten row' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l large-keys -d 'Number of keys for large-fill and large-get' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l list-keys -d 'Number of keys for large-fill-start and large-list' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l steady-keys -d 'Number of keys for large-steady' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l steady-duration -d 'Duration of large-steady' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l compact-interval -d 'Compact the history this often in large-steady' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l prefix -d 'Prefix of all keys; each row adds its own sub-prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l html -d 'Also plot rates and latency percentiles in this HTML file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l target -d 'Measure a built-in baseline instead of --endpoints' -r -f -a "noop\t'A temporary server that responds at once and stores nothing: the upper bound for any gRPC server on this machine'
bare\t'A minimal durable server: a hash table and a group-committed write-ahead log in the temporary directory'
fdb-per-put\t'FoundationDB without a server (put and txn-put only): one versionstamped transaction per put, with the same read and records as a server'
fdb-first-in-batch\t'Like fdb-per-put, but each transaction is first in its commit batch, so the commit version can serve as its revision'
shard\t'The data plane of the shard nodes or gateways at --endpoints (put and get only)'
shard-numbered\t'Like shard, but each put has a request ID, so that it could be retried safely'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l compare -d 'Also measure this server and print ratios' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l rounds -d 'Number of runs per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l rest -d 'Idle time before each run [default: none]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fail-below -d 'Fail if a throughput ratio is below this value' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l max-error-rate -d 'Fail if more than this percentage of requests fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l pid -d 'Report memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-cluster-file -d 'Path to the FoundationDB cluster file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-connection-string -d 'Connection string to use instead of a cluster file' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-client-library -d 'Client library, version 7.1 or later' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-external-client-dir -d 'Directory of client libraries for other versions' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-tls-certificate-file -d 'TLS certificate for FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-tls-key-file -d 'Private key for --fdb-tls-certificate-file (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-tls-ca-file -d 'CA certificates for verifying FoundationDB (PEM)' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-tls-verify-peers -d 'Peer verification rule, in FoundationDB\'s syntax' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-trace-dir -d 'Write client trace logs to this directory' -r -f -a "(__fish_complete_directories)"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-transaction-tag -d 'Transaction tag for throttling and quotas' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l fdb-priority -d 'Transaction priority [default: default]' -r -f -a "default\t''
batch\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l data-dir -d 'Report the disk space of a server\'s local directory' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l settle -d 'Idle time that shows that background writes have ended' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l cleanup -d 'Delete the keys that the benchmark wrote'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from all" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l nodes -d 'Number of nodes; with --max-p99, the size of the first step' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l pods-per-node -d 'Number of pods per node' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l api-servers -d 'Number of API servers, which each receive all watch events' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l watches -d 'Number of watch streams per API server, of which three receive events' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l tenants -d 'Run this many clusters of --nodes each' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l duration -d 'Duration of the run, or of each step of a search' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l compact-interval -d 'Compact the history this often (0 for a server with other keys)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l event-ttl -d 'TTL of events in seconds, or a duration such as 10m' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l max-p99 -d 'Search for the largest number of nodes that holds this p99' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l precision -d 'End the search when its bounds are this close' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l max-nodes -d 'Largest number of nodes that the search tries' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l prefix -d 'Prefix of all keys, to which kubernetes/ is added' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l max-error-rate -d 'Fail if more than this percentage of operations fails' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l fail-below-rate -d 'Fail if fewer operations per second succeed' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l fail-above-p99 -d 'Fail if the 99th percentile of the latency is higher' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l kubernetes-version -d 'Send the requests of this Kubernetes version, from 1.30 to 1.38' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l only -d 'Send only these kinds of request' -r -f -a "lease-renewal\t''
node-status\t''
pod-update\t''
pod-get\t''
pod-list\t''
event\t''
pod-replace\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l rate -d 'Total requests per second [default: set by --nodes]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l clients -d 'Keep this many requests in flight, instead of a fixed rate' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l list-interval -d 'List all leases, nodes and pods this often (0 to disable)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l whole-lists -d 'List all pods this many times in a row, and then end the run' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l compare -d 'Also measure this server, afterwards; may be repeated' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l pid -d 'Report writes, memory and CPU time of a local server process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l watch-pid -d 'Report resource use of another local process' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l data-dir -d 'Report the disk space of a server\'s local directory' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l settle -d 'Idle time that shows that background writes have ended' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l reuse -d 'Use the objects of an earlier run instead of writing them again'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l cleanup -d 'Delete the keys that this run wrote, and the instances that it created, afterwards'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from kubernetes" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l keys -d 'Number of keys to write and then list (0 to skip)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l watchers -d 'Number of watchers of each kind (0 to skip)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l streams -d 'Number of watch streams with one watcher each (0 to skip)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l conns -d 'Number of connections (0 to skip)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l leases -d 'Number of leases of each kind (0 to skip)' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l key-size -d 'Key size in bytes, including the prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l steady -d 'Time that memory use must stay stable before it is read' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l name -d 'Server name in the report [default: its address]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l compare -d 'Also measure this server; may be repeated' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l pid -d 'Local process whose memory is read, one per server' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from memory" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from noop-server" -l prefix -d 'Prefix of all keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from noop-server" -l key-size -d 'Key size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from noop-server" -l key-space -d 'Number of simulated keys' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from noop-server" -l value-size -d 'Value size in bytes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from noop-server" -l bare -d 'Store keys and sync each write before responding'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from noop-server" -l ignore-quota -d 'Allow a load that fills a store with other data'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from noop-server" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from noop-server" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "put" -d 'Measure puts'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "txn-put" -d 'Measure compare-and-put transactions, as in Kubernetes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "get" -d 'Measure single-key reads'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "range" -d 'Measure listing the whole key space in one request'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "page" -d 'Measure paged reads of a large key space'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "watch" -d 'Measure the delay from a put to its watch events'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "catch-up" -d 'Measure watches that start at a past revision'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "mixed" -d 'Measure a mix of single-key reads and writes'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "lease" -d 'Measure lease grant, keep-alive and revoke'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "all" -d 'Run the standard suite and check its performance goals'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "kubernetes" -d 'Simulate the API servers of a Kubernetes cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "memory" -d 'Measure memory per key, watcher, connection and lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "noop-server" -d 'Run the no-op server (started by the benchmark itself)'
complete -c kvtool -n "__fish_kvtool_using_subcommand bench; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and not __fish_seen_subcommand_from health status hashkv help" -l cluster -d 'Ask every member of the cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and not __fish_seen_subcommand_from health status hashkv help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and not __fish_seen_subcommand_from health status hashkv help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and not __fish_seen_subcommand_from health status hashkv help" -f -a "health" -d 'Check that each endpoint has a quorum, and that there is no alarm'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and not __fish_seen_subcommand_from health status hashkv help" -f -a "status" -d 'Show what each endpoint reports about itself'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and not __fish_seen_subcommand_from health status hashkv help" -f -a "hashkv" -d 'Show the hash of the history at each endpoint'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and not __fish_seen_subcommand_from health status hashkv help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -s o -s w -l output -d 'Output format' -r -f -a "simple\t'The lines that etcdctl prints'
table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -l cluster -d 'Ask every member of the cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from health" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -s o -s w -l output -d 'Output format' -r -f -a "simple\t'The lines that etcdctl prints'
table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -l cluster -d 'Ask every member of the cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from status" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l rev -l revision -d 'Hash the history up to this revision [default: the latest]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -s o -s w -l output -d 'Output format' -r -f -a "simple\t'The lines that etcdctl prints'
table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -l cluster -d 'Ask every member of the cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from hashkv" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from help" -f -a "health" -d 'Check that each endpoint has a quorum, and that there is no alarm'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from help" -f -a "status" -d 'Show what each endpoint reports about itself'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from help" -f -a "hashkv" -d 'Show the hash of the history at each endpoint'
complete -c kvtool -n "__fish_kvtool_using_subcommand endpoint; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l physical -d 'Wait until the old versions are deleted'
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l own-keyspace -d 'On a master, or as an operator of tenants, cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand compaction" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l prefix -d 'Copy only the keys with this prefix' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l dest-prefix -d 'Replace --prefix with this in the copies' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l rev -l revision -d 'Make no first copy, and begin with the changes of this revision' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l max-txn-ops -d 'The most keys that one transaction writes' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l dest-cacert -d 'CA bundle for verifying the destination\'s certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l dest-cert -d 'Client certificate file for the destination' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l dest-key -d 'Private key file for --dest-cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l dest-user -d 'User for the destination' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l dest-password -d 'Password for --dest-user' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l dest-password-file -d 'File whose first line is the password for --dest-user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l no-dest-prefix -d 'Remove --prefix in the copies'
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l own-keyspace -d 'On a master, or as an operator of tenants, cover only the server\'s own keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand make-mirror" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and not __fish_seen_subcommand_from validate enable cancel help" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and not __fish_seen_subcommand_from validate enable cancel help" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and not __fish_seen_subcommand_from validate enable cancel help" -f -a "validate" -d 'Check that the cluster can go back to a version'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and not __fish_seen_subcommand_from validate enable cancel help" -f -a "enable" -d 'Begin the downgrade; then restart each member with the older version'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and not __fish_seen_subcommand_from validate enable cancel help" -f -a "cancel" -d 'Cancel a downgrade that has begun'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and not __fish_seen_subcommand_from validate enable cancel help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from validate" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from enable" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l endpoints -d 'Server endpoints, tried in order' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l cacert -d 'CA bundle for verifying the server certificate' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l cert -d 'Client certificate file' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l key -d 'Private key file for --cert' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l user -d 'User to authenticate as' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l password -d 'Password for --user [default: KVTOOL_PASSWORD]' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l dial-timeout -d 'Timeout for establishing a connection' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l command-timeout -d 'Timeout for short requests' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l keepalive-time -d 'Interval between keepalive pings' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l keepalive-timeout -d 'Timeout for the response to a keepalive ping' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l node -d 'Find the endpoint and certificates on this Kubernetes node' -r -f -a "kubeadm\t''
k3s\t''
rke2\t''"
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l password-file -d 'File whose first line is the password for --user' -r -F
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l tenant -d 'Use this instance of a server that has tenants' -r
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l insecure-skip-tls-verify -d 'Skip verification of the server certificate'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -l etcdctl-env -d 'Use etcdctl\'s variables for any server, also beside KVTOOL_* ones'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from cancel" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from help" -f -a "validate" -d 'Check that the cluster can go back to a version'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from help" -f -a "enable" -d 'Begin the downgrade; then restart each member with the older version'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from help" -f -a "cancel" -d 'Cancel a downgrade that has begun'
complete -c kvtool -n "__fish_kvtool_using_subcommand downgrade; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand version" -s o -s w -l output -d 'Output format' -r -f -a "table\t'Aligned columns'
json\t'One JSON document'
yaml\t'One YAML document'"
complete -c kvtool -n "__fish_kvtool_using_subcommand version" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c kvtool -n "__fish_kvtool_using_subcommand version" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand completions" -s h -l help -d 'Print help'
complete -c kvtool -n "__fish_kvtool_using_subcommand completions" -s V -l version -d 'Print version'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "serve" -d 'Run an etcd v3 server'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "doctor" -d 'Find out why a cluster is full or slow'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "status" -d 'Show the status of each endpoint'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "top" -d 'Show a live view of load, latency and health'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "get" -d 'Print a key or a range of keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "put" -d 'Write a key'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "del" -d 'Delete a key or a range of keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "watch" -d 'Print the changes of a key or a range of keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "txn" -d 'Apply several requests at once, if conditions hold'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "lock" -d 'Run a command while holding a lock'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "elect" -d 'Stand in an election, or follow its leader'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "dump" -d 'Print keys and values from a server, snapshot or data directory'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "load" -d 'Write the keys of a dump to a server'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "undelete" -d 'Bring back a deleted Kubernetes object or key'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "history" -d 'Show what each version of a key or a Kubernetes object changed'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "revert" -d 'Put an earlier version of a key or a Kubernetes object back'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "diff" -d 'Show the keys that differ between two sources or revisions'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "check" -d 'Verify a snapshot, data directory, instance or cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "compact" -d 'Discard old revisions'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "defrag" -d 'Defragment all members, one at a time, and clear NOSPACE'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "alarm" -d 'List and clear alarms'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "inspect-keyspace" -d 'Show key counts and sizes by prefix, and the largest keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "lease" -d 'Grant, renew, revoke and list leases'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "user" -d 'Manage users and their roles'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "role" -d 'Manage roles and their permissions'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "auth" -d 'Turn authentication on or off, and show who may do what'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "instance" -d 'List, create, limit, suspend, restore and delete the instances of tenants'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "member" -d 'List and change the members of the cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "move-leader" -d 'Transfer leadership to another member'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "force-new-cluster" -d 'Recover a cluster that has lost its quorum'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "enable-compression" -d 'Let a cluster from an earlier release compress its values'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "snapshot" -d 'Save, inspect and restore snapshots'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "backup" -d 'Back up continuously, and restore any time or revision'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "migrate" -d 'Copy a running etcd, kine or kvtool to another backend'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "promote" -d 'Make a standby writable, and fence its source'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "resync" -d 'Replace a standby\'s data with a new copy of its source'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "shard" -d 'Shard keys across several kvtool or etcd clusters'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "bench" -d 'Benchmark a server, alone or against others'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "endpoint" -d 'Ask each endpoint for its health, status or hash, as etcdctl does'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "compaction" -d 'Discard the history before a revision, as etcdctl does'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "make-mirror" -d 'Copy keys to another cluster, and then keep copying their changes'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "downgrade" -d 'Prepare an etcd cluster for its previous minor version'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "version" -d 'Show the version of this program, and of etcd\'s API'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "completions" -d 'Print a shell completion script'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and not __fish_seen_subcommand_from serve doctor status top get put del watch txn lock elect dump load undelete history revert diff check compact defrag alarm inspect-keyspace lease user role auth instance member move-leader force-new-cluster enable-compression snapshot backup migrate promote resync shard bench endpoint compaction make-mirror downgrade version completions help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from alarm" -f -a "list" -d 'List the active alarms'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from alarm" -f -a "disarm" -d 'Clear all alarms, and list those that were cleared'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from lease" -f -a "list" -d 'List the leases, with their times and their keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from lease" -f -a "grant" -d 'Create a lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from lease" -f -a "revoke" -d 'End a lease, and delete its keys'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from lease" -f -a "timetolive" -d 'Show the TTL and the remaining time of a lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from lease" -f -a "keep-alive" -d 'Renew a lease until this command is stopped'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from user" -f -a "ensure" -d 'Give an application a user that may use one prefix'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from user" -f -a "add" -d 'Add a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from user" -f -a "delete" -d 'Delete a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from user" -f -a "get" -d 'Show the roles of a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from user" -f -a "list" -d 'List the users'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from user" -f -a "passwd" -d 'Change the password of a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from user" -f -a "grant-role" -d 'Give a role to a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from user" -f -a "revoke-role" -d 'Take a role from a user'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from role" -f -a "add" -d 'Add a role, which has no permissions yet'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from role" -f -a "delete" -d 'Delete a role, and take it from its users'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from role" -f -a "get" -d 'Show the permissions of a role'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from role" -f -a "list" -d 'List the roles'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from role" -f -a "grant-permission" -d 'Let a role read or write a key, a prefix or a range'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from role" -f -a "revoke-permission" -d 'Take a permission from a role'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from auth" -f -a "enable" -d 'Require a user for every request'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from auth" -f -a "disable" -d 'Let every client do everything; the users and roles are kept'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from auth" -f -a "status" -d 'Show whether authentication is enabled'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from auth" -f -a "permissions" -d 'Show who may read and write what'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from instance" -f -a "list" -d 'List all instances'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from instance" -f -a "create" -d 'Create an instance before its first client connects'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from instance" -f -a "quota" -d 'Show or change the limits of an instance'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from instance" -f -a "suspend" -d 'Refuse a tenant\'s clients, but keep its data'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from instance" -f -a "resume" -d 'Admit the clients of a suspended tenant again'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from instance" -f -a "restore" -d 'Restore a tenant while the cluster is running'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from instance" -f -a "delete" -d 'Delete an instance and all its data'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "list" -d 'List the members'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "add" -d 'Add a member; start its server afterwards'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "remove" -d 'Remove a member permanently; its server exits'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "update" -d 'Change the peer URLs of a member'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from member" -f -a "promote" -d 'Promote a caught-up learner to a voting member'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "save" -d 'Save a snapshot of a server or of its data directory'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "status" -d 'Show the hash, revision and size of a snapshot'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "restore" -d 'Restore a snapshot to a new keyspace'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from backup" -f -a "run" -d 'Keep an archive up to date with a running server'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from backup" -f -a "restore" -d 'Write the state at a time or revision as a snapshot file'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from backup" -f -a "list" -d 'Show the restorable periods of an archive, and the gaps between them'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from backup" -f -a "verify" -d 'Read a whole archive and verify it'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from backup" -f -a "prune" -d 'Delete what no restore of a recent time needs, and merge segments'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "list" -d 'List the partitions and groups'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "join" -d 'Add a group or update its URLs'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "leave" -d 'Move all partitions off a group and remove it'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "move" -d 'Move a partition to another group'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "split" -d 'Split a partition in two'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "merge" -d 'Merge a partition with the next one'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "add-partition" -d 'Make a key range a partition of its own'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "remove-partition" -d 'Give a partition\'s range and keys to an adjacent partition'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "snapshot" -d 'Save one partition to a file'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "restore" -d 'Replace a key range with the keys of a snapshot'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "rebuild" -d 'Rebuild a lost or outdated master from the groups'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "resume" -d 'Finish an interrupted change, and clean up after moves'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "cancel" -d 'Cancel the change in progress, or else the unfinished restores'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "get" -d 'Print the value of a key, or nothing if it is missing'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "put" -d 'Set the value of a key'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "append" -d 'Append to the value of a key'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "remove" -d 'Delete a key if it exists'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "balance" -d 'Even out the sizes of the groups'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "serve" -d 'Serve the sharded keys over gRPC and HTTP'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from shard" -f -a "demo" -d 'Run a local service under moves and kills, and verify its data'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "put" -d 'Measure puts'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "txn-put" -d 'Measure compare-and-put transactions, as in Kubernetes'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "get" -d 'Measure single-key reads'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "range" -d 'Measure listing the whole key space in one request'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "page" -d 'Measure paged reads of a large key space'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "watch" -d 'Measure the delay from a put to its watch events'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "catch-up" -d 'Measure watches that start at a past revision'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "mixed" -d 'Measure a mix of single-key reads and writes'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "lease" -d 'Measure lease grant, keep-alive and revoke'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "all" -d 'Run the standard suite and check its performance goals'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "kubernetes" -d 'Simulate the API servers of a Kubernetes cluster'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "memory" -d 'Measure memory per key, watcher, connection and lease'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from bench" -f -a "noop-server" -d 'Run the no-op server (started by the benchmark itself)'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from endpoint" -f -a "health" -d 'Check that each endpoint has a quorum, and that there is no alarm'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from endpoint" -f -a "status" -d 'Show what each endpoint reports about itself'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from endpoint" -f -a "hashkv" -d 'Show the hash of the history at each endpoint'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from downgrade" -f -a "validate" -d 'Check that the cluster can go back to a version'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from downgrade" -f -a "enable" -d 'Begin the downgrade; then restart each member with the older version'
complete -c kvtool -n "__fish_kvtool_using_subcommand help; and __fish_seen_subcommand_from downgrade" -f -a "cancel" -d 'Cancel a downgrade that has begun'
