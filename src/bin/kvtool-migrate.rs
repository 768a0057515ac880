//! `kvtool migrate` as a standalone binary.

fn main() -> std::process::ExitCode {
    kvtool::cli::main_for("kvtool-migrate")
}
