//! The `kvtool` binary, with all subcommands.

fn main() -> std::process::ExitCode {
    kvtool::cli::main()
}
