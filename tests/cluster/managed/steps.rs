//! A terminal shows the advice of a cluster without a quorum as steps, and once.

use super::site::Site;
use crate::support::{self, advice, skip};
use std::process::Stdio;

/// Returns what kvtool prints in a terminal, or `None` if there is no program to provide one.
fn screen(args: &str) -> Option<String> {
    let line = format!("stty cols 80 rows 50; \"$PROGRAM\" {args}");
    let output = support::clean("script")
        .args(["-qec", &line, "/dev/null"])
        .env("PROGRAM", support::KVTOOL)
        .envs([("SHELL", "/bin/sh"), ("NO_COLOR", "1")])
        .stdin(Stdio::null())
        .output();

    let Ok(output) = output else {
        skip("a terminal", "script is not installed");
        return None;
    };
    Some(String::from_utf8_lossy(&output.stdout).replace('\r', ""))
}

/// Returns the lines of the commands, which are indented further than the text of their steps.
fn commands(screen: &str) -> String {
    let (_, steps) = screen.split_once("\n  1. ").expect(screen);
    let lines = steps.lines().filter(|line| line.starts_with("       "));
    Vec::from_iter(lines).join("\n")
}

#[tokio::test]
async fn the_steps_in_a_terminal_recover_a_lost_quorum() {
    let mut site = Site::start(3, 3, &[]);
    site.settle().await;
    site.put("a").await;
    site.keys(2).await;
    site.group.kill(2);
    for number in 0..2 {
        site.group.wipe(number);
    }
    (0..3).for_each(|number| site.group.start(number));
    for number in 0..3 {
        site.wait_for_status(number, "Otherwise, on m2: (1)").await;
    }

    let endpoints = Vec::from_iter((0..3).map(|number| site.group.endpoint(number))).join(",");
    let flags = format!("--endpoints={endpoints} --command-timeout=30s --dial-timeout=30s");
    let mut proposed = String::new();
    for command in ["doctor --interval=1s", "status"] {
        let Some(screen) = screen(&format!("{command} {flags}")) else {
            return;
        };
        assert_eq!(screen.matches("force-new-cluster").count(), 1, "{screen}");
        assert!(screen.contains("\nOtherwise, on m2:\n  1. "), "{screen}");
        assert!(screen.contains("\nStep 2 discards the old"), "{screen}");
        assert!(!screen.contains("may need TLS"), "{screen}");
        assert!(!screen.contains("next: "), "{screen}");
        proposed = commands(&screen);
    }

    let saved = advice::paste(&format!("set -e\n{proposed}"), &site.file(""));
    assert!(advice::history(&saved).contains(r#""key":"a""#));
    site.settle().await;
    assert_eq!(site.keys(0).await, "a");
}
