//! The ways to give a user's new password.

use crate::error::UsageError;
use crate::files::input::{STDIN, password};
use crate::output::encoding::printable_key;
use anyhow::{Context, Result, ensure};
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, ValueHint};
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};

pub(super) const CANNOT_GET_PASSWORD: &str =
    "the user was added with --no-password, and cannot get one: delete it, and add it again";

#[derive(Debug, Args)]
pub(super) struct NewPasswordArgs {
    /// File whose first line is the password [default: a prompt, or standard input]
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    new_user_password_file: Option<PathBuf>,
    /// The password, which other users of this machine can then see
    #[arg(long, value_name = "PASSWORD", value_parser = NonEmptyStringValueParser::new(), conflicts_with = "new_user_password_file")]
    new_user_password: Option<String>,
    /// Accepted as in etcdctl: there is a prompt whenever standard input is a terminal
    #[arg(long = "interactive")]
    _interactive: bool,
}

impl NewPasswordArgs {
    pub(super) fn is_given(&self) -> bool {
        self.new_user_password.is_some() || self.new_user_password_file.is_some()
    }

    /// Returns the new password of `user`. Call this before the command's first `await`, after which
    /// Ctrl-C would leave the terminal without its echo.
    pub(super) fn read(&self, user: &str) -> Result<String> {
        if let Some(password) = &self.new_user_password {
            return Ok(password.clone());
        }

        let path = self.new_user_password_file.as_deref();
        if let Some(path) = path.filter(|path| *path != Path::new(STDIN)) {
            return password::read(path).and_then(unpadded).map_err(|error| {
                let path = path.display();
                UsageError::new(format!("--new-user-password-file {path}: {error}")).into()
            });
        }

        if io::stdin().is_terminal() {
            return prompt_twice(user);
        }
        let line = password::first_line(io::stdin());
        line.and_then(unpadded).map_err(|error| {
            UsageError::new(format!(
                "standard input has no usable password ({error}): pipe one in, or give \
                 --new-user-password-file"
            ))
            .into()
        })
    }
}

/// The password of a user who may have none.
#[derive(Debug, Args)]
pub(super) struct OptionalPasswordArgs {
    #[command(flatten)]
    password: NewPasswordArgs,
    /// Give a new user no password, so that only a client certificate can name it
    #[arg(long, conflicts_with_all = ["new_user_password", "new_user_password_file"])]
    no_password: bool,
}

impl OptionalPasswordArgs {
    pub(super) fn is_given(&self) -> bool {
        self.no_password || self.password.is_given()
    }

    /// Like [`NewPasswordArgs::read`], but returns `None` with `--no-password`.
    pub(super) fn read(&self, user: &str) -> Result<Option<String>> {
        if self.no_password {
            return Ok(None);
        }
        self.password.read(user).map(Some)
    }
}

/// Refuses a line with spaces around it, which cannot be seen and are rarely meant. Windows writes
/// one for `echo secret > file`.
fn unpadded(line: String) -> io::Result<String> {
    if line.trim() != line {
        return Err(io::Error::other(
            "the first line begins or ends with a space; if that is meant, use --new-user-password",
        ));
    }
    Ok(line)
}

fn prompt_twice(user: &str) -> Result<String> {
    let terminal = console::Term::stderr();
    ensure!(
        terminal.is_term(),
        UsageError::new("there is no terminal to prompt on: give --new-user-password-file")
    );
    let prompt = |text: &str| {
        terminal.write_str(text)?;
        let typed = terminal.read_secure_line();
        typed.context("cannot read the password")
    };

    let user = printable_key(user.as_bytes());
    let password = prompt(&format!("New password for {user}: "))?;
    ensure!(
        !password.is_empty(),
        UsageError::new("the password is empty: nothing was changed")
    );
    ensure!(
        prompt("Type it again: ")? == password,
        UsageError::new("the two passwords differ: nothing was changed")
    );
    Ok(password)
}
