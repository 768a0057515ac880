//! Makes the commands of all tests.

use std::ffi::OsStr;
use std::process::Command;

/// The binary of this build.
pub const KVTOOL: &str = env!("CARGO_BIN_EXE_kvtool");
/// An unoptimized server on a busy machine can miss the default timeouts. A test that waits for a
/// timeout gives it as a flag.
const TIMEOUT: &str = "30s";

/// Returns a [`clean`] command for the binary of this build.
pub fn kvtool() -> Command {
    clean(KVTOOL)
}

/// Returns a command that gives kvtool long timeouts, and none of the developer's settings.
/// `program` may also be an etcd, or a launcher of either.
pub fn clean(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os() {
        let has_prefix = |prefix| name.to_string_lossy().starts_with(prefix);
        if ["KVTOOL_", "ETCD_", "ETCDCTL_"].into_iter().any(has_prefix) {
            command.env_remove(name);
        }
    }

    command.env("KVTOOL_DIAL_TIMEOUT", TIMEOUT);
    command.env("KVTOOL_COMMAND_TIMEOUT", TIMEOUT);
    command
}
