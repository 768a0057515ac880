//! The code of the `kvtool-*` binaries, which replace their process with `kvtool`.
//!
//! They do not use the library, so that it is linked and installed only once. `kvtool` selects the
//! subcommand by the program name that it is given.

use std::env;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

const NAME: &str = env!("CARGO_BIN_NAME");

/// Runs `kvtool` under this binary's name. Returns only if that fails.
pub fn main() -> ExitCode {
    match find_kvtool() {
        Some(kvtool) => {
            let arguments = env::args_os().skip(1);
            let error = Command::new(&kvtool).arg0(NAME).args(arguments).exec();
            eprintln!("{NAME}: cannot run {}: {error}", kvtool.display());
        }
        None => eprintln!(
            "{NAME}: kvtool is neither next to this program nor on the PATH: build or install it \
             too, with Cargo's `--bin kvtool`"
        ),
    }
    ExitCode::FAILURE
}

/// Returns the `kvtool` next to this binary, or else the first one on the `PATH`.
fn find_kvtool() -> Option<PathBuf> {
    let this_binary = env::current_exe().unwrap_or_default();
    let path = env::var_os("PATH").unwrap_or_default();
    let own_directory = this_binary.parent().map(Path::to_owned);
    own_directory
        .into_iter()
        .chain(env::split_paths(&path))
        .filter(|directory| directory.is_absolute())
        .filter_map(|directory| directory.join("kvtool").canonicalize().ok())
        // If this binary is itself installed as `kvtool`, it would otherwise run itself forever.
        .find(|candidate| candidate.is_file() && *candidate != this_binary)
}
