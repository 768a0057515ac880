//! The `kvtool` binary, with all subcommands.

/// With the system allocator, writes from many clients take a quarter more CPU time (ADR 8).
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    kvtool::cli::main()
}
