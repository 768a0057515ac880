//! Asks for the confirmation of a step that cannot be undone.

use crate::error::UsageError;
use anyhow::{Result, ensure};
use std::io::{self, IsTerminal, Write};

/// Asks the user to confirm `action` by typing `expected`, which the prompt calls `name`. Fails without
/// a terminal.
pub(super) fn confirm(action: &str, name: &str, expected: &str) -> Result<()> {
    ensure!(
        io::stdin().is_terminal() && io::stderr().is_terminal(),
        UsageError::new(format!("this would {action}: confirm with --yes"))
    );

    let mut stderr = io::stderr().lock();
    write!(stderr, "This will {action}. Type {name} to confirm: ")?;
    stderr.flush()?;

    let mut typed = String::new();
    io::stdin().read_line(&mut typed)?;
    ensure!(
        typed.trim() == expected,
        UsageError::new("the input does not match: nothing was changed")
    );
    Ok(())
}
