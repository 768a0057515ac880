//! Starts the versions of kine that `tests/kine/build` builds.

use super::server::{Server, free_port};
use super::skip;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Returns `KVTOOL_TEST_KINE`, or else `kine-current` and `kine-old` if they are on the `PATH`.
pub fn programs(test: &str) -> Vec<PathBuf> {
    super::needs("slow build");
    if let Some(path) = std::env::var_os("KVTOOL_TEST_KINE") {
        return vec![path.into()];
    }

    let find = |name: &str| {
        let directories = std::env::var_os("PATH").unwrap_or_default();
        let mut paths = std::env::split_paths(&directories).map(|directory| directory.join(name));
        let found = paths.find(|path| path.is_file());
        if found.is_none() {
            skip(test, &format!("{name} is not on the PATH"));
        }
        found
    };

    let names = ["kine-current", "kine-old"];
    names.into_iter().filter_map(find).collect()
}

/// Starts a kine with an SQLite database in `directory`.
pub fn start(program: &Path, directory: &Path) -> Server {
    let port = free_port();
    let mut command = Command::new(program);
    command.args(["--listen-address", &format!("127.0.0.1:{port}")]);
    command.args(["--metrics-bind-address", "0", "--compact-min-retain", "1"]);
    command.current_dir(directory);
    Server::launch(command, ([127, 0, 0, 1], port).into())
}
