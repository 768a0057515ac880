//! The subjects of `kvtool help` other than commands.

use super::page::Row;
use crate::cli::exit::EXIT_CODES_HELP;

/// Something that holds for many commands, and is explained once.
pub(super) struct Topic {
    pub(super) name: &'static str,
    summary: &'static str,
    /// The start of the help heading of the topic's flags, if it has any.
    pub(super) heading: Option<&'static str>,
    pub(super) texts: &'static [&'static str],
}

impl Topic {
    /// Returns the line that leads a reader to this topic.
    pub(super) fn pointer(&self) -> Row {
        Row::new(format!("kvtool help {}", self.name), self.summary)
    }
}

/// A command that has the flags of all topics.
pub(super) const COMMAND_WITH_ALL_TOPICS: &str = "dump";

pub(super) const TOPICS: [Topic; 4] = [
    Topic {
        name: "connection",
        summary: "--endpoints (default 127.0.0.1:2379), TLS, users",
        heading: Some("Connection"),
        texts: &[CONNECTION],
    },
    Topic {
        name: "sources",
        summary: "Read a file, a directory or an archive",
        heading: Some("Source"),
        texts: &[SOURCES],
    },
    Topic {
        name: "foundationdb",
        summary: "The --fdb-* flags, for --store fdb",
        heading: Some("FoundationDB"),
        texts: &[FOUNDATIONDB],
    },
    Topic {
        name: "scripts",
        summary: "Exit codes, pipes, signals and colors",
        heading: None,
        texts: &[SCRIPTS, EXIT_CODES_HELP],
    },
];

const CONNECTION: &str = "\
Every command that talks to a server takes these flags. They have the same names as in etcdctl, and
may also come before the command. Without a flag, its KVTOOL_* variable applies. So do etcdctl's
variables, such as ETCDCTL_ENDPOINTS, unless kvtool has its own or is given another server.

Examples:
  kvtool status --endpoints http://10.0.0.1:2379,http://10.0.0.2:2379
  kvtool status --endpoints https://db:2379 --cacert ca.crt --cert me.crt --key me.key
  kvtool get greeting --user root --password-file root.txt
  sudo kvtool status --node";

const SOURCES: &str = "\
Commands that read use the server at --endpoints, unless they get another source, which they never
modify. SOURCE is a snapshot, a dump, a data directory, a backup archive, the endpoints of a server,
or fdb:INSTANCE. Append @REVISION, or @TIME for an archive, to read an earlier state.

diff, check, doctor and inspect-keyspace take SOURCE as an argument. Where the argument is a key, as
in get and dump, use --source.

Examples:
  kvtool inspect-keyspace /var/lib/etcd
  kvtool get /app/color --source backup.db.gz
  kvtool dump --source s3://backups/prod --at '10m ago'
  kvtool diff s3://backups/prod@14:00 --prefix /app/";

const FOUNDATIONDB: &str = "\
With --store fdb, a command opens FoundationDB itself, and needs no server. A server has a few more
flags: see `kvtool help serve foundationdb`.

Examples:
  kvtool dump --store fdb --fdb-cluster-file fdb.cluster --instance prod";

const SCRIPTS: &str = "\
Results go to standard output, and everything else to standard error. With -o json, the fields are
those in `kvtool help COMMAND`. A table in a file or a pipe has all of its columns, whereas a narrow
terminal loses the least important ones.

In place of a dump or a snapshot to read, - is standard input. Where a pipe cannot be used, - is
refused. If the reader of the output exits early, as head does, the exit code is still that of the
command's result.

Ctrl-C in a terminal also stops the loop or the script that runs the command. A program that
interrupts a command with SIGINT, SIGTERM or SIGHUP gets the exit code 130.

NO_COLOR=1 turns colors off. A file or a pipe never gets any.";

/// Returns what the flags of a task of `kvtool serve` are for. The name is that of their heading.
pub(super) fn purpose_of_task(name: &str) -> &'static str {
    match name {
        "general" => "Choose the name, the store and the config file",
        "network" => "Listen for clients, and expose metrics",
        "tls" => "Encrypt and verify the connections of clients",
        "authentication" => "Require passwords, and issue tokens",
        "cluster" => "Form, join and tune a Raft cluster",
        "peer-tls" => "Encrypt and verify the connections of members",
        "restore" => "Start an empty cluster from a backup",
        "corruption-checks" => "Find and repair corrupt members",
        "standby" => "Follow another cluster",
        "foundationdb" => "Keep the data in FoundationDB",
        "multi-tenancy" => "Give each tenant a keyspace, with limits",
        "shard-node" => "Serve a part of the sharded service",
        "limits" => "Limit storage, memory and requests",
        "history" => "Compact old revisions, and pace watches",
        "logging" => "Write logs and an audit log",
        _ => "",
    }
}
