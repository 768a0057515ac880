
using namespace System.Management.Automation
using namespace System.Management.Automation.Language

Register-ArgumentCompleter -Native -CommandName 'kvtool' -ScriptBlock {
    param($wordToComplete, $commandAst, $cursorPosition)

    $commandElements = $commandAst.CommandElements
    $command = @(
        'kvtool'
        for ($i = 1; $i -lt $commandElements.Count; $i++) {
            $element = $commandElements[$i]
            if ($element -isnot [StringConstantExpressionAst] -or
                $element.StringConstantType -ne [StringConstantType]::BareWord -or
                $element.Value.StartsWith('-') -or
                $element.Value -eq $wordToComplete) {
                break
        }
        $element.Value
    }) -join ';'

    $completions = @(switch ($command) {
        'kvtool' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('serve', 'serve', [CompletionResultType]::ParameterValue, 'Run an etcd v3 server')
            [CompletionResult]::new('doctor', 'doctor', [CompletionResultType]::ParameterValue, 'Find out why a cluster is full or slow')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show the status of each endpoint')
            [CompletionResult]::new('top', 'top', [CompletionResultType]::ParameterValue, 'Show a live view of load, latency and health')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Print a key or a range of keys')
            [CompletionResult]::new('put', 'put', [CompletionResultType]::ParameterValue, 'Write a key')
            [CompletionResult]::new('del', 'del', [CompletionResultType]::ParameterValue, 'Delete a key or a range of keys')
            [CompletionResult]::new('watch', 'watch', [CompletionResultType]::ParameterValue, 'Print the changes of a key or a range of keys')
            [CompletionResult]::new('txn', 'txn', [CompletionResultType]::ParameterValue, 'Apply several requests at once, if conditions hold')
            [CompletionResult]::new('lock', 'lock', [CompletionResultType]::ParameterValue, 'Run a command while holding a lock')
            [CompletionResult]::new('elect', 'elect', [CompletionResultType]::ParameterValue, 'Stand in an election, or follow its leader')
            [CompletionResult]::new('dump', 'dump', [CompletionResultType]::ParameterValue, 'Print keys and values from a server, snapshot or data directory')
            [CompletionResult]::new('load', 'load', [CompletionResultType]::ParameterValue, 'Write the keys of a dump to a server')
            [CompletionResult]::new('undelete', 'undelete', [CompletionResultType]::ParameterValue, 'Bring back a deleted Kubernetes object or key')
            [CompletionResult]::new('history', 'history', [CompletionResultType]::ParameterValue, 'Show what each version of a key or a Kubernetes object changed')
            [CompletionResult]::new('revert', 'revert', [CompletionResultType]::ParameterValue, 'Put an earlier version of a key or a Kubernetes object back')
            [CompletionResult]::new('diff', 'diff', [CompletionResultType]::ParameterValue, 'Show the keys that differ between two sources or revisions')
            [CompletionResult]::new('check', 'check', [CompletionResultType]::ParameterValue, 'Verify a snapshot, data directory, instance or cluster')
            [CompletionResult]::new('compact', 'compact', [CompletionResultType]::ParameterValue, 'Discard old revisions')
            [CompletionResult]::new('defrag', 'defrag', [CompletionResultType]::ParameterValue, 'Defragment all members, one at a time, and clear NOSPACE')
            [CompletionResult]::new('alarm', 'alarm', [CompletionResultType]::ParameterValue, 'List and clear alarms')
            [CompletionResult]::new('inspect-keyspace', 'inspect-keyspace', [CompletionResultType]::ParameterValue, 'Show key counts and sizes by prefix, and the largest keys')
            [CompletionResult]::new('lease', 'lease', [CompletionResultType]::ParameterValue, 'Grant, renew, revoke and list leases')
            [CompletionResult]::new('user', 'user', [CompletionResultType]::ParameterValue, 'Manage users and their roles')
            [CompletionResult]::new('role', 'role', [CompletionResultType]::ParameterValue, 'Manage roles and their permissions')
            [CompletionResult]::new('auth', 'auth', [CompletionResultType]::ParameterValue, 'Turn authentication on or off, and show who may do what')
            [CompletionResult]::new('instance', 'instance', [CompletionResultType]::ParameterValue, 'List, create, limit, suspend, restore and delete the instances of tenants')
            [CompletionResult]::new('member', 'member', [CompletionResultType]::ParameterValue, 'List and change the members of the cluster')
            [CompletionResult]::new('move-leader', 'move-leader', [CompletionResultType]::ParameterValue, 'Transfer leadership to another member')
            [CompletionResult]::new('force-new-cluster', 'force-new-cluster', [CompletionResultType]::ParameterValue, 'Recover a cluster that has lost its quorum')
            [CompletionResult]::new('enable-compression', 'enable-compression', [CompletionResultType]::ParameterValue, 'Let a cluster from an earlier release compress its values')
            [CompletionResult]::new('snapshot', 'snapshot', [CompletionResultType]::ParameterValue, 'Save, inspect and restore snapshots')
            [CompletionResult]::new('backup', 'backup', [CompletionResultType]::ParameterValue, 'Back up continuously, and restore any time or revision')
            [CompletionResult]::new('migrate', 'migrate', [CompletionResultType]::ParameterValue, 'Copy a running etcd, kine or kvtool to another backend')
            [CompletionResult]::new('promote', 'promote', [CompletionResultType]::ParameterValue, 'Make a standby writable, and fence its source')
            [CompletionResult]::new('resync', 'resync', [CompletionResultType]::ParameterValue, 'Replace a standby''s data with a new copy of its source')
            [CompletionResult]::new('shard', 'shard', [CompletionResultType]::ParameterValue, 'Shard keys across several kvtool or etcd clusters')
            [CompletionResult]::new('bench', 'bench', [CompletionResultType]::ParameterValue, 'Benchmark a server, alone or against others')
            [CompletionResult]::new('endpoint', 'endpoint', [CompletionResultType]::ParameterValue, 'Ask each endpoint for its health, status or hash, as etcdctl does')
            [CompletionResult]::new('compaction', 'compaction', [CompletionResultType]::ParameterValue, 'Discard the history before a revision, as etcdctl does')
            [CompletionResult]::new('make-mirror', 'make-mirror', [CompletionResultType]::ParameterValue, 'Copy keys to another cluster, and then keep copying their changes')
            [CompletionResult]::new('downgrade', 'downgrade', [CompletionResultType]::ParameterValue, 'Prepare an etcd cluster for its previous minor version')
            [CompletionResult]::new('version', 'version', [CompletionResultType]::ParameterValue, 'Show the version of this program, and of etcd''s API')
            [CompletionResult]::new('completions', 'completions', [CompletionResultType]::ParameterValue, 'Print a shell completion script')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;serve' {
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Name of this member [default: default]')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Path to the data directory [default: ./kvtool.data]')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Storage backend [default: raft]')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance (isolated keyspace) to serve [default: default]')
            [CompletionResult]::new('--compress-values', '--compress-values', [CompletionResultType]::ParameterName, 'Compress values above 1 KiB [default: true]')
            [CompletionResult]::new('--unsafe-no-fsync', '--unsafe-no-fsync', [CompletionResultType]::ParameterName, 'Acknowledge writes before they are on disk, for tests only [default: false]')
            [CompletionResult]::new('--instance-from', '--instance-from', [CompletionResultType]::ParameterName, 'Select each connection''s instance by client certificate')
            [CompletionResult]::new('--instance-from-change', '--instance-from-change', [CompletionResultType]::ParameterName, 'Change --instance-from for the whole cluster [default: 0]')
            [CompletionResult]::new('--instances-operators', '--instances-operators', [CompletionResultType]::ParameterName, 'Names of the certificates that belong to operators')
            [CompletionResult]::new('--instances-ca-rotations', '--instances-ca-rotations', [CompletionResultType]::ParameterName, 'CAs that count as one, as OLD=NEW,...')
            [CompletionResult]::new('--instances-create', '--instances-create', [CompletionResultType]::ParameterName, 'Create a tenant''s instance on its first request [default: true]')
            [CompletionResult]::new('--instances-max', '--instances-max', [CompletionResultType]::ParameterName, 'Maximum number of open instances [default: 1024]')
            [CompletionResult]::new('--instances-size', '--instances-size', [CompletionResultType]::ParameterName, 'Size limit per instance, such as 2GiB [default: none]')
            [CompletionResult]::new('--instances-requests', '--instances-requests', [CompletionResultType]::ParameterName, 'Requests per second per instance [default: none]')
            [CompletionResult]::new('--instances-write-bytes', '--instances-write-bytes', [CompletionResultType]::ParameterName, 'Bytes written per second per instance [default: none]')
            [CompletionResult]::new('--listen-client-urls', '--listen-client-urls', [CompletionResultType]::ParameterName, 'URLs to listen on for clients [default: http://127.0.0.1:2379]')
            [CompletionResult]::new('--listen-client-http-urls', '--listen-client-http-urls', [CompletionResultType]::ParameterName, 'Separate URLs to listen on for HTTP clients')
            [CompletionResult]::new('--listen-metrics-urls', '--listen-metrics-urls', [CompletionResultType]::ParameterName, 'Extra URLs to listen on for metrics and health checks')
            [CompletionResult]::new('--listen-control-urls', '--listen-control-urls', [CompletionResultType]::ParameterName, 'URLs to listen on for `kvtool instance` commands')
            [CompletionResult]::new('--enable-grpc-gateway', '--enable-grpc-gateway', [CompletionResultType]::ParameterName, 'Serve the etcd API as JSON over HTTP [default: true]')
            [CompletionResult]::new('--cors', '--cors', [CompletionResultType]::ParameterName, 'Origins allowed to make cross-origin HTTP requests')
            [CompletionResult]::new('--host-whitelist', '--host-whitelist', [CompletionResultType]::ParameterName, 'Host names accepted in HTTP requests without TLS [default: *]')
            [CompletionResult]::new('--advertise-client-urls', '--advertise-client-urls', [CompletionResultType]::ParameterName, 'Client URLs to advertise [default: --listen-client-urls]')
            [CompletionResult]::new('--forward-writes', '--forward-writes', [CompletionResultType]::ParameterName, 'Forward writes to the leader [default: true]')
            [CompletionResult]::new('--grpc-keepalive-interval', '--grpc-keepalive-interval', [CompletionResultType]::ParameterName, 'Ping interval on idle connections; 0 disables [default: 2h]')
            [CompletionResult]::new('--grpc-keepalive-timeout', '--grpc-keepalive-timeout', [CompletionResultType]::ParameterName, 'Time to wait for a ping response [default: 20s]')
            [CompletionResult]::new('--cert-file', '--cert-file', [CompletionResultType]::ParameterName, 'Server certificate (PEM), required for https')
            [CompletionResult]::new('--key-file', '--key-file', [CompletionResultType]::ParameterName, 'Private key for --cert-file (PEM)')
            [CompletionResult]::new('--trusted-ca-file', '--trusted-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying clients (PEM)')
            [CompletionResult]::new('--client-cert-auth', '--client-cert-auth', [CompletionResultType]::ParameterName, 'Authenticate users by client certificate [default: false]')
            [CompletionResult]::new('--client-crl-file', '--client-crl-file', [CompletionResultType]::ParameterName, 'Revocation list for client certificates (PEM or DER)')
            [CompletionResult]::new('--client-cert-allowed-hostname', '--client-cert-allowed-hostname', [CompletionResultType]::ParameterName, 'Host names allowed in client certificates')
            [CompletionResult]::new('--client-cert-allowed-cn', '--client-cert-allowed-cn', [CompletionResultType]::ParameterName, 'Common names allowed in client certificates')
            [CompletionResult]::new('--auto-tls', '--auto-tls', [CompletionResultType]::ParameterName, 'Use a self-signed certificate for clients [default: false]')
            [CompletionResult]::new('--self-signed-cert-validity', '--self-signed-cert-validity', [CompletionResultType]::ParameterName, 'Validity of self-signed certificates in years [default: 1]')
            [CompletionResult]::new('--tls-min-version', '--tls-min-version', [CompletionResultType]::ParameterName, 'Minimum TLS version: TLS1.2 or TLS1.3 [default: TLS1.2]')
            [CompletionResult]::new('--tls-max-version', '--tls-max-version', [CompletionResultType]::ParameterName, 'Maximum TLS version [default: the newest supported]')
            [CompletionResult]::new('--cipher-suites', '--cipher-suites', [CompletionResultType]::ParameterName, 'TLS 1.2 cipher suites, comma-separated [default: all supported]')
            [CompletionResult]::new('--root-password-file', '--root-password-file', [CompletionResultType]::ParameterName, 'Turn authentication on, with the password of the user root in this file')
            [CompletionResult]::new('--auth-token', '--auth-token', [CompletionResultType]::ParameterName, 'Auth token type: simple or jwt [default: simple]')
            [CompletionResult]::new('--auth-token-ttl', '--auth-token-ttl', [CompletionResultType]::ParameterName, 'Idle lifetime of a simple token in seconds [default: 300]')
            [CompletionResult]::new('--bcrypt-cost', '--bcrypt-cost', [CompletionResultType]::ParameterName, 'bcrypt cost factor for passwords (4 to 31) [default: 10]')
            [CompletionResult]::new('--listen-peer-urls', '--listen-peer-urls', [CompletionResultType]::ParameterName, 'URLs to listen on for peer traffic')
            [CompletionResult]::new('--initial-advertise-peer-urls', '--initial-advertise-peer-urls', [CompletionResultType]::ParameterName, 'Peer URLs to advertise [default: --listen-peer-urls]')
            [CompletionResult]::new('--initial-cluster', '--initial-cluster', [CompletionResultType]::ParameterName, 'Initial cluster members, as NAME=URL,...')
            [CompletionResult]::new('--initial-cluster-state', '--initial-cluster-state', [CompletionResultType]::ParameterName, 'Bootstrap a new cluster or join one [default: new]')
            [CompletionResult]::new('--initial-cluster-token', '--initial-cluster-token', [CompletionResultType]::ParameterName, 'Unique token for a new cluster [default: etcd-cluster]')
            [CompletionResult]::new('--cluster-size', '--cluster-size', [CompletionResultType]::ParameterName, 'Let the cluster manage its membership, with this many members')
            [CompletionResult]::new('--shutdown-wait', '--shutdown-wait', [CompletionResultType]::ParameterName, 'How long a signal waits until the cluster can spare this server [default: 0s]')
            [CompletionResult]::new('--restore-from', '--restore-from', [CompletionResultType]::ParameterName, 'Backup archive to restore if all servers are empty')
            [CompletionResult]::new('--restore-at', '--restore-at', [CompletionResultType]::ParameterName, 'Restore this time or revision, or `latest`, as a copy')
            [CompletionResult]::new('--restore-identity', '--restore-identity', [CompletionResultType]::ParameterName, 'File with the age secret keys of an encrypted --restore-from')
            [CompletionResult]::new('--restore-instance-credentials', '--restore-instance-credentials', [CompletionResultType]::ParameterName, 'Let --restore-from use the cloud''s metadata service [default: false]')
            [CompletionResult]::new('--heartbeat-interval', '--heartbeat-interval', [CompletionResultType]::ParameterName, 'Raft heartbeat interval in milliseconds [default: 100]')
            [CompletionResult]::new('--election-timeout', '--election-timeout', [CompletionResultType]::ParameterName, 'Raft election timeout in milliseconds [default: 1000]')
            [CompletionResult]::new('--leader-priority', '--leader-priority', [CompletionResultType]::ParameterName, 'Prefer the member with the highest number as the leader [default: 0]')
            [CompletionResult]::new('--set-member-localaddr', '--set-member-localaddr', [CompletionResultType]::ParameterName, 'Connect to peers from the advertised address [default: false]')
            [CompletionResult]::new('--strict-reconfig-check', '--strict-reconfig-check', [CompletionResultType]::ParameterName, 'Reject membership changes that risk quorum [default: true]')
            [CompletionResult]::new('--max-learners', '--max-learners', [CompletionResultType]::ParameterName, 'Maximum number of learners [default: 1]')
            [CompletionResult]::new('--corrupt-check-time', '--corrupt-check-time', [CompletionResultType]::ParameterName, 'Interval between corruption checks; 0 disables [default: 0s]')
            [CompletionResult]::new('--compact-hash-check-enabled', '--compact-hash-check-enabled', [CompletionResultType]::ParameterName, 'Check for corruption after compactions [default: false]')
            [CompletionResult]::new('--compact-hash-check-time', '--compact-hash-check-time', [CompletionResultType]::ParameterName, 'How often to look for a compaction to check [default: 1m]')
            [CompletionResult]::new('--initial-corrupt-check', '--initial-corrupt-check', [CompletionResultType]::ParameterName, 'Check for corruption before serving clients [default: false]')
            [CompletionResult]::new('--auto-repair', '--auto-repair', [CompletionResultType]::ParameterName, 'Replace corrupt data with the leader''s [default: true]')
            [CompletionResult]::new('--follow', '--follow', [CompletionResultType]::ParameterName, 'Be a standby of the etcd, kine or kvtool at these client URLs')
            [CompletionResult]::new('--follow-proxy', '--follow-proxy', [CompletionResultType]::ParameterName, 'Send writes to the source instead of refusing them [default: false]')
            [CompletionResult]::new('--follow-own-keyspace', '--follow-own-keyspace', [CompletionResultType]::ParameterName, 'Copy only the source''s own keyspace [default: false]')
            [CompletionResult]::new('--follow-cacert', '--follow-cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the source''s certificates')
            [CompletionResult]::new('--follow-cert', '--follow-cert', [CompletionResultType]::ParameterName, 'Client certificate for the source')
            [CompletionResult]::new('--follow-key', '--follow-key', [CompletionResultType]::ParameterName, 'Private key for --follow-cert')
            [CompletionResult]::new('--follow-user', '--follow-user', [CompletionResultType]::ParameterName, 'User with the root role on the source')
            [CompletionResult]::new('--follow-password-file', '--follow-password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --follow-user')
            [CompletionResult]::new('--peer-cert-file', '--peer-cert-file', [CompletionResultType]::ParameterName, 'Certificate for peer connections (PEM)')
            [CompletionResult]::new('--peer-key-file', '--peer-key-file', [CompletionResultType]::ParameterName, 'Private key for --peer-cert-file (PEM)')
            [CompletionResult]::new('--peer-client-cert-file', '--peer-client-cert-file', [CompletionResultType]::ParameterName, 'Certificate for outgoing peer connections (PEM)')
            [CompletionResult]::new('--peer-client-key-file', '--peer-client-key-file', [CompletionResultType]::ParameterName, 'Private key for --peer-client-cert-file (PEM)')
            [CompletionResult]::new('--peer-trusted-ca-file', '--peer-trusted-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying peers (PEM)')
            [CompletionResult]::new('--peer-auto-tls', '--peer-auto-tls', [CompletionResultType]::ParameterName, 'Use a self-signed certificate for peers [default: false]')
            [CompletionResult]::new('--peer-client-cert-auth', '--peer-client-cert-auth', [CompletionResultType]::ParameterName, 'Accepted for etcd compatibility [default: false]')
            [CompletionResult]::new('--peer-crl-file', '--peer-crl-file', [CompletionResultType]::ParameterName, 'Revocation list for peer certificates (PEM or DER)')
            [CompletionResult]::new('--peer-cert-allowed-cn', '--peer-cert-allowed-cn', [CompletionResultType]::ParameterName, 'Common names allowed in peer certificates')
            [CompletionResult]::new('--peer-cert-allowed-hostname', '--peer-cert-allowed-hostname', [CompletionResultType]::ParameterName, 'Host names allowed in peer certificates')
            [CompletionResult]::new('--peer-skip-client-san-verification', '--peer-skip-client-san-verification', [CompletionResultType]::ParameterName, 'Skip the peer certificate address check [default: false]')
            [CompletionResult]::new('--peer-allow-unauthenticated', '--peer-allow-unauthenticated', [CompletionResultType]::ParameterName, 'Rely on the network to protect the peer port [default: false]')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--fdb-auto-throttle', '--fdb-auto-throttle', [CompletionResultType]::ParameterName, 'Let FoundationDB measure the load of --fdb-transaction-tag [default: false]')
            [CompletionResult]::new('--fdb-datacenter-id', '--fdb-datacenter-id', [CompletionResultType]::ParameterName, 'Prefer the FoundationDB processes of this datacenter')
            [CompletionResult]::new('--fdb-create-instances', '--fdb-create-instances', [CompletionResultType]::ParameterName, 'Create instances that FoundationDB lacks [default: true]')
            [CompletionResult]::new('--shard-group', '--shard-group', [CompletionResultType]::ParameterName, 'Serve the sharded service as a node of this group')
            [CompletionResult]::new('--shard-master', '--shard-master', [CompletionResultType]::ParameterName, 'Client URLs of the master, comma-separated')
            [CompletionResult]::new('--shard-cacert', '--shard-cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the master and other groups')
            [CompletionResult]::new('--shard-cert', '--shard-cert', [CompletionResultType]::ParameterName, 'Client certificate for the master and other groups')
            [CompletionResult]::new('--shard-key', '--shard-key', [CompletionResultType]::ParameterName, 'Private key for --shard-cert')
            [CompletionResult]::new('--shard-user', '--shard-user', [CompletionResultType]::ParameterName, 'User for the master and other groups')
            [CompletionResult]::new('--shard-password-file', '--shard-password-file', [CompletionResultType]::ParameterName, 'File with the password of --shard-user')
            [CompletionResult]::new('--shard-auth-file', '--shard-auth-file', [CompletionResultType]::ParameterName, 'YAML file with the tokens and certificates of clients')
            [CompletionResult]::new('--shard-allowed-hosts', '--shard-allowed-hosts', [CompletionResultType]::ParameterName, 'Host names that REST requests may use, comma-separated, or *')
            [CompletionResult]::new('--shard-pipeline', '--shard-pipeline', [CompletionResultType]::ParameterName, 'YAML file with the stages that writes pass through')
            [CompletionResult]::new('--shard-control-url', '--shard-control-url', [CompletionResultType]::ParameterName, 'URL to listen on for the control plane')
            [CompletionResult]::new('--shard-snapshot-dir', '--shard-snapshot-dir', [CompletionResultType]::ParameterName, 'Directory for the control plane''s snapshot files')
            [CompletionResult]::new('--max-request-bytes', '--max-request-bytes', [CompletionResultType]::ParameterName, 'Maximum request size, such as 10MiB [default: 1572864]')
            [CompletionResult]::new('--max-txn-ops', '--max-txn-ops', [CompletionResultType]::ParameterName, 'Maximum operations in a transaction [default: 128]')
            [CompletionResult]::new('--quota-backend-bytes', '--quota-backend-bytes', [CompletionResultType]::ParameterName, 'Storage quota, such as 8GiB [default: 0]')
            [CompletionResult]::new('--max-memory', '--max-memory', [CompletionResultType]::ParameterName, 'Memory limit for the server, such as 2GiB [default: auto]')
            [CompletionResult]::new('--cache-bytes', '--cache-bytes', [CompletionResultType]::ParameterName, 'Read cache size, such as 64MiB [default: 268435456]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory for a disk cache of values from FoundationDB')
            [CompletionResult]::new('--cache-dir-bytes', '--cache-dir-bytes', [CompletionResultType]::ParameterName, 'Size of the cache in --cache-dir [default: 4GiB]')
            [CompletionResult]::new('--max-concurrent-streams', '--max-concurrent-streams', [CompletionResultType]::ParameterName, 'Maximum streams per connection [default: 4294967295]')
            [CompletionResult]::new('--auto-compaction-mode', '--auto-compaction-mode', [CompletionResultType]::ParameterName, 'How history retention is measured [default: periodic]')
            [CompletionResult]::new('--auto-compaction-retention', '--auto-compaction-retention', [CompletionResultType]::ParameterName, 'History to keep; 0 disables auto-compaction [default: 0]')
            [CompletionResult]::new('--watch-progress-notify-interval', '--watch-progress-notify-interval', [CompletionResultType]::ParameterName, 'Interval of watch progress notifications [default: 10m]')
            [CompletionResult]::new('--watch-extra-progress-interval', '--watch-extra-progress-interval', [CompletionResultType]::ParameterName, 'Least time between extra progress notifications [default: 5ms]')
            [CompletionResult]::new('--log-level', '--log-level', [CompletionResultType]::ParameterName, 'Minimum log level [default: info]')
            [CompletionResult]::new('--warning-unary-request-duration', '--warning-unary-request-duration', [CompletionResultType]::ParameterName, 'Log requests slower than this [default: 300ms]')
            [CompletionResult]::new('--log-format', '--log-format', [CompletionResultType]::ParameterName, 'Log format [default: console]')
            [CompletionResult]::new('--log-outputs', '--log-outputs', [CompletionResultType]::ParameterName, 'Log destinations [default: stderr]')
            [CompletionResult]::new('--audit-log', '--audit-log', [CompletionResultType]::ParameterName, 'File for one JSON line about each write of a client')
            [CompletionResult]::new('--etcd-version', '--etcd-version', [CompletionResultType]::ParameterName, 'etcd version to report to clients [default: 3.7.1]')
            [CompletionResult]::new('--config-file', '--config-file', [CompletionResultType]::ParameterName, 'YAML config file whose keys are the flag names')
            [CompletionResult]::new('--endpoint', '--endpoint', [CompletionResultType]::ParameterName, 'FoundationDB cluster, in the syntax of kine')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Format of --print-config [default: yaml]')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Format of --print-config [default: yaml]')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Format of --print-config [default: yaml]')
            [CompletionResult]::new('--print-config', '--print-config', [CompletionResultType]::ParameterName, 'Print the effective settings as YAML and exit')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;doctor' {
            [CompletionResult]::new('--interval', '--interval', [CompletionResultType]::ParameterName, 'How long to observe a running cluster')
            [CompletionResult]::new('--top', '--top', [CompletionResultType]::ParameterName, 'Number of resources and of keys to show')
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Ignore the writes after this revision')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Ignore the writes after this revision')
            [CompletionResult]::new('--etcd-prefix', '--etcd-prefix', [CompletionResultType]::ParameterName, 'The --etcd-prefix of kube-apiserver')
            [CompletionResult]::new('--metrics-urls', '--metrics-urls', [CompletionResultType]::ParameterName, 'Where to fetch /metrics, one URL per endpoint [default: the endpoints]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--source', '--source', [CompletionResultType]::ParameterName, 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Revision to read, or a time in an archive [default: the latest]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Read a snapshot file')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped etcd or kvtool')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Read this storage backend directly')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance to read in the store [default: `default`, or the only one]')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Read an archive of `kvtool backup`')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--no-keys', '--no-keys', [CompletionResultType]::ParameterName, 'Do not read or hash the keys and their history')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;status' {
            [CompletionResult]::new('--wait', '--wait', [CompletionResultType]::ParameterName, 'Wait until all endpoints are healthy, for at most this long [default: 1m]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--check', '--check', [CompletionResultType]::ParameterName, 'Exit with code 3 if an endpoint is unhealthy')
            [CompletionResult]::new('--cluster', '--cluster', [CompletionResultType]::ParameterName, 'Query every member of the cluster')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;top' {
            [CompletionResult]::new('--interval', '--interval', [CompletionResultType]::ParameterName, 'Time between samples')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Count only writes under this prefix [default: all keys]')
            [CompletionResult]::new('--depth', '--depth', [CompletionResultType]::ParameterName, 'Number of path segments after the prefix to group by')
            [CompletionResult]::new('--metrics-urls', '--metrics-urls', [CompletionResultType]::ParameterName, 'Where to fetch /metrics, one URL per endpoint [default: the endpoints]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--once', '--once', [CompletionResultType]::ParameterName, 'Print one sample and exit')
            [CompletionResult]::new('--no-watch', '--no-watch', [CompletionResultType]::ParameterName, 'Do not watch for writes')
            [CompletionResult]::new('--no-discovery', '--no-discovery', [CompletionResultType]::ParameterName, 'Show only --endpoints, not the other members of their cluster')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;get' {
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Revision to read [default: the current revision]')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Revision to read [default: the current revision]')
            [CompletionResult]::new('--limit', '--limit', [CompletionResultType]::ParameterName, 'Maximum number of keys to print')
            [CompletionResult]::new('--consistency', '--consistency', [CompletionResultType]::ParameterName, 'Linearizable, or serializable, which needs no quorum')
            [CompletionResult]::new('--sort-by', '--sort-by', [CompletionResultType]::ParameterName, 'Field by which to sort up to 10000 keys')
            [CompletionResult]::new('--order', '--order', [CompletionResultType]::ParameterName, 'Direction of the sort')
            [CompletionResult]::new('--decode', '--decode', [CompletionResultType]::ParameterName, 'Show Kubernetes objects as kubectl does, with Secrets redacted')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('--source', '--source', [CompletionResultType]::ParameterName, 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Revision to read, or a time in an archive [default: the latest]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Read a snapshot file')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped etcd or kvtool')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Read this storage backend directly')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance to read in the store [default: `default`, or the only one]')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Read an archive of `kvtool backup`')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Select all keys that begin with KEY')
            [CompletionResult]::new('--from-key', '--from-key', [CompletionResultType]::ParameterName, 'Select KEY and all keys after it')
            [CompletionResult]::new('--keys-only', '--keys-only', [CompletionResultType]::ParameterName, 'Omit values')
            [CompletionResult]::new('--print-value-only', '--print-value-only', [CompletionResultType]::ParameterName, 'Omit keys')
            [CompletionResult]::new('--count-only', '--count-only', [CompletionResultType]::ParameterName, 'Print only the number of keys')
            [CompletionResult]::new('--one-level', '--one-level', [CompletionResultType]::ParameterName, 'List one level of the prefix KEY, as ls does: the keys up to their next slash')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, use its own keys instead of those of its sharded service')
            [CompletionResult]::new('--hex', '--hex', [CompletionResultType]::ParameterName, 'Print keys and values in hexadecimal, except in JSON')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;put' {
            [CompletionResult]::new('--lease', '--lease', [CompletionResultType]::ParameterName, 'Attach the key to this lease, in hexadecimal')
            [CompletionResult]::new('--ttl', '--ttl', [CompletionResultType]::ParameterName, 'Delete the key after this time, through a new lease')
            [CompletionResult]::new('--if-value', '--if-value', [CompletionResultType]::ParameterName, 'Write only if the key has this value')
            [CompletionResult]::new('--if-revision', '--if-revision', [CompletionResultType]::ParameterName, 'Write only if this is the key''s mod_revision, or 0 if it is absent')
            [CompletionResult]::new('--decode', '--decode', [CompletionResultType]::ParameterName, 'Show Kubernetes objects as kubectl does, with Secrets redacted')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--prev-kv', '--prev-kv', [CompletionResultType]::ParameterName, 'Also print the previous version')
            [CompletionResult]::new('--ignore-value', '--ignore-value', [CompletionResultType]::ParameterName, 'Keep the current value')
            [CompletionResult]::new('--ignore-lease', '--ignore-lease', [CompletionResultType]::ParameterName, 'Keep the current lease')
            [CompletionResult]::new('--if-absent', '--if-absent', [CompletionResultType]::ParameterName, 'Write only if the key does not exist')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, use its own keys instead of those of its sharded service')
            [CompletionResult]::new('--hex', '--hex', [CompletionResultType]::ParameterName, 'Print keys and values in hexadecimal, except in JSON')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;del' {
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Delete at most this many keys per second')
            [CompletionResult]::new('--decode', '--decode', [CompletionResultType]::ParameterName, 'Show Kubernetes objects as kubectl does, with Secrets redacted')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Select all keys that begin with KEY')
            [CompletionResult]::new('--from-key', '--from-key', [CompletionResultType]::ParameterName, 'Select KEY and all keys after it')
            [CompletionResult]::new('--range', '--range', [CompletionResultType]::ParameterName, 'Confirm that all keys from KEY up to RANGE_END are meant')
            [CompletionResult]::new('--prev-kv', '--prev-kv', [CompletionResultType]::ParameterName, 'Also print the deleted keys and values')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Allow an empty KEY, or over 100000 keys without --rate')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Count the keys, and delete nothing')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, use its own keys instead of those of its sharded service')
            [CompletionResult]::new('--hex', '--hex', [CompletionResultType]::ParameterName, 'Print keys and values in hexadecimal, except in JSON')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;watch' {
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Revision to start at [default: the next revision]')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Revision to start at [default: the next revision]')
            [CompletionResult]::new('--decode', '--decode', [CompletionResultType]::ParameterName, 'Show Kubernetes objects as kubectl does, with Secrets redacted')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Select all keys that begin with KEY')
            [CompletionResult]::new('--from-key', '--from-key', [CompletionResultType]::ParameterName, 'Select KEY and all keys after it')
            [CompletionResult]::new('--prev-kv', '--prev-kv', [CompletionResultType]::ParameterName, 'Also print the previous version of each key')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, use its own keys instead of those of its sharded service')
            [CompletionResult]::new('--hex', '--hex', [CompletionResultType]::ParameterName, 'Print keys and values in hexadecimal, except in JSON')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;txn' {
            [CompletionResult]::new('--decode', '--decode', [CompletionResultType]::ParameterName, 'Show Kubernetes objects as kubectl does, with Secrets redacted')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('-i', '-i', [CompletionResultType]::ParameterName, 'Print a prompt before each list')
            [CompletionResult]::new('--interactive', '--interactive', [CompletionResultType]::ParameterName, 'Print a prompt before each list')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, use its own keys instead of those of its sharded service')
            [CompletionResult]::new('--hex', '--hex', [CompletionResultType]::ParameterName, 'Print keys and values in hexadecimal, except in JSON')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;lock' {
            [CompletionResult]::new('--ttl', '--ttl', [CompletionResultType]::ParameterName, 'How long the lock outlasts a holder that has died, in seconds or with a unit')
            [CompletionResult]::new('--decode', '--decode', [CompletionResultType]::ParameterName, 'Show Kubernetes objects as kubectl does, with Secrets redacted')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--hex', '--hex', [CompletionResultType]::ParameterName, 'Print keys and values in hexadecimal, except in JSON')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;elect' {
            [CompletionResult]::new('--ttl', '--ttl', [CompletionResultType]::ParameterName, 'How long the leadership outlasts a leader that has died, in seconds or with a unit')
            [CompletionResult]::new('--decode', '--decode', [CompletionResultType]::ParameterName, 'Show Kubernetes objects as kubectl does, with Secrets redacted')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('-l', '-l', [CompletionResultType]::ParameterName, 'Print the leader''s key and proposal whenever they change')
            [CompletionResult]::new('--listen', '--listen', [CompletionResultType]::ParameterName, 'Print the leader''s key and proposal whenever they change')
            [CompletionResult]::new('--hex', '--hex', [CompletionResultType]::ParameterName, 'Print keys and values in hexadecimal, except in JSON')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;dump' {
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Dump only keys that begin with TEXT, or with KEY [default: all keys]')
            [CompletionResult]::new('--from', '--from', [CompletionResultType]::ParameterName, 'Start of the range (inclusive)')
            [CompletionResult]::new('--to', '--to', [CompletionResultType]::ParameterName, 'End of the range (exclusive)')
            [CompletionResult]::new('--namespace', '--namespace', [CompletionResultType]::ParameterName, 'Read only this Kubernetes namespace and the objects in it')
            [CompletionResult]::new('--etcd-prefix', '--etcd-prefix', [CompletionResultType]::ParameterName, 'Read only the cluster whose kube-apiserver has this --etcd-prefix [default: any prefix]')
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Revision to read [default: the current revision]')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Revision to read [default: the current revision]')
            [CompletionResult]::new('--decode', '--decode', [CompletionResultType]::ParameterName, 'Decode values')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('--limit', '--limit', [CompletionResultType]::ParameterName, 'Maximum number of keys to print')
            [CompletionResult]::new('--page-size', '--page-size', [CompletionResultType]::ParameterName, 'Maximum keys per request if the server cannot stream')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--encoding', '--encoding', [CompletionResultType]::ParameterName, 'Encoding of keys and values in jsonl, json and yaml')
            [CompletionResult]::new('--source', '--source', [CompletionResultType]::ParameterName, 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Revision to read, or a time in an archive [default: the latest]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Read a snapshot file')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped etcd or kvtool')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Read this storage backend directly')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance to read in the store [default: `default`, or the only one]')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Read an archive of `kvtool backup`')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--history', '--history', [CompletionResultType]::ParameterName, 'List every retained version, including deletions')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--keys-only', '--keys-only', [CompletionResultType]::ParameterName, 'Omit values and leases')
            [CompletionResult]::new('--skip-hash-check', '--skip-hash-check', [CompletionResultType]::ParameterName, 'Read a snapshot even if it does not match its hash')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;load' {
            [CompletionResult]::new('--input-format', '--input-format', [CompletionResultType]::ParameterName, 'What the file contains [default: detected]')
            [CompletionResult]::new('--rewrite-prefix', '--rewrite-prefix', [CompletionResultType]::ParameterName, 'Replace the prefix OLD of keys with NEW')
            [CompletionResult]::new('--sync', '--sync', [CompletionResultType]::ParameterName, 'Make this prefix equal to the input: overwrite, and delete the keys that it lacks')
            [CompletionResult]::new('--max-deletes', '--max-deletes', [CompletionResultType]::ParameterName, 'Most keys that --sync may delete [default: as many as the input has]')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('--batch-size', '--batch-size', [CompletionResultType]::ParameterName, 'Maximum number of keys per transaction [default: 128, or 100 in a sharded service]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--overwrite', '--overwrite', [CompletionResultType]::ParameterName, 'Replace keys that exist with another value or lease')
            [CompletionResult]::new('--skip-existing', '--skip-existing', [CompletionResultType]::ParameterName, 'Keep keys that exist with another value or lease')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Confirm --sync, and do not show the differences')
            [CompletionResult]::new('--move', '--move', [CompletionResultType]::ParameterName, 'Afterwards, delete the old keys of --rewrite-prefix from this server')
            [CompletionResult]::new('--no-leases', '--no-leases', [CompletionResultType]::ParameterName, 'Load all keys without leases, so that none expires')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'List the keys that would be written, and write nothing')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Load Kubernetes objects that controllers may delete, and delete keys in use')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Write to the server''s own keyspace')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;undelete' {
            [CompletionResult]::new('-n', '-n', [CompletionResultType]::ParameterName, 'Namespace of the object, if its kind has namespaces')
            [CompletionResult]::new('--namespace', '--namespace', [CompletionResultType]::ParameterName, 'Namespace of the object, if its kind has namespaces')
            [CompletionResult]::new('--etcd-prefix', '--etcd-prefix', [CompletionResultType]::ParameterName, 'The --etcd-prefix of kube-apiserver')
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Search backwards from this revision [default: the latest]')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Search backwards from this revision [default: the latest]')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--source-user', '--source-user', [CompletionResultType]::ParameterName, 'User for the source, or '''' for none')
            [CompletionResult]::new('--source-password-file', '--source-password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --source-user')
            [CompletionResult]::new('--source-cacert', '--source-cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the source''s certificate')
            [CompletionResult]::new('--source-cert', '--source-cert', [CompletionResultType]::ParameterName, 'Client certificate file for the source')
            [CompletionResult]::new('--source-key', '--source-key', [CompletionResultType]::ParameterName, 'Private key file for --source-cert')
            [CompletionResult]::new('--source-tenant', '--source-tenant', [CompletionResultType]::ParameterName, 'Instance to read on a source that has tenants')
            [CompletionResult]::new('--source', '--source', [CompletionResultType]::ParameterName, 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Revision to read, or a time in an archive [default: the latest]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Read a snapshot file')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped etcd or kvtool')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Read this storage backend directly')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance to read in the store [default: `default`, or the only one]')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Read an archive of `kvtool backup`')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Find and check the object, and write nothing')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Write the object even if Kubernetes may not keep it')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Write to the server''s own keyspace')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;history' {
            [CompletionResult]::new('-n', '-n', [CompletionResultType]::ParameterName, 'Namespace of the object, if its kind has namespaces')
            [CompletionResult]::new('--namespace', '--namespace', [CompletionResultType]::ParameterName, 'Namespace of the object, if its kind has namespaces')
            [CompletionResult]::new('--etcd-prefix', '--etcd-prefix', [CompletionResultType]::ParameterName, 'The --etcd-prefix of kube-apiserver')
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Revision at which the list ends [default: the latest]')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Revision at which the list ends [default: the latest]')
            [CompletionResult]::new('--limit', '--limit', [CompletionResultType]::ParameterName, 'Number of versions to show, counted from the newest')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--source', '--source', [CompletionResultType]::ParameterName, 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Revision to read, or a time in an archive [default: the latest]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Read a snapshot file')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped etcd or kvtool')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Read this storage backend directly')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance to read in the store [default: `default`, or the only one]')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Read an archive of `kvtool backup`')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Read the server''s own keyspace, and not its sharded service or its tenants')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;revert' {
            [CompletionResult]::new('-n', '-n', [CompletionResultType]::ParameterName, 'Namespace of the object, if its kind has namespaces')
            [CompletionResult]::new('--namespace', '--namespace', [CompletionResultType]::ParameterName, 'Namespace of the object, if its kind has namespaces')
            [CompletionResult]::new('--etcd-prefix', '--etcd-prefix', [CompletionResultType]::ParameterName, 'The --etcd-prefix of kube-apiserver')
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Revision that has the earlier version [default: the latest of another source]')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Revision that has the earlier version [default: the latest of another source]')
            [CompletionResult]::new('--if-revision', '--if-revision', [CompletionResultType]::ParameterName, 'Discard all changes up to this revision, and fail if there is a later one')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--source-user', '--source-user', [CompletionResultType]::ParameterName, 'User for the source, or '''' for none')
            [CompletionResult]::new('--source-password-file', '--source-password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --source-user')
            [CompletionResult]::new('--source-cacert', '--source-cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the source''s certificate')
            [CompletionResult]::new('--source-cert', '--source-cert', [CompletionResultType]::ParameterName, 'Client certificate file for the source')
            [CompletionResult]::new('--source-key', '--source-key', [CompletionResultType]::ParameterName, 'Private key file for --source-cert')
            [CompletionResult]::new('--source-tenant', '--source-tenant', [CompletionResultType]::ParameterName, 'Instance to read on a source that has tenants')
            [CompletionResult]::new('--source', '--source', [CompletionResultType]::ParameterName, 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Revision to read, or a time in an archive [default: the latest]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Read a snapshot file')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped etcd or kvtool')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Read this storage backend directly')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance to read in the store [default: `default`, or the only one]')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Read an archive of `kvtool backup`')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show what would change, and write nothing')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Write the version even if Kubernetes may not keep it, or if its lease is gone')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Write to the server''s own keyspace')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;diff' {
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Compare only keys with this prefix [default: all keys]')
            [CompletionResult]::new('--namespace', '--namespace', [CompletionResultType]::ParameterName, 'Read only this Kubernetes namespace and the objects in it')
            [CompletionResult]::new('--etcd-prefix', '--etcd-prefix', [CompletionResultType]::ParameterName, 'Read only the cluster whose kube-apiserver has this --etcd-prefix [default: any prefix]')
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Revision of a side without @REVISION [default: its latest]')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Revision of a side without @REVISION [default: its latest]')
            [CompletionResult]::new('--input-format', '--input-format', [CompletionResultType]::ParameterName, 'What a file of keys contains [default: detected]')
            [CompletionResult]::new('--encryption-config', '--encryption-config', [CompletionResultType]::ParameterName, 'Read encrypted Kubernetes objects with the keys in this file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--source-user', '--source-user', [CompletionResultType]::ParameterName, 'User for the source, or '''' for none')
            [CompletionResult]::new('--source-password-file', '--source-password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --source-user')
            [CompletionResult]::new('--source-cacert', '--source-cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the source''s certificate')
            [CompletionResult]::new('--source-cert', '--source-cert', [CompletionResultType]::ParameterName, 'Client certificate file for the source')
            [CompletionResult]::new('--source-key', '--source-key', [CompletionResultType]::ParameterName, 'Private key file for --source-cert')
            [CompletionResult]::new('--source-tenant', '--source-tenant', [CompletionResultType]::ParameterName, 'Instance to read on a source that has tenants')
            [CompletionResult]::new('--source', '--source', [CompletionResultType]::ParameterName, 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Revision to read, or a time in an archive [default: the latest]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Read a snapshot file')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped etcd or kvtool')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Read this storage backend directly')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance to read in the store [default: `default`, or the only one]')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Read an archive of `kvtool backup`')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--keys-only', '--keys-only', [CompletionResultType]::ParameterName, 'List the keys that differ, without their values')
            [CompletionResult]::new('--ignore-leases', '--ignore-leases', [CompletionResultType]::ParameterName, 'Do not compare leases')
            [CompletionResult]::new('--ignore-lease-ids', '--ignore-lease-ids', [CompletionResultType]::ParameterName, 'Compare only whether a key has a lease, as a golden file needs')
            [CompletionResult]::new('--skip-hash-check', '--skip-hash-check', [CompletionResultType]::ParameterName, 'Read a snapshot even if it does not match its hash')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Compare only a server''s own keyspace, and not its sharded service or its tenants')
            [CompletionResult]::new('--show-secrets', '--show-secrets', [CompletionResultType]::ParameterName, 'Show the values of Kubernetes Secrets')
            [CompletionResult]::new('--show-managed-fields', '--show-managed-fields', [CompletionResultType]::ParameterName, 'Show the managedFields of Kubernetes objects')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;check' {
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Revision at which to compare members, and keys with history')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Revision at which to compare members, and keys with history')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--source', '--source', [CompletionResultType]::ParameterName, 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Revision to read, or a time in an archive [default: the latest]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Read a snapshot file')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped etcd or kvtool')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Read this storage backend directly')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance to read in the store [default: `default`, or the only one]')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Read an archive of `kvtool backup`')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--skip-hash-check', '--skip-hash-check', [CompletionResultType]::ParameterName, 'Accept a snapshot that lacks its hash')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;compact' {
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Compact to this revision')
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Compact to this revision')
            [CompletionResult]::new('--keep-last', '--keep-last', [CompletionResultType]::ParameterName, 'Keep this many of the latest revisions')
            [CompletionResult]::new('--older-than', '--older-than', [CompletionResultType]::ParameterName, 'Keep revisions newer than this duration')
            [CompletionResult]::new('--bump-revision', '--bump-revision', [CompletionResultType]::ParameterName, 'Raise the revision by at least this number')
            [CompletionResult]::new('--state', '--state', [CompletionResultType]::ParameterName, 'Keep the sample of a full keyspace next to this file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--min-gain', '--min-gain', [CompletionResultType]::ParameterName, 'Skip members that would shrink by less than this or 1 MiB')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--physical', '--physical', [CompletionResultType]::ParameterName, 'Accepted as in etcdctl, and in effect by default')
            [CompletionResult]::new('--no-wait', '--no-wait', [CompletionResultType]::ParameterName, 'Do not wait for the old versions to be deleted')
            [CompletionResult]::new('--defrag', '--defrag', [CompletionResultType]::ParameterName, 'Afterwards, do what `kvtool defrag` does')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Estimate the space freed, without compacting')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Skip unhealthy members, even if the cluster then pauses')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;defrag' {
            [CompletionResult]::new('--min-gain', '--min-gain', [CompletionResultType]::ParameterName, 'Skip members that would shrink by less than this or 1 MiB')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the plan, and change nothing')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Skip unhealthy members, even if the cluster then pauses')
            [CompletionResult]::new('--cluster', '--cluster', [CompletionResultType]::ParameterName, 'Accepted as in etcdctl, and always in effect')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;alarm' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the active alarms')
            [CompletionResult]::new('disarm', 'disarm', [CompletionResultType]::ParameterValue, 'Clear all alarms, and list those that were cleared')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;alarm;list' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;alarm;disarm' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Also clear the fence that `kvtool promote` has raised')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;alarm;help' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the active alarms')
            [CompletionResult]::new('disarm', 'disarm', [CompletionResultType]::ParameterValue, 'Clear all alarms, and list those that were cleared')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;alarm;help;list' {
            break
        }
        'kvtool;alarm;help;disarm' {
            break
        }
        'kvtool;alarm;help;help' {
            break
        }
        'kvtool;inspect-keyspace' {
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Inspect only keys with this prefix [default: all keys]')
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Revision to read [default: the current revision]')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Revision to read [default: the current revision]')
            [CompletionResult]::new('--etcd-prefix', '--etcd-prefix', [CompletionResultType]::ParameterName, 'The --etcd-prefix of kube-apiserver')
            [CompletionResult]::new('--depth', '--depth', [CompletionResultType]::ParameterName, 'Number of path segments after the prefix to group by')
            [CompletionResult]::new('--separator', '--separator', [CompletionResultType]::ParameterName, 'Path segment separator')
            [CompletionResult]::new('--top', '--top', [CompletionResultType]::ParameterName, 'Number of largest keys to show')
            [CompletionResult]::new('--groups', '--groups', [CompletionResultType]::ParameterName, 'Maximum number of groups; the rest share one row')
            [CompletionResult]::new('--sort', '--sort', [CompletionResultType]::ParameterName, 'Sort order of the groups')
            [CompletionResult]::new('--growth', '--growth', [CompletionResultType]::ParameterName, 'Watch for this long and report write rates')
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also write a page with a zoomable treemap to this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--source', '--source', [CompletionResultType]::ParameterName, 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Revision to read, or a time in an archive [default: the latest]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Read a snapshot file')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped etcd or kvtool')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Read this storage backend directly')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance to read in the store [default: `default`, or the only one]')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Read an archive of `kvtool backup`')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--kubernetes', '--kubernetes', [CompletionResultType]::ParameterName, 'Group by Kubernetes resource and namespace')
            [CompletionResult]::new('--versions', '--versions', [CompletionResultType]::ParameterName, 'Also count and size retained versions and deletions')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--raw', '--raw', [CompletionResultType]::ParameterName, 'Show the size of each subspace of the store')
            [CompletionResult]::new('--all-instances', '--all-instances', [CompletionResultType]::ParameterName, 'Show all instances (the default)')
            [CompletionResult]::new('--count', '--count', [CompletionResultType]::ParameterName, 'Count exactly instead of using FoundationDB''s estimates')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;lease' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the leases, with their times and their keys')
            [CompletionResult]::new('grant', 'grant', [CompletionResultType]::ParameterValue, 'Create a lease')
            [CompletionResult]::new('revoke', 'revoke', [CompletionResultType]::ParameterValue, 'End a lease, and delete its keys')
            [CompletionResult]::new('timetolive', 'timetolive', [CompletionResultType]::ParameterValue, 'Show the TTL and the remaining time of a lease')
            [CompletionResult]::new('keep-alive', 'keep-alive', [CompletionResultType]::ParameterValue, 'Renew a lease until this command is stopped')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;lease;list' {
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'List only the leases that have a key with this prefix')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--source', '--source', [CompletionResultType]::ParameterName, 'Read a snapshot, dump, data directory, archive, server or fdb:INSTANCE')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Revision to read, or a time in an archive [default: the latest]')
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Read a snapshot file')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped etcd or kvtool')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Read this storage backend directly')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance to read in the store [default: `default`, or the only one]')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Read an archive of `kvtool backup`')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, or as an operator of tenants, cover only the server''s own keyspace')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;lease;grant' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;lease;revoke' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;lease;timetolive' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--keys', '--keys', [CompletionResultType]::ParameterName, 'Also show the keys of the lease')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;lease;keep-alive' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--once', '--once', [CompletionResultType]::ParameterName, 'Renew the lease only once, and fail if it does not exist')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;lease;help' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the leases, with their times and their keys')
            [CompletionResult]::new('grant', 'grant', [CompletionResultType]::ParameterValue, 'Create a lease')
            [CompletionResult]::new('revoke', 'revoke', [CompletionResultType]::ParameterValue, 'End a lease, and delete its keys')
            [CompletionResult]::new('timetolive', 'timetolive', [CompletionResultType]::ParameterValue, 'Show the TTL and the remaining time of a lease')
            [CompletionResult]::new('keep-alive', 'keep-alive', [CompletionResultType]::ParameterValue, 'Renew a lease until this command is stopped')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;lease;help;list' {
            break
        }
        'kvtool;lease;help;grant' {
            break
        }
        'kvtool;lease;help;revoke' {
            break
        }
        'kvtool;lease;help;timetolive' {
            break
        }
        'kvtool;lease;help;keep-alive' {
            break
        }
        'kvtool;lease;help;help' {
            break
        }
        'kvtool;user' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('ensure', 'ensure', [CompletionResultType]::ParameterValue, 'Give an application a user that may use one prefix')
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a user')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete a user')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Show the roles of a user')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the users')
            [CompletionResult]::new('passwd', 'passwd', [CompletionResultType]::ParameterValue, 'Change the password of a user')
            [CompletionResult]::new('grant-role', 'grant-role', [CompletionResultType]::ParameterValue, 'Give a role to a user')
            [CompletionResult]::new('revoke-role', 'revoke-role', [CompletionResultType]::ParameterValue, 'Take a role from a user')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;user;ensure' {
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'The user may use the keys that begin with this')
            [CompletionResult]::new('--new-user-password-file', '--new-user-password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password [default: a prompt, or standard input]')
            [CompletionResult]::new('--new-user-password', '--new-user-password', [CompletionResultType]::ParameterName, 'The password, which other users of this machine can then see')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--read-only', '--read-only', [CompletionResultType]::ParameterName, 'Do not let the user write')
            [CompletionResult]::new('--interactive', '--interactive', [CompletionResultType]::ParameterName, 'Accepted as in etcdctl: there is a prompt whenever standard input is a terminal')
            [CompletionResult]::new('--no-password', '--no-password', [CompletionResultType]::ParameterName, 'Give a new user no password, so that only a client certificate can name it')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, mean its own keyspace and not the sharded service')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;user;add' {
            [CompletionResult]::new('--new-user-password-file', '--new-user-password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password [default: a prompt, or standard input]')
            [CompletionResult]::new('--new-user-password', '--new-user-password', [CompletionResultType]::ParameterName, 'The password, which other users of this machine can then see')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--interactive', '--interactive', [CompletionResultType]::ParameterName, 'Accepted as in etcdctl: there is a prompt whenever standard input is a terminal')
            [CompletionResult]::new('--no-password', '--no-password', [CompletionResultType]::ParameterName, 'Give a new user no password, so that only a client certificate can name it')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;user;delete' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;user;get' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--detail', '--detail', [CompletionResultType]::ParameterName, 'Show the permissions of each role')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;user;list' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;user;passwd' {
            [CompletionResult]::new('--new-user-password-file', '--new-user-password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password [default: a prompt, or standard input]')
            [CompletionResult]::new('--new-user-password', '--new-user-password', [CompletionResultType]::ParameterName, 'The password, which other users of this machine can then see')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--interactive', '--interactive', [CompletionResultType]::ParameterName, 'Accepted as in etcdctl: there is a prompt whenever standard input is a terminal')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;user;grant-role' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;user;revoke-role' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;user;help' {
            [CompletionResult]::new('ensure', 'ensure', [CompletionResultType]::ParameterValue, 'Give an application a user that may use one prefix')
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a user')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete a user')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Show the roles of a user')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the users')
            [CompletionResult]::new('passwd', 'passwd', [CompletionResultType]::ParameterValue, 'Change the password of a user')
            [CompletionResult]::new('grant-role', 'grant-role', [CompletionResultType]::ParameterValue, 'Give a role to a user')
            [CompletionResult]::new('revoke-role', 'revoke-role', [CompletionResultType]::ParameterValue, 'Take a role from a user')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;user;help;ensure' {
            break
        }
        'kvtool;user;help;add' {
            break
        }
        'kvtool;user;help;delete' {
            break
        }
        'kvtool;user;help;get' {
            break
        }
        'kvtool;user;help;list' {
            break
        }
        'kvtool;user;help;passwd' {
            break
        }
        'kvtool;user;help;grant-role' {
            break
        }
        'kvtool;user;help;revoke-role' {
            break
        }
        'kvtool;user;help;help' {
            break
        }
        'kvtool;role' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a role, which has no permissions yet')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete a role, and take it from its users')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Show the permissions of a role')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the roles')
            [CompletionResult]::new('grant-permission', 'grant-permission', [CompletionResultType]::ParameterValue, 'Let a role read or write a key, a prefix or a range')
            [CompletionResult]::new('revoke-permission', 'revoke-permission', [CompletionResultType]::ParameterValue, 'Take a permission from a role')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;role;add' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;role;delete' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;role;get' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;role;list' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;role;grant-permission' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Select all keys that begin with KEY')
            [CompletionResult]::new('--from-key', '--from-key', [CompletionResultType]::ParameterName, 'Select KEY and all keys after it')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, mean its own keyspace and not the sharded service')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;role;revoke-permission' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Select all keys that begin with KEY')
            [CompletionResult]::new('--from-key', '--from-key', [CompletionResultType]::ParameterName, 'Select KEY and all keys after it')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;role;help' {
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a role, which has no permissions yet')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete a role, and take it from its users')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Show the permissions of a role')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the roles')
            [CompletionResult]::new('grant-permission', 'grant-permission', [CompletionResultType]::ParameterValue, 'Let a role read or write a key, a prefix or a range')
            [CompletionResult]::new('revoke-permission', 'revoke-permission', [CompletionResultType]::ParameterValue, 'Take a permission from a role')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;role;help;add' {
            break
        }
        'kvtool;role;help;delete' {
            break
        }
        'kvtool;role;help;get' {
            break
        }
        'kvtool;role;help;list' {
            break
        }
        'kvtool;role;help;grant-permission' {
            break
        }
        'kvtool;role;help;revoke-permission' {
            break
        }
        'kvtool;role;help;help' {
            break
        }
        'kvtool;auth' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('enable', 'enable', [CompletionResultType]::ParameterValue, 'Require a user for every request')
            [CompletionResult]::new('disable', 'disable', [CompletionResultType]::ParameterValue, 'Let every client do everything; the users and roles are kept')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show whether authentication is enabled')
            [CompletionResult]::new('permissions', 'permissions', [CompletionResultType]::ParameterValue, 'Show who may read and write what')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;auth;enable' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Do not check that you can still log in')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, mean its own keyspace and not the sharded service')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;auth;disable' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, mean its own keyspace and not the sharded service')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;auth;status' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, mean its own keyspace and not the sharded service')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;auth;permissions' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, mean its own keyspace and not the sharded service')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;auth;help' {
            [CompletionResult]::new('enable', 'enable', [CompletionResultType]::ParameterValue, 'Require a user for every request')
            [CompletionResult]::new('disable', 'disable', [CompletionResultType]::ParameterValue, 'Let every client do everything; the users and roles are kept')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show whether authentication is enabled')
            [CompletionResult]::new('permissions', 'permissions', [CompletionResultType]::ParameterValue, 'Show who may read and write what')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;auth;help;enable' {
            break
        }
        'kvtool;auth;help;disable' {
            break
        }
        'kvtool;auth;help;status' {
            break
        }
        'kvtool;auth;help;permissions' {
            break
        }
        'kvtool;auth;help;help' {
            break
        }
        'kvtool;instance' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List all instances')
            [CompletionResult]::new('create', 'create', [CompletionResultType]::ParameterValue, 'Create an instance before its first client connects')
            [CompletionResult]::new('quota', 'quota', [CompletionResultType]::ParameterValue, 'Show or change the limits of an instance')
            [CompletionResult]::new('suspend', 'suspend', [CompletionResultType]::ParameterValue, 'Refuse a tenant''s clients, but keep its data')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Admit the clients of a suspended tenant again')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Restore a tenant while the cluster is running')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete an instance and all its data')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;instance;list' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--control-url', '--control-url', [CompletionResultType]::ParameterName, 'Control URL: unix://PATH or http://127.0.0.1:PORT')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;instance;create' {
            [CompletionResult]::new('--size', '--size', [CompletionResultType]::ParameterName, 'Size limit, such as 2GiB')
            [CompletionResult]::new('--requests', '--requests', [CompletionResultType]::ParameterName, 'Requests per second, per server')
            [CompletionResult]::new('--write-bytes', '--write-bytes', [CompletionResultType]::ParameterName, 'Bytes written per second, per server, such as 4MiB')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Write to this store directly, without a server')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--control-url', '--control-url', [CompletionResultType]::ParameterName, 'Control URL: unix://PATH or http://127.0.0.1:PORT')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--if-not-exists', '--if-not-exists', [CompletionResultType]::ParameterName, 'Succeed and change nothing if the instance exists')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;instance;quota' {
            [CompletionResult]::new('--size', '--size', [CompletionResultType]::ParameterName, 'Size limit, such as 2GiB')
            [CompletionResult]::new('--requests', '--requests', [CompletionResultType]::ParameterName, 'Requests per second, per server')
            [CompletionResult]::new('--write-bytes', '--write-bytes', [CompletionResultType]::ParameterName, 'Bytes written per second, per server, such as 4MiB')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--control-url', '--control-url', [CompletionResultType]::ParameterName, 'Control URL: unix://PATH or http://127.0.0.1:PORT')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;instance;suspend' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--control-url', '--control-url', [CompletionResultType]::ParameterName, 'Control URL: unix://PATH or http://127.0.0.1:PORT')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;instance;resume' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--control-url', '--control-url', [CompletionResultType]::ParameterName, 'Control URL: unix://PATH or http://127.0.0.1:PORT')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;instance;restore' {
            [CompletionResult]::new('--snapshot', '--snapshot', [CompletionResultType]::ParameterName, 'Snapshot file, or a directory with the snapshots of all tenants')
            [CompletionResult]::new('--backup', '--backup', [CompletionResultType]::ParameterName, 'Archive of `kvtool backup run`')
            [CompletionResult]::new('--at', '--at', [CompletionResultType]::ParameterName, 'Time or revision in the archive [default: latest]')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--bump-revision', '--bump-revision', [CompletionResultType]::ParameterName, 'Raise the revision by at least this number, or keep it with 0')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--control-url', '--control-url', [CompletionResultType]::ParameterName, 'Control URL: unix://PATH or http://127.0.0.1:PORT')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--skip-hash-check', '--skip-hash-check', [CompletionResultType]::ParameterName, 'Accept a snapshot file that has no integrity hash')
            [CompletionResult]::new('--replace', '--replace', [CompletionResultType]::ParameterName, 'Discard the data of an instance that has been written to')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Restore all tenants of the source')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;instance;delete' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--control-url', '--control-url', [CompletionResultType]::ParameterName, 'Control URL: unix://PATH or http://127.0.0.1:PORT')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;instance;help' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List all instances')
            [CompletionResult]::new('create', 'create', [CompletionResultType]::ParameterValue, 'Create an instance before its first client connects')
            [CompletionResult]::new('quota', 'quota', [CompletionResultType]::ParameterValue, 'Show or change the limits of an instance')
            [CompletionResult]::new('suspend', 'suspend', [CompletionResultType]::ParameterValue, 'Refuse a tenant''s clients, but keep its data')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Admit the clients of a suspended tenant again')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Restore a tenant while the cluster is running')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete an instance and all its data')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;instance;help;list' {
            break
        }
        'kvtool;instance;help;create' {
            break
        }
        'kvtool;instance;help;quota' {
            break
        }
        'kvtool;instance;help;suspend' {
            break
        }
        'kvtool;instance;help;resume' {
            break
        }
        'kvtool;instance;help;restore' {
            break
        }
        'kvtool;instance;help;delete' {
            break
        }
        'kvtool;instance;help;help' {
            break
        }
        'kvtool;member' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the members')
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a member; start its server afterwards')
            [CompletionResult]::new('remove', 'remove', [CompletionResultType]::ParameterValue, 'Remove a member permanently; its server exits')
            [CompletionResult]::new('update', 'update', [CompletionResultType]::ParameterValue, 'Change the peer URLs of a member')
            [CompletionResult]::new('promote', 'promote', [CompletionResultType]::ParameterValue, 'Promote a caught-up learner to a voting member')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;member;list' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;member;add' {
            [CompletionResult]::new('--peer-urls', '--peer-urls', [CompletionResultType]::ParameterName, 'Peer URLs of the new member')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--learner', '--learner', [CompletionResultType]::ParameterName, 'Add it as a learner, which cannot vote until promoted')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;member;remove' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;member;update' {
            [CompletionResult]::new('--peer-urls', '--peer-urls', [CompletionResultType]::ParameterName, 'New peer URLs, which replace the old ones')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;member;promote' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;member;help' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the members')
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a member; start its server afterwards')
            [CompletionResult]::new('remove', 'remove', [CompletionResultType]::ParameterValue, 'Remove a member permanently; its server exits')
            [CompletionResult]::new('update', 'update', [CompletionResultType]::ParameterValue, 'Change the peer URLs of a member')
            [CompletionResult]::new('promote', 'promote', [CompletionResultType]::ParameterValue, 'Promote a caught-up learner to a voting member')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;member;help;list' {
            break
        }
        'kvtool;member;help;add' {
            break
        }
        'kvtool;member;help;remove' {
            break
        }
        'kvtool;member;help;update' {
            break
        }
        'kvtool;member;help;promote' {
            break
        }
        'kvtool;member;help;help' {
            break
        }
        'kvtool;move-leader' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;force-new-cluster' {
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Data directory of the surviving member')
            [CompletionResult]::new('--keep', '--keep', [CompletionResultType]::ParameterName, 'Which history to continue with [default: newest]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show the result without changing anything')
            [CompletionResult]::new('--online', '--online', [CompletionResultType]::ParameterName, 'Let the running server do it, which needs --cluster-size')
            [CompletionResult]::new('--even-if-alive', '--even-if-alive', [CompletionResultType]::ParameterName, 'Go on although the missing members seem to be alive')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;enable-compression' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Check the versions of the servers, but change nothing')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;snapshot' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('save', 'save', [CompletionResultType]::ParameterValue, 'Save a snapshot of a server or of its data directory')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show the hash, revision and size of a snapshot')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Restore a snapshot to a new keyspace')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;snapshot;save' {
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Read the data directory of a stopped kvtool')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Read only this instance in --data-dir')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--as-is', '--as-is', [CompletionResultType]::ParameterName, 'Save what this server has, even if it may lack the latest writes')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;snapshot;status' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;snapshot;restore' {
            [CompletionResult]::new('--bump-revision', '--bump-revision', [CompletionResultType]::ParameterName, 'Raise the revision by at least this number, or keep it with 0')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Storage backend of the target [default: raft]')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Data directory of the target [default: ./kvtool.data]')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance (keyspace) to create in the target')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Name of the member to restore [default: default]')
            [CompletionResult]::new('--initial-cluster', '--initial-cluster', [CompletionResultType]::ParameterName, 'Members of the new cluster, as NAME=URL,...')
            [CompletionResult]::new('--initial-advertise-peer-urls', '--initial-advertise-peer-urls', [CompletionResultType]::ParameterName, 'Peer URLs of this member [default: http://localhost:2380]')
            [CompletionResult]::new('--initial-cluster-token', '--initial-cluster-token', [CompletionResultType]::ParameterName, 'Unique token for the new cluster [default: etcd-cluster]')
            [CompletionResult]::new('--skip-hash-check', '--skip-hash-check', [CompletionResultType]::ParameterName, 'Accept a file that has no integrity hash')
            [CompletionResult]::new('--mark-compacted', '--mark-compacted', [CompletionResultType]::ParameterName, 'Mark all earlier revisions as compacted, even with --bump-revision 0')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;snapshot;help' {
            [CompletionResult]::new('save', 'save', [CompletionResultType]::ParameterValue, 'Save a snapshot of a server or of its data directory')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show the hash, revision and size of a snapshot')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Restore a snapshot to a new keyspace')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;snapshot;help;save' {
            break
        }
        'kvtool;snapshot;help;status' {
            break
        }
        'kvtool;snapshot;help;restore' {
            break
        }
        'kvtool;snapshot;help;help' {
            break
        }
        'kvtool;backup' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Keep an archive up to date with a running server')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Write the state at a time or revision as a snapshot file')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'Show the restorable periods of an archive, and the gaps between them')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Read a whole archive and verify it')
            [CompletionResult]::new('prune', 'prune', [CompletionResultType]::ParameterValue, 'Delete what no restore of a recent time needs, and merge segments')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;backup;run' {
            [CompletionResult]::new('--recipient', '--recipient', [CompletionResultType]::ParameterName, 'Encrypt to this age public key (repeatable)')
            [CompletionResult]::new('--recipients-file', '--recipients-file', [CompletionResultType]::ParameterName, 'Encrypt to the age public keys in this file, one per line')
            [CompletionResult]::new('--interval', '--interval', [CompletionResultType]::ParameterName, 'Time between two segments of changes')
            [CompletionResult]::new('--base-interval', '--base-interval', [CompletionResultType]::ParameterName, 'Longest time between two bases')
            [CompletionResult]::new('--keep', '--keep', [CompletionResultType]::ParameterName, 'Keep this much time, and prune and merge as `backup prune` does [default: delete nothing]')
            [CompletionResult]::new('--retention', '--retention', [CompletionResultType]::ParameterName, 'Keep this much time, and prune and merge as `backup prune` does [default: delete nothing]')
            [CompletionResult]::new('--new-cluster-id', '--new-cluster-id', [CompletionResultType]::ParameterName, 'Let the cluster with this hexadecimal ID continue the archive of another one')
            [CompletionResult]::new('--take-over', '--take-over', [CompletionResultType]::ParameterName, 'Let the generation with this hexadecimal ID continue the archive of another one')
            [CompletionResult]::new('--listen-metrics', '--listen-metrics', [CompletionResultType]::ParameterName, 'Serve /metrics over HTTP at this address')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;backup;restore' {
            [CompletionResult]::new('--to-time', '--to-time', [CompletionResultType]::ParameterName, 'Restore the state at this time')
            [CompletionResult]::new('--to-revision', '--to-revision', [CompletionResultType]::ParameterName, 'Restore the state at this revision')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Use only this timeline of the archive')
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use the archive of this instance')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'List the base and the segments that the restore needs, and write nothing')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;backup;list' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use the archive of this instance')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;backup;verify' {
            [CompletionResult]::new('--identity', '--identity', [CompletionResultType]::ParameterName, 'Decrypt the archive with the age secret keys in this file (repeatable)')
            [CompletionResult]::new('--timeline', '--timeline', [CompletionResultType]::ParameterName, 'Accept that the source''s revision went back, because this timeline has the right data')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use the archive of this instance')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;backup;prune' {
            [CompletionResult]::new('--keep', '--keep', [CompletionResultType]::ParameterName, 'How far back restores must still reach')
            [CompletionResult]::new('--retention', '--retention', [CompletionResultType]::ParameterName, 'How far back restores must still reach')
            [CompletionResult]::new('--expire-timeline', '--expire-timeline', [CompletionResultType]::ParameterName, 'Let this timeline expire although the revision went back')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use the archive of this instance')
            [CompletionResult]::new('--instance-credentials', '--instance-credentials', [CompletionResultType]::ParameterName, 'Allow asking the cloud''s metadata service for credentials')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show what would be deleted and merged')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;backup;help' {
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Keep an archive up to date with a running server')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Write the state at a time or revision as a snapshot file')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'Show the restorable periods of an archive, and the gaps between them')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Read a whole archive and verify it')
            [CompletionResult]::new('prune', 'prune', [CompletionResultType]::ParameterValue, 'Delete what no restore of a recent time needs, and merge segments')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;backup;help;run' {
            break
        }
        'kvtool;backup;help;restore' {
            break
        }
        'kvtool;backup;help;list' {
            break
        }
        'kvtool;backup;help;verify' {
            break
        }
        'kvtool;backup;help;prune' {
            break
        }
        'kvtool;backup;help;help' {
            break
        }
        'kvtool;migrate' {
            [CompletionResult]::new('--until-quiet', '--until-quiet', [CompletionResultType]::ParameterName, 'Cut over when the source has had no writes for this long')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--store', '--store', [CompletionResultType]::ParameterName, 'Storage backend of the target [default: raft]')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Data directory of the target [default: ./kvtool.data]')
            [CompletionResult]::new('--instance', '--instance', [CompletionResultType]::ParameterName, 'Instance (keyspace) to create in the target')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--follow', '--follow', [CompletionResultType]::ParameterName, 'Stay caught up until the cut-over, and show the lag')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Check both sides and show what would be copied')
            [CompletionResult]::new('--skip-hash-check', '--skip-hash-check', [CompletionResultType]::ParameterName, 'Do not compare both sides after copying')
            [CompletionResult]::new('--anew', '--anew', [CompletionResultType]::ParameterName, 'Start over if the needed history was compacted')
            [CompletionResult]::new('--allow-incomplete', '--allow-incomplete', [CompletionResultType]::ParameterName, 'Succeed although the source cannot give all its data')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'Cover only the server''s own keyspace')
            [CompletionResult]::new('--all-tenants', '--all-tenants', [CompletionResultType]::ParameterName, 'Cover all instances of a server that allows tenants, even if it has none yet')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Cover a sharded service, and fail for any other source')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;promote' {
            [CompletionResult]::new('--bump-revision', '--bump-revision', [CompletionResultType]::ParameterName, 'With --force, raise the revision by at least this number')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Run the checks, but do not switch')
            [CompletionResult]::new('--abort', '--abort', [CompletionResultType]::ParameterName, 'Undo an unfinished switch, and remove its fence')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Promote although the source is lost')
            [CompletionResult]::new('--end-quorum', '--end-quorum', [CompletionResultType]::ParameterName, 'After the switch, leave the source without a quorum')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation of --end-quorum')
            [CompletionResult]::new('--skip-hash-check', '--skip-hash-check', [CompletionResultType]::ParameterName, 'Do not compare both sides')
            [CompletionResult]::new('--allow-unfenced', '--allow-unfenced', [CompletionResultType]::ParameterName, 'Switch from a source that cannot be fenced, such as kine')
            [CompletionResult]::new('--allow-unhealthy', '--allow-unhealthy', [CompletionResultType]::ParameterName, 'Switch although a member of either side is unhealthy')
            [CompletionResult]::new('--allow-direct-clients', '--allow-direct-clients', [CompletionResultType]::ParameterName, 'Switch although clients renew leases on the source')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;resync' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show both sides, but replace nothing')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask for confirmation')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the partitions and groups')
            [CompletionResult]::new('join', 'join', [CompletionResultType]::ParameterValue, 'Add a group or update its URLs')
            [CompletionResult]::new('leave', 'leave', [CompletionResultType]::ParameterValue, 'Move all partitions off a group and remove it')
            [CompletionResult]::new('move', 'move', [CompletionResultType]::ParameterValue, 'Move a partition to another group')
            [CompletionResult]::new('split', 'split', [CompletionResultType]::ParameterValue, 'Split a partition in two')
            [CompletionResult]::new('merge', 'merge', [CompletionResultType]::ParameterValue, 'Merge a partition with the next one')
            [CompletionResult]::new('add-partition', 'add-partition', [CompletionResultType]::ParameterValue, 'Make a key range a partition of its own')
            [CompletionResult]::new('remove-partition', 'remove-partition', [CompletionResultType]::ParameterValue, 'Give a partition''s range and keys to an adjacent partition')
            [CompletionResult]::new('snapshot', 'snapshot', [CompletionResultType]::ParameterValue, 'Save one partition to a file')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Replace a key range with the keys of a snapshot')
            [CompletionResult]::new('rebuild', 'rebuild', [CompletionResultType]::ParameterValue, 'Rebuild a lost or outdated master from the groups')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Finish an interrupted change, and clean up after moves')
            [CompletionResult]::new('cancel', 'cancel', [CompletionResultType]::ParameterValue, 'Cancel the change in progress, or else the unfinished restores')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Print the value of a key, or nothing if it is missing')
            [CompletionResult]::new('put', 'put', [CompletionResultType]::ParameterValue, 'Set the value of a key')
            [CompletionResult]::new('append', 'append', [CompletionResultType]::ParameterValue, 'Append to the value of a key')
            [CompletionResult]::new('remove', 'remove', [CompletionResultType]::ParameterValue, 'Delete a key if it exists')
            [CompletionResult]::new('balance', 'balance', [CompletionResultType]::ParameterValue, 'Even out the sizes of the groups')
            [CompletionResult]::new('serve', 'serve', [CompletionResultType]::ParameterValue, 'Serve the sharded keys over gRPC and HTTP')
            [CompletionResult]::new('demo', 'demo', [CompletionResultType]::ParameterValue, 'Run a local service under moves and kills, and verify its data')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;shard;list' {
            [CompletionResult]::new('--number', '--number', [CompletionResultType]::ParameterName, 'Show the configuration with this number')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--exact', '--exact', [CompletionResultType]::ParameterName, 'Read all values instead of estimating sizes')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;join' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Replace a group whose keyspace is lost')
            [CompletionResult]::new('--rebalance', '--rebalance', [CompletionResultType]::ParameterName, 'Then spread the data evenly, as `balance` does')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;leave' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;move' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;split' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;merge' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;add-partition' {
            [CompletionResult]::new('--id', '--id', [CompletionResultType]::ParameterName, 'ID of the new partition [default: chosen automatically]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;remove-partition' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;snapshot' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;restore' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--all-groups', '--all-groups', [CompletionResultType]::ParameterName, 'Fail unless FILE is such a directory')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Accept a snapshot of another sharded service')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Do not ask before a directory takes the saved service itself back')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;rebuild' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Print the configuration that was found, and do not store it')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Go on without the groups that do not respond')
            [CompletionResult]::new('--without-auth', '--without-auth', [CompletionResultType]::ParameterName, 'Accept a master without authentication, although a group has it')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;resume' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;cancel' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;get' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;put' {
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;append' {
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;remove' {
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;balance' {
            [CompletionResult]::new('--interval', '--interval', [CompletionResultType]::ParameterName, 'With --follow, the pause between two checks [default: 5s]')
            [CompletionResult]::new('--max-move', '--max-move', [CompletionResultType]::ParameterName, 'With --follow, the size of one move [default: 64MiB]')
            [CompletionResult]::new('--max-rate', '--max-rate', [CompletionResultType]::ParameterName, 'With --follow, the mean number of bytes that move in a second [default: 32MiB]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Print the plan and the sizes before and after it, and change nothing')
            [CompletionResult]::new('--follow', '--follow', [CompletionResultType]::ParameterName, 'Keep balancing until SIGINT or SIGTERM')
            [CompletionResult]::new('--split', '--split', [CompletionResultType]::ParameterName, 'Split partitions as needed, which is the default')
            [CompletionResult]::new('--force', '--force', [CompletionResultType]::ParameterName, 'Allow splits of partitions from release 0.8.0 or earlier')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;serve' {
            [CompletionResult]::new('--listen-url', '--listen-url', [CompletionResultType]::ParameterName, 'URL to listen on')
            [CompletionResult]::new('--control-url', '--control-url', [CompletionResultType]::ParameterName, 'URL to listen on for the control plane')
            [CompletionResult]::new('--snapshot-dir', '--snapshot-dir', [CompletionResultType]::ParameterName, 'Directory for the control plane''s snapshot files')
            [CompletionResult]::new('--auth-file', '--auth-file', [CompletionResultType]::ParameterName, 'YAML file with the tokens and certificates of clients')
            [CompletionResult]::new('--allowed-hosts', '--allowed-hosts', [CompletionResultType]::ParameterName, 'Host names that REST requests may use, comma-separated, or *')
            [CompletionResult]::new('--pipeline', '--pipeline', [CompletionResultType]::ParameterName, 'YAML file with the stages that writes pass through')
            [CompletionResult]::new('--cert-file', '--cert-file', [CompletionResultType]::ParameterName, 'Server certificate (PEM), required for https')
            [CompletionResult]::new('--key-file', '--key-file', [CompletionResultType]::ParameterName, 'Private key for --cert-file (PEM)')
            [CompletionResult]::new('--trusted-ca-file', '--trusted-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying clients (PEM)')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;demo' {
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of moves, each with a kill')
            [CompletionResult]::new('--keys', '--keys', [CompletionResultType]::ParameterName, 'Number of keys to load')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;shard;help' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the partitions and groups')
            [CompletionResult]::new('join', 'join', [CompletionResultType]::ParameterValue, 'Add a group or update its URLs')
            [CompletionResult]::new('leave', 'leave', [CompletionResultType]::ParameterValue, 'Move all partitions off a group and remove it')
            [CompletionResult]::new('move', 'move', [CompletionResultType]::ParameterValue, 'Move a partition to another group')
            [CompletionResult]::new('split', 'split', [CompletionResultType]::ParameterValue, 'Split a partition in two')
            [CompletionResult]::new('merge', 'merge', [CompletionResultType]::ParameterValue, 'Merge a partition with the next one')
            [CompletionResult]::new('add-partition', 'add-partition', [CompletionResultType]::ParameterValue, 'Make a key range a partition of its own')
            [CompletionResult]::new('remove-partition', 'remove-partition', [CompletionResultType]::ParameterValue, 'Give a partition''s range and keys to an adjacent partition')
            [CompletionResult]::new('snapshot', 'snapshot', [CompletionResultType]::ParameterValue, 'Save one partition to a file')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Replace a key range with the keys of a snapshot')
            [CompletionResult]::new('rebuild', 'rebuild', [CompletionResultType]::ParameterValue, 'Rebuild a lost or outdated master from the groups')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Finish an interrupted change, and clean up after moves')
            [CompletionResult]::new('cancel', 'cancel', [CompletionResultType]::ParameterValue, 'Cancel the change in progress, or else the unfinished restores')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Print the value of a key, or nothing if it is missing')
            [CompletionResult]::new('put', 'put', [CompletionResultType]::ParameterValue, 'Set the value of a key')
            [CompletionResult]::new('append', 'append', [CompletionResultType]::ParameterValue, 'Append to the value of a key')
            [CompletionResult]::new('remove', 'remove', [CompletionResultType]::ParameterValue, 'Delete a key if it exists')
            [CompletionResult]::new('balance', 'balance', [CompletionResultType]::ParameterValue, 'Even out the sizes of the groups')
            [CompletionResult]::new('serve', 'serve', [CompletionResultType]::ParameterValue, 'Serve the sharded keys over gRPC and HTTP')
            [CompletionResult]::new('demo', 'demo', [CompletionResultType]::ParameterValue, 'Run a local service under moves and kills, and verify its data')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;shard;help;list' {
            break
        }
        'kvtool;shard;help;join' {
            break
        }
        'kvtool;shard;help;leave' {
            break
        }
        'kvtool;shard;help;move' {
            break
        }
        'kvtool;shard;help;split' {
            break
        }
        'kvtool;shard;help;merge' {
            break
        }
        'kvtool;shard;help;add-partition' {
            break
        }
        'kvtool;shard;help;remove-partition' {
            break
        }
        'kvtool;shard;help;snapshot' {
            break
        }
        'kvtool;shard;help;restore' {
            break
        }
        'kvtool;shard;help;rebuild' {
            break
        }
        'kvtool;shard;help;resume' {
            break
        }
        'kvtool;shard;help;cancel' {
            break
        }
        'kvtool;shard;help;get' {
            break
        }
        'kvtool;shard;help;put' {
            break
        }
        'kvtool;shard;help;append' {
            break
        }
        'kvtool;shard;help;remove' {
            break
        }
        'kvtool;shard;help;balance' {
            break
        }
        'kvtool;shard;help;serve' {
            break
        }
        'kvtool;shard;help;demo' {
            break
        }
        'kvtool;shard;help;help' {
            break
        }
        'kvtool;bench' {
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('put', 'put', [CompletionResultType]::ParameterValue, 'Measure puts')
            [CompletionResult]::new('txn-put', 'txn-put', [CompletionResultType]::ParameterValue, 'Measure compare-and-put transactions, as in Kubernetes')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Measure single-key reads')
            [CompletionResult]::new('range', 'range', [CompletionResultType]::ParameterValue, 'Measure listing the whole key space in one request')
            [CompletionResult]::new('page', 'page', [CompletionResultType]::ParameterValue, 'Measure paged reads of a large key space')
            [CompletionResult]::new('watch', 'watch', [CompletionResultType]::ParameterValue, 'Measure the delay from a put to its watch events')
            [CompletionResult]::new('catch-up', 'catch-up', [CompletionResultType]::ParameterValue, 'Measure watches that start at a past revision')
            [CompletionResult]::new('mixed', 'mixed', [CompletionResultType]::ParameterValue, 'Measure a mix of single-key reads and writes')
            [CompletionResult]::new('lease', 'lease', [CompletionResultType]::ParameterValue, 'Measure lease grant, keep-alive and revoke')
            [CompletionResult]::new('all', 'all', [CompletionResultType]::ParameterValue, 'Run the standard suite and check its performance goals')
            [CompletionResult]::new('kubernetes', 'kubernetes', [CompletionResultType]::ParameterValue, 'Simulate the API servers of a Kubernetes cluster')
            [CompletionResult]::new('memory', 'memory', [CompletionResultType]::ParameterValue, 'Measure memory per key, watcher, connection and lease')
            [CompletionResult]::new('noop-server', 'noop-server', [CompletionResultType]::ParameterValue, 'Run the no-op server (started by the benchmark itself)')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;bench;put' {
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also plot rates and latency percentiles in this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--clients', '--clients', [CompletionResultType]::ParameterName, 'Number of clients, each with one request in flight')
            [CompletionResult]::new('--conns', '--conns', [CompletionResultType]::ParameterName, 'Number of connections shared by the clients')
            [CompletionResult]::new('--threads', '--threads', [CompletionResultType]::ParameterName, 'Load generator threads [default: number of CPUs]')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Target requests per second across all clients')
            [CompletionResult]::new('--total', '--total', [CompletionResultType]::ParameterName, 'Stop after this many requests')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Stop after this duration')
            [CompletionResult]::new('--warmup', '--warmup', [CompletionResultType]::ParameterName, 'Time under load before measuring starts')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes, including the prefix')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--key-space', '--key-space', [CompletionResultType]::ParameterName, 'Number of distinct keys')
            [CompletionResult]::new('--seed', '--seed', [CompletionResultType]::ParameterName, 'Random seed for keys and values')
            [CompletionResult]::new('--target', '--target', [CompletionResultType]::ParameterName, 'Measure a built-in baseline instead of --endpoints')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server and print ratios')
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of runs per server')
            [CompletionResult]::new('--rest', '--rest', [CompletionResultType]::ParameterName, 'Idle time before each run [default: none]')
            [CompletionResult]::new('--fail-below', '--fail-below', [CompletionResultType]::ParameterName, 'Fail if a throughput ratio is below this value')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of requests fails')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--pods', '--pods', [CompletionResultType]::ParameterName, 'Use real Kubernetes pods as values, instead of random bytes')
            [CompletionResult]::new('--sequential', '--sequential', [CompletionResultType]::ParameterName, 'Use keys in order instead of at random')
            [CompletionResult]::new('--prefill', '--prefill', [CompletionResultType]::ParameterName, 'Write every key once before measuring')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that the benchmark wrote')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;txn-put' {
            [CompletionResult]::new('--create-percent', '--create-percent', [CompletionResultType]::ParameterName, 'Percentage of requests that create a new key')
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also plot rates and latency percentiles in this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--clients', '--clients', [CompletionResultType]::ParameterName, 'Number of clients, each with one request in flight')
            [CompletionResult]::new('--conns', '--conns', [CompletionResultType]::ParameterName, 'Number of connections shared by the clients')
            [CompletionResult]::new('--threads', '--threads', [CompletionResultType]::ParameterName, 'Load generator threads [default: number of CPUs]')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Target requests per second across all clients')
            [CompletionResult]::new('--total', '--total', [CompletionResultType]::ParameterName, 'Stop after this many requests')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Stop after this duration')
            [CompletionResult]::new('--warmup', '--warmup', [CompletionResultType]::ParameterName, 'Time under load before measuring starts')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes, including the prefix')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--key-space', '--key-space', [CompletionResultType]::ParameterName, 'Number of distinct keys')
            [CompletionResult]::new('--seed', '--seed', [CompletionResultType]::ParameterName, 'Random seed for keys and values')
            [CompletionResult]::new('--target', '--target', [CompletionResultType]::ParameterName, 'Measure a built-in baseline instead of --endpoints')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server and print ratios')
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of runs per server')
            [CompletionResult]::new('--rest', '--rest', [CompletionResultType]::ParameterName, 'Idle time before each run [default: none]')
            [CompletionResult]::new('--fail-below', '--fail-below', [CompletionResultType]::ParameterName, 'Fail if a throughput ratio is below this value')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of requests fails')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--pods', '--pods', [CompletionResultType]::ParameterName, 'Use real Kubernetes pods as values, instead of random bytes')
            [CompletionResult]::new('--sequential', '--sequential', [CompletionResultType]::ParameterName, 'Use keys in order instead of at random')
            [CompletionResult]::new('--prefill', '--prefill', [CompletionResultType]::ParameterName, 'Write every key once before measuring')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that the benchmark wrote')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;get' {
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also plot rates and latency percentiles in this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--clients', '--clients', [CompletionResultType]::ParameterName, 'Number of clients, each with one request in flight')
            [CompletionResult]::new('--conns', '--conns', [CompletionResultType]::ParameterName, 'Number of connections shared by the clients')
            [CompletionResult]::new('--threads', '--threads', [CompletionResultType]::ParameterName, 'Load generator threads [default: number of CPUs]')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Target requests per second across all clients')
            [CompletionResult]::new('--total', '--total', [CompletionResultType]::ParameterName, 'Stop after this many requests')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Stop after this duration')
            [CompletionResult]::new('--warmup', '--warmup', [CompletionResultType]::ParameterName, 'Time under load before measuring starts')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes, including the prefix')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--key-space', '--key-space', [CompletionResultType]::ParameterName, 'Number of distinct keys')
            [CompletionResult]::new('--seed', '--seed', [CompletionResultType]::ParameterName, 'Random seed for keys and values')
            [CompletionResult]::new('--target', '--target', [CompletionResultType]::ParameterName, 'Measure a built-in baseline instead of --endpoints')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server and print ratios')
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of runs per server')
            [CompletionResult]::new('--rest', '--rest', [CompletionResultType]::ParameterName, 'Idle time before each run [default: none]')
            [CompletionResult]::new('--fail-below', '--fail-below', [CompletionResultType]::ParameterName, 'Fail if a throughput ratio is below this value')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of requests fails')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--serializable', '--serializable', [CompletionResultType]::ParameterName, 'Use serializable instead of linearizable reads')
            [CompletionResult]::new('--pods', '--pods', [CompletionResultType]::ParameterName, 'Use real Kubernetes pods as values, instead of random bytes')
            [CompletionResult]::new('--sequential', '--sequential', [CompletionResultType]::ParameterName, 'Use keys in order instead of at random')
            [CompletionResult]::new('--prefill', '--prefill', [CompletionResultType]::ParameterName, 'Write every key once before measuring')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that the benchmark wrote')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;range' {
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also plot rates and latency percentiles in this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--clients', '--clients', [CompletionResultType]::ParameterName, 'Number of clients, each with one request in flight')
            [CompletionResult]::new('--conns', '--conns', [CompletionResultType]::ParameterName, 'Number of connections shared by the clients')
            [CompletionResult]::new('--threads', '--threads', [CompletionResultType]::ParameterName, 'Load generator threads [default: number of CPUs]')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Target requests per second across all clients')
            [CompletionResult]::new('--total', '--total', [CompletionResultType]::ParameterName, 'Stop after this many requests')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Stop after this duration')
            [CompletionResult]::new('--warmup', '--warmup', [CompletionResultType]::ParameterName, 'Time under load before measuring starts')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes, including the prefix')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--key-space', '--key-space', [CompletionResultType]::ParameterName, 'Number of distinct keys')
            [CompletionResult]::new('--seed', '--seed', [CompletionResultType]::ParameterName, 'Random seed for keys and values')
            [CompletionResult]::new('--target', '--target', [CompletionResultType]::ParameterName, 'Measure a built-in baseline instead of --endpoints')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server and print ratios')
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of runs per server')
            [CompletionResult]::new('--rest', '--rest', [CompletionResultType]::ParameterName, 'Idle time before each run [default: none]')
            [CompletionResult]::new('--fail-below', '--fail-below', [CompletionResultType]::ParameterName, 'Fail if a throughput ratio is below this value')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of requests fails')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--serializable', '--serializable', [CompletionResultType]::ParameterName, 'Use serializable instead of linearizable reads')
            [CompletionResult]::new('--keys-only', '--keys-only', [CompletionResultType]::ParameterName, 'Omit values')
            [CompletionResult]::new('--count-only', '--count-only', [CompletionResultType]::ParameterName, 'Request only the number of keys')
            [CompletionResult]::new('--stream', '--stream', [CompletionResultType]::ParameterName, 'Use RangeStream (etcd 3.7 and later)')
            [CompletionResult]::new('--pods', '--pods', [CompletionResultType]::ParameterName, 'Use real Kubernetes pods as values, instead of random bytes')
            [CompletionResult]::new('--sequential', '--sequential', [CompletionResultType]::ParameterName, 'Use keys in order instead of at random')
            [CompletionResult]::new('--prefill', '--prefill', [CompletionResultType]::ParameterName, 'Write every key once before measuring')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that the benchmark wrote')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;page' {
            [CompletionResult]::new('--limit', '--limit', [CompletionResultType]::ParameterName, 'Keys per page')
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also plot rates and latency percentiles in this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--clients', '--clients', [CompletionResultType]::ParameterName, 'Number of clients, each with one request in flight')
            [CompletionResult]::new('--conns', '--conns', [CompletionResultType]::ParameterName, 'Number of connections shared by the clients')
            [CompletionResult]::new('--threads', '--threads', [CompletionResultType]::ParameterName, 'Load generator threads [default: number of CPUs]')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Target requests per second across all clients')
            [CompletionResult]::new('--total', '--total', [CompletionResultType]::ParameterName, 'Stop after this many requests')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Stop after this duration')
            [CompletionResult]::new('--warmup', '--warmup', [CompletionResultType]::ParameterName, 'Time under load before measuring starts')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes, including the prefix')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--key-space', '--key-space', [CompletionResultType]::ParameterName, 'Number of distinct keys')
            [CompletionResult]::new('--seed', '--seed', [CompletionResultType]::ParameterName, 'Random seed for keys and values')
            [CompletionResult]::new('--target', '--target', [CompletionResultType]::ParameterName, 'Measure a built-in baseline instead of --endpoints')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server and print ratios')
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of runs per server')
            [CompletionResult]::new('--rest', '--rest', [CompletionResultType]::ParameterName, 'Idle time before each run [default: none]')
            [CompletionResult]::new('--fail-below', '--fail-below', [CompletionResultType]::ParameterName, 'Fail if a throughput ratio is below this value')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of requests fails')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--walk', '--walk', [CompletionResultType]::ParameterName, 'Page through all keys instead of rereading the first page')
            [CompletionResult]::new('--pods', '--pods', [CompletionResultType]::ParameterName, 'Use real Kubernetes pods as values, instead of random bytes')
            [CompletionResult]::new('--sequential', '--sequential', [CompletionResultType]::ParameterName, 'Use keys in order instead of at random')
            [CompletionResult]::new('--prefill', '--prefill', [CompletionResultType]::ParameterName, 'Write every key once before measuring')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that the benchmark wrote')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;watch' {
            [CompletionResult]::new('--watchers', '--watchers', [CompletionResultType]::ParameterName, 'Total number of watchers')
            [CompletionResult]::new('--streams', '--streams', [CompletionResultType]::ParameterName, 'Number of streams shared by the watchers')
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also plot rates and latency percentiles in this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--clients', '--clients', [CompletionResultType]::ParameterName, 'Number of clients, each with one request in flight')
            [CompletionResult]::new('--conns', '--conns', [CompletionResultType]::ParameterName, 'Number of connections shared by the clients')
            [CompletionResult]::new('--threads', '--threads', [CompletionResultType]::ParameterName, 'Load generator threads [default: number of CPUs]')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Target requests per second across all clients')
            [CompletionResult]::new('--total', '--total', [CompletionResultType]::ParameterName, 'Stop after this many requests')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Stop after this duration')
            [CompletionResult]::new('--warmup', '--warmup', [CompletionResultType]::ParameterName, 'Time under load before measuring starts')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes, including the prefix')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--key-space', '--key-space', [CompletionResultType]::ParameterName, 'Number of distinct keys')
            [CompletionResult]::new('--seed', '--seed', [CompletionResultType]::ParameterName, 'Random seed for keys and values')
            [CompletionResult]::new('--target', '--target', [CompletionResultType]::ParameterName, 'Measure a built-in baseline instead of --endpoints')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server and print ratios')
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of runs per server')
            [CompletionResult]::new('--rest', '--rest', [CompletionResultType]::ParameterName, 'Idle time before each run [default: none]')
            [CompletionResult]::new('--fail-below', '--fail-below', [CompletionResultType]::ParameterName, 'Fail if a throughput ratio is below this value')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of requests fails')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--distinct', '--distinct', [CompletionResultType]::ParameterName, 'Watch one key per watcher instead of the whole prefix')
            [CompletionResult]::new('--prev-kv', '--prev-kv', [CompletionResultType]::ParameterName, 'Request the previous value with each event')
            [CompletionResult]::new('--apart', '--apart', [CompletionResultType]::ParameterName, 'Write to the first endpoint and watch on the others')
            [CompletionResult]::new('--pods', '--pods', [CompletionResultType]::ParameterName, 'Use real Kubernetes pods as values, instead of random bytes')
            [CompletionResult]::new('--sequential', '--sequential', [CompletionResultType]::ParameterName, 'Use keys in order instead of at random')
            [CompletionResult]::new('--prefill', '--prefill', [CompletionResultType]::ParameterName, 'Write every key once before measuring')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that the benchmark wrote')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;catch-up' {
            [CompletionResult]::new('--revisions', '--revisions', [CompletionResultType]::ParameterName, 'Number of revisions to replay')
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also plot rates and latency percentiles in this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--clients', '--clients', [CompletionResultType]::ParameterName, 'Number of clients, each with one request in flight')
            [CompletionResult]::new('--conns', '--conns', [CompletionResultType]::ParameterName, 'Number of connections shared by the clients')
            [CompletionResult]::new('--threads', '--threads', [CompletionResultType]::ParameterName, 'Load generator threads [default: number of CPUs]')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Target requests per second across all clients')
            [CompletionResult]::new('--total', '--total', [CompletionResultType]::ParameterName, 'Stop after this many requests')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Stop after this duration')
            [CompletionResult]::new('--warmup', '--warmup', [CompletionResultType]::ParameterName, 'Time under load before measuring starts')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes, including the prefix')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--key-space', '--key-space', [CompletionResultType]::ParameterName, 'Number of distinct keys')
            [CompletionResult]::new('--seed', '--seed', [CompletionResultType]::ParameterName, 'Random seed for keys and values')
            [CompletionResult]::new('--target', '--target', [CompletionResultType]::ParameterName, 'Measure a built-in baseline instead of --endpoints')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server and print ratios')
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of runs per server')
            [CompletionResult]::new('--rest', '--rest', [CompletionResultType]::ParameterName, 'Idle time before each run [default: none]')
            [CompletionResult]::new('--fail-below', '--fail-below', [CompletionResultType]::ParameterName, 'Fail if a throughput ratio is below this value')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of requests fails')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--pods', '--pods', [CompletionResultType]::ParameterName, 'Use real Kubernetes pods as values, instead of random bytes')
            [CompletionResult]::new('--sequential', '--sequential', [CompletionResultType]::ParameterName, 'Use keys in order instead of at random')
            [CompletionResult]::new('--prefill', '--prefill', [CompletionResultType]::ParameterName, 'Write every key once before measuring')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that the benchmark wrote')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;mixed' {
            [CompletionResult]::new('--reads-per-write', '--reads-per-write', [CompletionResultType]::ParameterName, 'Average number of reads per write')
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also plot rates and latency percentiles in this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--clients', '--clients', [CompletionResultType]::ParameterName, 'Number of clients, each with one request in flight')
            [CompletionResult]::new('--conns', '--conns', [CompletionResultType]::ParameterName, 'Number of connections shared by the clients')
            [CompletionResult]::new('--threads', '--threads', [CompletionResultType]::ParameterName, 'Load generator threads [default: number of CPUs]')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Target requests per second across all clients')
            [CompletionResult]::new('--total', '--total', [CompletionResultType]::ParameterName, 'Stop after this many requests')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Stop after this duration')
            [CompletionResult]::new('--warmup', '--warmup', [CompletionResultType]::ParameterName, 'Time under load before measuring starts')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes, including the prefix')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--key-space', '--key-space', [CompletionResultType]::ParameterName, 'Number of distinct keys')
            [CompletionResult]::new('--seed', '--seed', [CompletionResultType]::ParameterName, 'Random seed for keys and values')
            [CompletionResult]::new('--target', '--target', [CompletionResultType]::ParameterName, 'Measure a built-in baseline instead of --endpoints')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server and print ratios')
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of runs per server')
            [CompletionResult]::new('--rest', '--rest', [CompletionResultType]::ParameterName, 'Idle time before each run [default: none]')
            [CompletionResult]::new('--fail-below', '--fail-below', [CompletionResultType]::ParameterName, 'Fail if a throughput ratio is below this value')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of requests fails')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--serializable', '--serializable', [CompletionResultType]::ParameterName, 'Use serializable instead of linearizable reads')
            [CompletionResult]::new('--pods', '--pods', [CompletionResultType]::ParameterName, 'Use real Kubernetes pods as values, instead of random bytes')
            [CompletionResult]::new('--sequential', '--sequential', [CompletionResultType]::ParameterName, 'Use keys in order instead of at random')
            [CompletionResult]::new('--prefill', '--prefill', [CompletionResultType]::ParameterName, 'Write every key once before measuring')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that the benchmark wrote')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;lease' {
            [CompletionResult]::new('--ttl', '--ttl', [CompletionResultType]::ParameterName, 'Lease TTL in seconds, or a duration such as 10m')
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also plot rates and latency percentiles in this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--clients', '--clients', [CompletionResultType]::ParameterName, 'Number of clients, each with one request in flight')
            [CompletionResult]::new('--conns', '--conns', [CompletionResultType]::ParameterName, 'Number of connections shared by the clients')
            [CompletionResult]::new('--threads', '--threads', [CompletionResultType]::ParameterName, 'Load generator threads [default: number of CPUs]')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Target requests per second across all clients')
            [CompletionResult]::new('--total', '--total', [CompletionResultType]::ParameterName, 'Stop after this many requests')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Stop after this duration')
            [CompletionResult]::new('--warmup', '--warmup', [CompletionResultType]::ParameterName, 'Time under load before measuring starts')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes, including the prefix')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--key-space', '--key-space', [CompletionResultType]::ParameterName, 'Number of distinct keys')
            [CompletionResult]::new('--seed', '--seed', [CompletionResultType]::ParameterName, 'Random seed for keys and values')
            [CompletionResult]::new('--target', '--target', [CompletionResultType]::ParameterName, 'Measure a built-in baseline instead of --endpoints')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server and print ratios')
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of runs per server')
            [CompletionResult]::new('--rest', '--rest', [CompletionResultType]::ParameterName, 'Idle time before each run [default: none]')
            [CompletionResult]::new('--fail-below', '--fail-below', [CompletionResultType]::ParameterName, 'Fail if a throughput ratio is below this value')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of requests fails')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--pods', '--pods', [CompletionResultType]::ParameterName, 'Use real Kubernetes pods as values, instead of random bytes')
            [CompletionResult]::new('--sequential', '--sequential', [CompletionResultType]::ParameterName, 'Use keys in order instead of at random')
            [CompletionResult]::new('--prefill', '--prefill', [CompletionResultType]::ParameterName, 'Write every key once before measuring')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that the benchmark wrote')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;all' {
            [CompletionResult]::new('--only', '--only', [CompletionResultType]::ParameterName, 'Run only these rows ("large" selects all large rows, which are skipped otherwise)')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Duration of each run')
            [CompletionResult]::new('--keys', '--keys', [CompletionResultType]::ParameterName, 'Number of keys for the page-many row')
            [CompletionResult]::new('--overwrites', '--overwrites', [CompletionResultType]::ParameterName, 'Number of overwrites before the list-overwritten row')
            [CompletionResult]::new('--large-keys', '--large-keys', [CompletionResultType]::ParameterName, 'Number of keys for large-fill and large-get')
            [CompletionResult]::new('--list-keys', '--list-keys', [CompletionResultType]::ParameterName, 'Number of keys for large-fill-start and large-list')
            [CompletionResult]::new('--steady-keys', '--steady-keys', [CompletionResultType]::ParameterName, 'Number of keys for large-steady')
            [CompletionResult]::new('--steady-duration', '--steady-duration', [CompletionResultType]::ParameterName, 'Duration of large-steady')
            [CompletionResult]::new('--compact-interval', '--compact-interval', [CompletionResultType]::ParameterName, 'Compact the history this often in large-steady')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys; each row adds its own sub-prefix')
            [CompletionResult]::new('--html', '--html', [CompletionResultType]::ParameterName, 'Also plot rates and latency percentiles in this HTML file')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--target', '--target', [CompletionResultType]::ParameterName, 'Measure a built-in baseline instead of --endpoints')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server and print ratios')
            [CompletionResult]::new('--rounds', '--rounds', [CompletionResultType]::ParameterName, 'Number of runs per server')
            [CompletionResult]::new('--rest', '--rest', [CompletionResultType]::ParameterName, 'Idle time before each run [default: none]')
            [CompletionResult]::new('--fail-below', '--fail-below', [CompletionResultType]::ParameterName, 'Fail if a throughput ratio is below this value')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of requests fails')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--fdb-cluster-file', '--fdb-cluster-file', [CompletionResultType]::ParameterName, 'Path to the FoundationDB cluster file')
            [CompletionResult]::new('--fdb-connection-string', '--fdb-connection-string', [CompletionResultType]::ParameterName, 'Connection string to use instead of a cluster file')
            [CompletionResult]::new('--fdb-client-library', '--fdb-client-library', [CompletionResultType]::ParameterName, 'Client library, version 7.1 or later')
            [CompletionResult]::new('--fdb-external-client-dir', '--fdb-external-client-dir', [CompletionResultType]::ParameterName, 'Directory of client libraries for other versions')
            [CompletionResult]::new('--fdb-tls-certificate-file', '--fdb-tls-certificate-file', [CompletionResultType]::ParameterName, 'TLS certificate for FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-key-file', '--fdb-tls-key-file', [CompletionResultType]::ParameterName, 'Private key for --fdb-tls-certificate-file (PEM)')
            [CompletionResult]::new('--fdb-tls-ca-file', '--fdb-tls-ca-file', [CompletionResultType]::ParameterName, 'CA certificates for verifying FoundationDB (PEM)')
            [CompletionResult]::new('--fdb-tls-verify-peers', '--fdb-tls-verify-peers', [CompletionResultType]::ParameterName, 'Peer verification rule, in FoundationDB''s syntax')
            [CompletionResult]::new('--fdb-trace-dir', '--fdb-trace-dir', [CompletionResultType]::ParameterName, 'Write client trace logs to this directory')
            [CompletionResult]::new('--fdb-transaction-tag', '--fdb-transaction-tag', [CompletionResultType]::ParameterName, 'Transaction tag for throttling and quotas')
            [CompletionResult]::new('--fdb-priority', '--fdb-priority', [CompletionResultType]::ParameterName, 'Transaction priority [default: default]')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Report the disk space of a server''s local directory')
            [CompletionResult]::new('--settle', '--settle', [CompletionResultType]::ParameterName, 'Idle time that shows that background writes have ended')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that the benchmark wrote')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;kubernetes' {
            [CompletionResult]::new('--nodes', '--nodes', [CompletionResultType]::ParameterName, 'Number of nodes; with --max-p99, the size of the first step')
            [CompletionResult]::new('--pods-per-node', '--pods-per-node', [CompletionResultType]::ParameterName, 'Number of pods per node')
            [CompletionResult]::new('--api-servers', '--api-servers', [CompletionResultType]::ParameterName, 'Number of API servers, which each receive all watch events')
            [CompletionResult]::new('--watches', '--watches', [CompletionResultType]::ParameterName, 'Number of watch streams per API server, of which three receive events')
            [CompletionResult]::new('--tenants', '--tenants', [CompletionResultType]::ParameterName, 'Run this many clusters of --nodes each')
            [CompletionResult]::new('--duration', '--duration', [CompletionResultType]::ParameterName, 'Duration of the run, or of each step of a search')
            [CompletionResult]::new('--compact-interval', '--compact-interval', [CompletionResultType]::ParameterName, 'Compact the history this often (0 for a server with other keys)')
            [CompletionResult]::new('--event-ttl', '--event-ttl', [CompletionResultType]::ParameterName, 'TTL of events in seconds, or a duration such as 10m')
            [CompletionResult]::new('--max-p99', '--max-p99', [CompletionResultType]::ParameterName, 'Search for the largest number of nodes that holds this p99')
            [CompletionResult]::new('--precision', '--precision', [CompletionResultType]::ParameterName, 'End the search when its bounds are this close')
            [CompletionResult]::new('--max-nodes', '--max-nodes', [CompletionResultType]::ParameterName, 'Largest number of nodes that the search tries')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys, to which kubernetes/ is added')
            [CompletionResult]::new('--max-error-rate', '--max-error-rate', [CompletionResultType]::ParameterName, 'Fail if more than this percentage of operations fails')
            [CompletionResult]::new('--fail-below-rate', '--fail-below-rate', [CompletionResultType]::ParameterName, 'Fail if fewer operations per second succeed')
            [CompletionResult]::new('--fail-above-p99', '--fail-above-p99', [CompletionResultType]::ParameterName, 'Fail if the 99th percentile of the latency is higher')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--kubernetes-version', '--kubernetes-version', [CompletionResultType]::ParameterName, 'Send the requests of this Kubernetes version, from 1.30 to 1.38')
            [CompletionResult]::new('--only', '--only', [CompletionResultType]::ParameterName, 'Send only these kinds of request')
            [CompletionResult]::new('--rate', '--rate', [CompletionResultType]::ParameterName, 'Total requests per second [default: set by --nodes]')
            [CompletionResult]::new('--clients', '--clients', [CompletionResultType]::ParameterName, 'Keep this many requests in flight, instead of a fixed rate')
            [CompletionResult]::new('--list-interval', '--list-interval', [CompletionResultType]::ParameterName, 'List all leases, nodes and pods this often (0 to disable)')
            [CompletionResult]::new('--whole-lists', '--whole-lists', [CompletionResultType]::ParameterName, 'List all pods this many times in a row, and then end the run')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server, afterwards; may be repeated')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Report writes, memory and CPU time of a local server process')
            [CompletionResult]::new('--watch-pid', '--watch-pid', [CompletionResultType]::ParameterName, 'Report resource use of another local process')
            [CompletionResult]::new('--data-dir', '--data-dir', [CompletionResultType]::ParameterName, 'Report the disk space of a server''s local directory')
            [CompletionResult]::new('--settle', '--settle', [CompletionResultType]::ParameterName, 'Idle time that shows that background writes have ended')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--reuse', '--reuse', [CompletionResultType]::ParameterName, 'Use the objects of an earlier run instead of writing them again')
            [CompletionResult]::new('--cleanup', '--cleanup', [CompletionResultType]::ParameterName, 'Delete the keys that this run wrote, and the instances that it created, afterwards')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;memory' {
            [CompletionResult]::new('--keys', '--keys', [CompletionResultType]::ParameterName, 'Number of keys to write and then list (0 to skip)')
            [CompletionResult]::new('--watchers', '--watchers', [CompletionResultType]::ParameterName, 'Number of watchers of each kind (0 to skip)')
            [CompletionResult]::new('--streams', '--streams', [CompletionResultType]::ParameterName, 'Number of watch streams with one watcher each (0 to skip)')
            [CompletionResult]::new('--conns', '--conns', [CompletionResultType]::ParameterName, 'Number of connections (0 to skip)')
            [CompletionResult]::new('--leases', '--leases', [CompletionResultType]::ParameterName, 'Number of leases of each kind (0 to skip)')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes, including the prefix')
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--steady', '--steady', [CompletionResultType]::ParameterName, 'Time that memory use must stay stable before it is read')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--name', '--name', [CompletionResultType]::ParameterName, 'Server name in the report [default: its address]')
            [CompletionResult]::new('--compare', '--compare', [CompletionResultType]::ParameterName, 'Also measure this server; may be repeated')
            [CompletionResult]::new('--pid', '--pid', [CompletionResultType]::ParameterName, 'Local process whose memory is read, one per server')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;noop-server' {
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Prefix of all keys')
            [CompletionResult]::new('--key-size', '--key-size', [CompletionResultType]::ParameterName, 'Key size in bytes')
            [CompletionResult]::new('--key-space', '--key-space', [CompletionResultType]::ParameterName, 'Number of simulated keys')
            [CompletionResult]::new('--value-size', '--value-size', [CompletionResultType]::ParameterName, 'Value size in bytes')
            [CompletionResult]::new('--bare', '--bare', [CompletionResultType]::ParameterName, 'Store keys and sync each write before responding')
            [CompletionResult]::new('--ignore-quota', '--ignore-quota', [CompletionResultType]::ParameterName, 'Allow a load that fills a store with other data')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;bench;help' {
            [CompletionResult]::new('put', 'put', [CompletionResultType]::ParameterValue, 'Measure puts')
            [CompletionResult]::new('txn-put', 'txn-put', [CompletionResultType]::ParameterValue, 'Measure compare-and-put transactions, as in Kubernetes')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Measure single-key reads')
            [CompletionResult]::new('range', 'range', [CompletionResultType]::ParameterValue, 'Measure listing the whole key space in one request')
            [CompletionResult]::new('page', 'page', [CompletionResultType]::ParameterValue, 'Measure paged reads of a large key space')
            [CompletionResult]::new('watch', 'watch', [CompletionResultType]::ParameterValue, 'Measure the delay from a put to its watch events')
            [CompletionResult]::new('catch-up', 'catch-up', [CompletionResultType]::ParameterValue, 'Measure watches that start at a past revision')
            [CompletionResult]::new('mixed', 'mixed', [CompletionResultType]::ParameterValue, 'Measure a mix of single-key reads and writes')
            [CompletionResult]::new('lease', 'lease', [CompletionResultType]::ParameterValue, 'Measure lease grant, keep-alive and revoke')
            [CompletionResult]::new('all', 'all', [CompletionResultType]::ParameterValue, 'Run the standard suite and check its performance goals')
            [CompletionResult]::new('kubernetes', 'kubernetes', [CompletionResultType]::ParameterValue, 'Simulate the API servers of a Kubernetes cluster')
            [CompletionResult]::new('memory', 'memory', [CompletionResultType]::ParameterValue, 'Measure memory per key, watcher, connection and lease')
            [CompletionResult]::new('noop-server', 'noop-server', [CompletionResultType]::ParameterValue, 'Run the no-op server (started by the benchmark itself)')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;bench;help;put' {
            break
        }
        'kvtool;bench;help;txn-put' {
            break
        }
        'kvtool;bench;help;get' {
            break
        }
        'kvtool;bench;help;range' {
            break
        }
        'kvtool;bench;help;page' {
            break
        }
        'kvtool;bench;help;watch' {
            break
        }
        'kvtool;bench;help;catch-up' {
            break
        }
        'kvtool;bench;help;mixed' {
            break
        }
        'kvtool;bench;help;lease' {
            break
        }
        'kvtool;bench;help;all' {
            break
        }
        'kvtool;bench;help;kubernetes' {
            break
        }
        'kvtool;bench;help;memory' {
            break
        }
        'kvtool;bench;help;noop-server' {
            break
        }
        'kvtool;bench;help;help' {
            break
        }
        'kvtool;endpoint' {
            [CompletionResult]::new('--cluster', '--cluster', [CompletionResultType]::ParameterName, 'Ask every member of the cluster')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('health', 'health', [CompletionResultType]::ParameterValue, 'Check that each endpoint has a quorum, and that there is no alarm')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show what each endpoint reports about itself')
            [CompletionResult]::new('hashkv', 'hashkv', [CompletionResultType]::ParameterValue, 'Show the hash of the history at each endpoint')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;endpoint;health' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--cluster', '--cluster', [CompletionResultType]::ParameterName, 'Ask every member of the cluster')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;endpoint;status' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--cluster', '--cluster', [CompletionResultType]::ParameterName, 'Ask every member of the cluster')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;endpoint;hashkv' {
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Hash the history up to this revision [default: the latest]')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Hash the history up to this revision [default: the latest]')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('--cluster', '--cluster', [CompletionResultType]::ParameterName, 'Ask every member of the cluster')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;endpoint;help' {
            [CompletionResult]::new('health', 'health', [CompletionResultType]::ParameterValue, 'Check that each endpoint has a quorum, and that there is no alarm')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show what each endpoint reports about itself')
            [CompletionResult]::new('hashkv', 'hashkv', [CompletionResultType]::ParameterValue, 'Show the hash of the history at each endpoint')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;endpoint;help;health' {
            break
        }
        'kvtool;endpoint;help;status' {
            break
        }
        'kvtool;endpoint;help;hashkv' {
            break
        }
        'kvtool;endpoint;help;help' {
            break
        }
        'kvtool;compaction' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--physical', '--physical', [CompletionResultType]::ParameterName, 'Wait until the old versions are deleted')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, or as an operator of tenants, cover only the server''s own keyspace')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;make-mirror' {
            [CompletionResult]::new('--prefix', '--prefix', [CompletionResultType]::ParameterName, 'Copy only the keys with this prefix')
            [CompletionResult]::new('--dest-prefix', '--dest-prefix', [CompletionResultType]::ParameterName, 'Replace --prefix with this in the copies')
            [CompletionResult]::new('--rev', '--rev', [CompletionResultType]::ParameterName, 'Make no first copy, and begin with the changes of this revision')
            [CompletionResult]::new('--revision', '--revision', [CompletionResultType]::ParameterName, 'Make no first copy, and begin with the changes of this revision')
            [CompletionResult]::new('--max-txn-ops', '--max-txn-ops', [CompletionResultType]::ParameterName, 'The most keys that one transaction writes')
            [CompletionResult]::new('--dest-cacert', '--dest-cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the destination''s certificate')
            [CompletionResult]::new('--dest-cert', '--dest-cert', [CompletionResultType]::ParameterName, 'Client certificate file for the destination')
            [CompletionResult]::new('--dest-key', '--dest-key', [CompletionResultType]::ParameterName, 'Private key file for --dest-cert')
            [CompletionResult]::new('--dest-user', '--dest-user', [CompletionResultType]::ParameterName, 'User for the destination')
            [CompletionResult]::new('--dest-password', '--dest-password', [CompletionResultType]::ParameterName, 'Password for --dest-user')
            [CompletionResult]::new('--dest-password-file', '--dest-password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --dest-user')
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--no-dest-prefix', '--no-dest-prefix', [CompletionResultType]::ParameterName, 'Remove --prefix in the copies')
            [CompletionResult]::new('--own-keyspace', '--own-keyspace', [CompletionResultType]::ParameterName, 'On a master, or as an operator of tenants, cover only the server''s own keyspace')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;downgrade' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('validate', 'validate', [CompletionResultType]::ParameterValue, 'Check that the cluster can go back to a version')
            [CompletionResult]::new('enable', 'enable', [CompletionResultType]::ParameterValue, 'Begin the downgrade; then restart each member with the older version')
            [CompletionResult]::new('cancel', 'cancel', [CompletionResultType]::ParameterValue, 'Cancel a downgrade that has begun')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;downgrade;validate' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;downgrade;enable' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;downgrade;cancel' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--endpoints', '--endpoints', [CompletionResultType]::ParameterName, 'Server endpoints, tried in order')
            [CompletionResult]::new('--cacert', '--cacert', [CompletionResultType]::ParameterName, 'CA bundle for verifying the server certificate')
            [CompletionResult]::new('--cert', '--cert', [CompletionResultType]::ParameterName, 'Client certificate file')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Private key file for --cert')
            [CompletionResult]::new('--user', '--user', [CompletionResultType]::ParameterName, 'User to authenticate as')
            [CompletionResult]::new('--password', '--password', [CompletionResultType]::ParameterName, 'Password for --user [default: KVTOOL_PASSWORD]')
            [CompletionResult]::new('--dial-timeout', '--dial-timeout', [CompletionResultType]::ParameterName, 'Timeout for establishing a connection')
            [CompletionResult]::new('--command-timeout', '--command-timeout', [CompletionResultType]::ParameterName, 'Timeout for short requests')
            [CompletionResult]::new('--keepalive-time', '--keepalive-time', [CompletionResultType]::ParameterName, 'Interval between keepalive pings')
            [CompletionResult]::new('--keepalive-timeout', '--keepalive-timeout', [CompletionResultType]::ParameterName, 'Timeout for the response to a keepalive ping')
            [CompletionResult]::new('--node', '--node', [CompletionResultType]::ParameterName, 'Find the endpoint and certificates on this Kubernetes node')
            [CompletionResult]::new('--password-file', '--password-file', [CompletionResultType]::ParameterName, 'File whose first line is the password for --user')
            [CompletionResult]::new('--tenant', '--tenant', [CompletionResultType]::ParameterName, 'Use this instance of a server that has tenants')
            [CompletionResult]::new('--insecure-skip-tls-verify', '--insecure-skip-tls-verify', [CompletionResultType]::ParameterName, 'Skip verification of the server certificate')
            [CompletionResult]::new('--etcdctl-env', '--etcdctl-env', [CompletionResultType]::ParameterName, 'Use etcdctl''s variables for any server, also beside KVTOOL_* ones')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;downgrade;help' {
            [CompletionResult]::new('validate', 'validate', [CompletionResultType]::ParameterValue, 'Check that the cluster can go back to a version')
            [CompletionResult]::new('enable', 'enable', [CompletionResultType]::ParameterValue, 'Begin the downgrade; then restart each member with the older version')
            [CompletionResult]::new('cancel', 'cancel', [CompletionResultType]::ParameterValue, 'Cancel a downgrade that has begun')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;downgrade;help;validate' {
            break
        }
        'kvtool;downgrade;help;enable' {
            break
        }
        'kvtool;downgrade;help;cancel' {
            break
        }
        'kvtool;downgrade;help;help' {
            break
        }
        'kvtool;version' {
            [CompletionResult]::new('-o', '-o', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-w', '-w', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('--output', '--output', [CompletionResultType]::ParameterName, 'Output format')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;completions' {
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            break
        }
        'kvtool;help' {
            [CompletionResult]::new('serve', 'serve', [CompletionResultType]::ParameterValue, 'Run an etcd v3 server')
            [CompletionResult]::new('doctor', 'doctor', [CompletionResultType]::ParameterValue, 'Find out why a cluster is full or slow')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show the status of each endpoint')
            [CompletionResult]::new('top', 'top', [CompletionResultType]::ParameterValue, 'Show a live view of load, latency and health')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Print a key or a range of keys')
            [CompletionResult]::new('put', 'put', [CompletionResultType]::ParameterValue, 'Write a key')
            [CompletionResult]::new('del', 'del', [CompletionResultType]::ParameterValue, 'Delete a key or a range of keys')
            [CompletionResult]::new('watch', 'watch', [CompletionResultType]::ParameterValue, 'Print the changes of a key or a range of keys')
            [CompletionResult]::new('txn', 'txn', [CompletionResultType]::ParameterValue, 'Apply several requests at once, if conditions hold')
            [CompletionResult]::new('lock', 'lock', [CompletionResultType]::ParameterValue, 'Run a command while holding a lock')
            [CompletionResult]::new('elect', 'elect', [CompletionResultType]::ParameterValue, 'Stand in an election, or follow its leader')
            [CompletionResult]::new('dump', 'dump', [CompletionResultType]::ParameterValue, 'Print keys and values from a server, snapshot or data directory')
            [CompletionResult]::new('load', 'load', [CompletionResultType]::ParameterValue, 'Write the keys of a dump to a server')
            [CompletionResult]::new('undelete', 'undelete', [CompletionResultType]::ParameterValue, 'Bring back a deleted Kubernetes object or key')
            [CompletionResult]::new('history', 'history', [CompletionResultType]::ParameterValue, 'Show what each version of a key or a Kubernetes object changed')
            [CompletionResult]::new('revert', 'revert', [CompletionResultType]::ParameterValue, 'Put an earlier version of a key or a Kubernetes object back')
            [CompletionResult]::new('diff', 'diff', [CompletionResultType]::ParameterValue, 'Show the keys that differ between two sources or revisions')
            [CompletionResult]::new('check', 'check', [CompletionResultType]::ParameterValue, 'Verify a snapshot, data directory, instance or cluster')
            [CompletionResult]::new('compact', 'compact', [CompletionResultType]::ParameterValue, 'Discard old revisions')
            [CompletionResult]::new('defrag', 'defrag', [CompletionResultType]::ParameterValue, 'Defragment all members, one at a time, and clear NOSPACE')
            [CompletionResult]::new('alarm', 'alarm', [CompletionResultType]::ParameterValue, 'List and clear alarms')
            [CompletionResult]::new('inspect-keyspace', 'inspect-keyspace', [CompletionResultType]::ParameterValue, 'Show key counts and sizes by prefix, and the largest keys')
            [CompletionResult]::new('lease', 'lease', [CompletionResultType]::ParameterValue, 'Grant, renew, revoke and list leases')
            [CompletionResult]::new('user', 'user', [CompletionResultType]::ParameterValue, 'Manage users and their roles')
            [CompletionResult]::new('role', 'role', [CompletionResultType]::ParameterValue, 'Manage roles and their permissions')
            [CompletionResult]::new('auth', 'auth', [CompletionResultType]::ParameterValue, 'Turn authentication on or off, and show who may do what')
            [CompletionResult]::new('instance', 'instance', [CompletionResultType]::ParameterValue, 'List, create, limit, suspend, restore and delete the instances of tenants')
            [CompletionResult]::new('member', 'member', [CompletionResultType]::ParameterValue, 'List and change the members of the cluster')
            [CompletionResult]::new('move-leader', 'move-leader', [CompletionResultType]::ParameterValue, 'Transfer leadership to another member')
            [CompletionResult]::new('force-new-cluster', 'force-new-cluster', [CompletionResultType]::ParameterValue, 'Recover a cluster that has lost its quorum')
            [CompletionResult]::new('enable-compression', 'enable-compression', [CompletionResultType]::ParameterValue, 'Let a cluster from an earlier release compress its values')
            [CompletionResult]::new('snapshot', 'snapshot', [CompletionResultType]::ParameterValue, 'Save, inspect and restore snapshots')
            [CompletionResult]::new('backup', 'backup', [CompletionResultType]::ParameterValue, 'Back up continuously, and restore any time or revision')
            [CompletionResult]::new('migrate', 'migrate', [CompletionResultType]::ParameterValue, 'Copy a running etcd, kine or kvtool to another backend')
            [CompletionResult]::new('promote', 'promote', [CompletionResultType]::ParameterValue, 'Make a standby writable, and fence its source')
            [CompletionResult]::new('resync', 'resync', [CompletionResultType]::ParameterValue, 'Replace a standby''s data with a new copy of its source')
            [CompletionResult]::new('shard', 'shard', [CompletionResultType]::ParameterValue, 'Shard keys across several kvtool or etcd clusters')
            [CompletionResult]::new('bench', 'bench', [CompletionResultType]::ParameterValue, 'Benchmark a server, alone or against others')
            [CompletionResult]::new('endpoint', 'endpoint', [CompletionResultType]::ParameterValue, 'Ask each endpoint for its health, status or hash, as etcdctl does')
            [CompletionResult]::new('compaction', 'compaction', [CompletionResultType]::ParameterValue, 'Discard the history before a revision, as etcdctl does')
            [CompletionResult]::new('make-mirror', 'make-mirror', [CompletionResultType]::ParameterValue, 'Copy keys to another cluster, and then keep copying their changes')
            [CompletionResult]::new('downgrade', 'downgrade', [CompletionResultType]::ParameterValue, 'Prepare an etcd cluster for its previous minor version')
            [CompletionResult]::new('version', 'version', [CompletionResultType]::ParameterValue, 'Show the version of this program, and of etcd''s API')
            [CompletionResult]::new('completions', 'completions', [CompletionResultType]::ParameterValue, 'Print a shell completion script')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'kvtool;help;serve' {
            break
        }
        'kvtool;help;doctor' {
            break
        }
        'kvtool;help;status' {
            break
        }
        'kvtool;help;top' {
            break
        }
        'kvtool;help;get' {
            break
        }
        'kvtool;help;put' {
            break
        }
        'kvtool;help;del' {
            break
        }
        'kvtool;help;watch' {
            break
        }
        'kvtool;help;txn' {
            break
        }
        'kvtool;help;lock' {
            break
        }
        'kvtool;help;elect' {
            break
        }
        'kvtool;help;dump' {
            break
        }
        'kvtool;help;load' {
            break
        }
        'kvtool;help;undelete' {
            break
        }
        'kvtool;help;history' {
            break
        }
        'kvtool;help;revert' {
            break
        }
        'kvtool;help;diff' {
            break
        }
        'kvtool;help;check' {
            break
        }
        'kvtool;help;compact' {
            break
        }
        'kvtool;help;defrag' {
            break
        }
        'kvtool;help;alarm' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the active alarms')
            [CompletionResult]::new('disarm', 'disarm', [CompletionResultType]::ParameterValue, 'Clear all alarms, and list those that were cleared')
            break
        }
        'kvtool;help;alarm;list' {
            break
        }
        'kvtool;help;alarm;disarm' {
            break
        }
        'kvtool;help;inspect-keyspace' {
            break
        }
        'kvtool;help;lease' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the leases, with their times and their keys')
            [CompletionResult]::new('grant', 'grant', [CompletionResultType]::ParameterValue, 'Create a lease')
            [CompletionResult]::new('revoke', 'revoke', [CompletionResultType]::ParameterValue, 'End a lease, and delete its keys')
            [CompletionResult]::new('timetolive', 'timetolive', [CompletionResultType]::ParameterValue, 'Show the TTL and the remaining time of a lease')
            [CompletionResult]::new('keep-alive', 'keep-alive', [CompletionResultType]::ParameterValue, 'Renew a lease until this command is stopped')
            break
        }
        'kvtool;help;lease;list' {
            break
        }
        'kvtool;help;lease;grant' {
            break
        }
        'kvtool;help;lease;revoke' {
            break
        }
        'kvtool;help;lease;timetolive' {
            break
        }
        'kvtool;help;lease;keep-alive' {
            break
        }
        'kvtool;help;user' {
            [CompletionResult]::new('ensure', 'ensure', [CompletionResultType]::ParameterValue, 'Give an application a user that may use one prefix')
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a user')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete a user')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Show the roles of a user')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the users')
            [CompletionResult]::new('passwd', 'passwd', [CompletionResultType]::ParameterValue, 'Change the password of a user')
            [CompletionResult]::new('grant-role', 'grant-role', [CompletionResultType]::ParameterValue, 'Give a role to a user')
            [CompletionResult]::new('revoke-role', 'revoke-role', [CompletionResultType]::ParameterValue, 'Take a role from a user')
            break
        }
        'kvtool;help;user;ensure' {
            break
        }
        'kvtool;help;user;add' {
            break
        }
        'kvtool;help;user;delete' {
            break
        }
        'kvtool;help;user;get' {
            break
        }
        'kvtool;help;user;list' {
            break
        }
        'kvtool;help;user;passwd' {
            break
        }
        'kvtool;help;user;grant-role' {
            break
        }
        'kvtool;help;user;revoke-role' {
            break
        }
        'kvtool;help;role' {
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a role, which has no permissions yet')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete a role, and take it from its users')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Show the permissions of a role')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the roles')
            [CompletionResult]::new('grant-permission', 'grant-permission', [CompletionResultType]::ParameterValue, 'Let a role read or write a key, a prefix or a range')
            [CompletionResult]::new('revoke-permission', 'revoke-permission', [CompletionResultType]::ParameterValue, 'Take a permission from a role')
            break
        }
        'kvtool;help;role;add' {
            break
        }
        'kvtool;help;role;delete' {
            break
        }
        'kvtool;help;role;get' {
            break
        }
        'kvtool;help;role;list' {
            break
        }
        'kvtool;help;role;grant-permission' {
            break
        }
        'kvtool;help;role;revoke-permission' {
            break
        }
        'kvtool;help;auth' {
            [CompletionResult]::new('enable', 'enable', [CompletionResultType]::ParameterValue, 'Require a user for every request')
            [CompletionResult]::new('disable', 'disable', [CompletionResultType]::ParameterValue, 'Let every client do everything; the users and roles are kept')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show whether authentication is enabled')
            [CompletionResult]::new('permissions', 'permissions', [CompletionResultType]::ParameterValue, 'Show who may read and write what')
            break
        }
        'kvtool;help;auth;enable' {
            break
        }
        'kvtool;help;auth;disable' {
            break
        }
        'kvtool;help;auth;status' {
            break
        }
        'kvtool;help;auth;permissions' {
            break
        }
        'kvtool;help;instance' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List all instances')
            [CompletionResult]::new('create', 'create', [CompletionResultType]::ParameterValue, 'Create an instance before its first client connects')
            [CompletionResult]::new('quota', 'quota', [CompletionResultType]::ParameterValue, 'Show or change the limits of an instance')
            [CompletionResult]::new('suspend', 'suspend', [CompletionResultType]::ParameterValue, 'Refuse a tenant''s clients, but keep its data')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Admit the clients of a suspended tenant again')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Restore a tenant while the cluster is running')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete an instance and all its data')
            break
        }
        'kvtool;help;instance;list' {
            break
        }
        'kvtool;help;instance;create' {
            break
        }
        'kvtool;help;instance;quota' {
            break
        }
        'kvtool;help;instance;suspend' {
            break
        }
        'kvtool;help;instance;resume' {
            break
        }
        'kvtool;help;instance;restore' {
            break
        }
        'kvtool;help;instance;delete' {
            break
        }
        'kvtool;help;member' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the members')
            [CompletionResult]::new('add', 'add', [CompletionResultType]::ParameterValue, 'Add a member; start its server afterwards')
            [CompletionResult]::new('remove', 'remove', [CompletionResultType]::ParameterValue, 'Remove a member permanently; its server exits')
            [CompletionResult]::new('update', 'update', [CompletionResultType]::ParameterValue, 'Change the peer URLs of a member')
            [CompletionResult]::new('promote', 'promote', [CompletionResultType]::ParameterValue, 'Promote a caught-up learner to a voting member')
            break
        }
        'kvtool;help;member;list' {
            break
        }
        'kvtool;help;member;add' {
            break
        }
        'kvtool;help;member;remove' {
            break
        }
        'kvtool;help;member;update' {
            break
        }
        'kvtool;help;member;promote' {
            break
        }
        'kvtool;help;move-leader' {
            break
        }
        'kvtool;help;force-new-cluster' {
            break
        }
        'kvtool;help;enable-compression' {
            break
        }
        'kvtool;help;snapshot' {
            [CompletionResult]::new('save', 'save', [CompletionResultType]::ParameterValue, 'Save a snapshot of a server or of its data directory')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show the hash, revision and size of a snapshot')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Restore a snapshot to a new keyspace')
            break
        }
        'kvtool;help;snapshot;save' {
            break
        }
        'kvtool;help;snapshot;status' {
            break
        }
        'kvtool;help;snapshot;restore' {
            break
        }
        'kvtool;help;backup' {
            [CompletionResult]::new('run', 'run', [CompletionResultType]::ParameterValue, 'Keep an archive up to date with a running server')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Write the state at a time or revision as a snapshot file')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'Show the restorable periods of an archive, and the gaps between them')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Read a whole archive and verify it')
            [CompletionResult]::new('prune', 'prune', [CompletionResultType]::ParameterValue, 'Delete what no restore of a recent time needs, and merge segments')
            break
        }
        'kvtool;help;backup;run' {
            break
        }
        'kvtool;help;backup;restore' {
            break
        }
        'kvtool;help;backup;list' {
            break
        }
        'kvtool;help;backup;verify' {
            break
        }
        'kvtool;help;backup;prune' {
            break
        }
        'kvtool;help;migrate' {
            break
        }
        'kvtool;help;promote' {
            break
        }
        'kvtool;help;resync' {
            break
        }
        'kvtool;help;shard' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the partitions and groups')
            [CompletionResult]::new('join', 'join', [CompletionResultType]::ParameterValue, 'Add a group or update its URLs')
            [CompletionResult]::new('leave', 'leave', [CompletionResultType]::ParameterValue, 'Move all partitions off a group and remove it')
            [CompletionResult]::new('move', 'move', [CompletionResultType]::ParameterValue, 'Move a partition to another group')
            [CompletionResult]::new('split', 'split', [CompletionResultType]::ParameterValue, 'Split a partition in two')
            [CompletionResult]::new('merge', 'merge', [CompletionResultType]::ParameterValue, 'Merge a partition with the next one')
            [CompletionResult]::new('add-partition', 'add-partition', [CompletionResultType]::ParameterValue, 'Make a key range a partition of its own')
            [CompletionResult]::new('remove-partition', 'remove-partition', [CompletionResultType]::ParameterValue, 'Give a partition''s range and keys to an adjacent partition')
            [CompletionResult]::new('snapshot', 'snapshot', [CompletionResultType]::ParameterValue, 'Save one partition to a file')
            [CompletionResult]::new('restore', 'restore', [CompletionResultType]::ParameterValue, 'Replace a key range with the keys of a snapshot')
            [CompletionResult]::new('rebuild', 'rebuild', [CompletionResultType]::ParameterValue, 'Rebuild a lost or outdated master from the groups')
            [CompletionResult]::new('resume', 'resume', [CompletionResultType]::ParameterValue, 'Finish an interrupted change, and clean up after moves')
            [CompletionResult]::new('cancel', 'cancel', [CompletionResultType]::ParameterValue, 'Cancel the change in progress, or else the unfinished restores')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Print the value of a key, or nothing if it is missing')
            [CompletionResult]::new('put', 'put', [CompletionResultType]::ParameterValue, 'Set the value of a key')
            [CompletionResult]::new('append', 'append', [CompletionResultType]::ParameterValue, 'Append to the value of a key')
            [CompletionResult]::new('remove', 'remove', [CompletionResultType]::ParameterValue, 'Delete a key if it exists')
            [CompletionResult]::new('balance', 'balance', [CompletionResultType]::ParameterValue, 'Even out the sizes of the groups')
            [CompletionResult]::new('serve', 'serve', [CompletionResultType]::ParameterValue, 'Serve the sharded keys over gRPC and HTTP')
            [CompletionResult]::new('demo', 'demo', [CompletionResultType]::ParameterValue, 'Run a local service under moves and kills, and verify its data')
            break
        }
        'kvtool;help;shard;list' {
            break
        }
        'kvtool;help;shard;join' {
            break
        }
        'kvtool;help;shard;leave' {
            break
        }
        'kvtool;help;shard;move' {
            break
        }
        'kvtool;help;shard;split' {
            break
        }
        'kvtool;help;shard;merge' {
            break
        }
        'kvtool;help;shard;add-partition' {
            break
        }
        'kvtool;help;shard;remove-partition' {
            break
        }
        'kvtool;help;shard;snapshot' {
            break
        }
        'kvtool;help;shard;restore' {
            break
        }
        'kvtool;help;shard;rebuild' {
            break
        }
        'kvtool;help;shard;resume' {
            break
        }
        'kvtool;help;shard;cancel' {
            break
        }
        'kvtool;help;shard;get' {
            break
        }
        'kvtool;help;shard;put' {
            break
        }
        'kvtool;help;shard;append' {
            break
        }
        'kvtool;help;shard;remove' {
            break
        }
        'kvtool;help;shard;balance' {
            break
        }
        'kvtool;help;shard;serve' {
            break
        }
        'kvtool;help;shard;demo' {
            break
        }
        'kvtool;help;bench' {
            [CompletionResult]::new('put', 'put', [CompletionResultType]::ParameterValue, 'Measure puts')
            [CompletionResult]::new('txn-put', 'txn-put', [CompletionResultType]::ParameterValue, 'Measure compare-and-put transactions, as in Kubernetes')
            [CompletionResult]::new('get', 'get', [CompletionResultType]::ParameterValue, 'Measure single-key reads')
            [CompletionResult]::new('range', 'range', [CompletionResultType]::ParameterValue, 'Measure listing the whole key space in one request')
            [CompletionResult]::new('page', 'page', [CompletionResultType]::ParameterValue, 'Measure paged reads of a large key space')
            [CompletionResult]::new('watch', 'watch', [CompletionResultType]::ParameterValue, 'Measure the delay from a put to its watch events')
            [CompletionResult]::new('catch-up', 'catch-up', [CompletionResultType]::ParameterValue, 'Measure watches that start at a past revision')
            [CompletionResult]::new('mixed', 'mixed', [CompletionResultType]::ParameterValue, 'Measure a mix of single-key reads and writes')
            [CompletionResult]::new('lease', 'lease', [CompletionResultType]::ParameterValue, 'Measure lease grant, keep-alive and revoke')
            [CompletionResult]::new('all', 'all', [CompletionResultType]::ParameterValue, 'Run the standard suite and check its performance goals')
            [CompletionResult]::new('kubernetes', 'kubernetes', [CompletionResultType]::ParameterValue, 'Simulate the API servers of a Kubernetes cluster')
            [CompletionResult]::new('memory', 'memory', [CompletionResultType]::ParameterValue, 'Measure memory per key, watcher, connection and lease')
            [CompletionResult]::new('noop-server', 'noop-server', [CompletionResultType]::ParameterValue, 'Run the no-op server (started by the benchmark itself)')
            break
        }
        'kvtool;help;bench;put' {
            break
        }
        'kvtool;help;bench;txn-put' {
            break
        }
        'kvtool;help;bench;get' {
            break
        }
        'kvtool;help;bench;range' {
            break
        }
        'kvtool;help;bench;page' {
            break
        }
        'kvtool;help;bench;watch' {
            break
        }
        'kvtool;help;bench;catch-up' {
            break
        }
        'kvtool;help;bench;mixed' {
            break
        }
        'kvtool;help;bench;lease' {
            break
        }
        'kvtool;help;bench;all' {
            break
        }
        'kvtool;help;bench;kubernetes' {
            break
        }
        'kvtool;help;bench;memory' {
            break
        }
        'kvtool;help;bench;noop-server' {
            break
        }
        'kvtool;help;endpoint' {
            [CompletionResult]::new('health', 'health', [CompletionResultType]::ParameterValue, 'Check that each endpoint has a quorum, and that there is no alarm')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'Show what each endpoint reports about itself')
            [CompletionResult]::new('hashkv', 'hashkv', [CompletionResultType]::ParameterValue, 'Show the hash of the history at each endpoint')
            break
        }
        'kvtool;help;endpoint;health' {
            break
        }
        'kvtool;help;endpoint;status' {
            break
        }
        'kvtool;help;endpoint;hashkv' {
            break
        }
        'kvtool;help;compaction' {
            break
        }
        'kvtool;help;make-mirror' {
            break
        }
        'kvtool;help;downgrade' {
            [CompletionResult]::new('validate', 'validate', [CompletionResultType]::ParameterValue, 'Check that the cluster can go back to a version')
            [CompletionResult]::new('enable', 'enable', [CompletionResultType]::ParameterValue, 'Begin the downgrade; then restart each member with the older version')
            [CompletionResult]::new('cancel', 'cancel', [CompletionResultType]::ParameterValue, 'Cancel a downgrade that has begun')
            break
        }
        'kvtool;help;downgrade;validate' {
            break
        }
        'kvtool;help;downgrade;enable' {
            break
        }
        'kvtool;help;downgrade;cancel' {
            break
        }
        'kvtool;help;version' {
            break
        }
        'kvtool;help;completions' {
            break
        }
        'kvtool;help;help' {
            break
        }
    })

    $completions.Where{ $_.CompletionText -like "$wordToComplete*" } |
        Sort-Object -Property ListItemText
}
