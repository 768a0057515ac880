//! The `kvtool` binary, with all subcommands.

mod allocator;

/// With the system allocator, writes from many clients take a quarter more CPU time (ADR 8).
#[global_allocator]
static ALLOCATOR: allocator::Allocator = allocator::Allocator;

fn main() -> std::process::ExitCode {
    kvtool::cli::main()
}
