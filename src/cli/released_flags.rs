//! Checks that the command line still takes what the last release took.

/// Each line has a subcommand, a colon, and the subcommand's long flags.
const RELEASED_FLAGS: &str = include_str!("../../tests/released/e86da0c5/flags.txt");

#[test]
fn released_subcommands_and_flags_still_exist() {
    let mut root = super::command();
    root.build();
    let (mut gone, mut checked) = (Vec::new(), 0);
    for line in RELEASED_FLAGS.lines() {
        let (path, flags) = line.split_once(':').expect("a subcommand and its flags");
        let mut names = path.split_whitespace();
        let Some(command) = names.try_fold(&root, |it, name| it.find_subcommand(name)) else {
            gone.push(path.to_owned());
            continue;
        };
        let known = command.get_arguments().flat_map(|arg| {
            let aliases = arg.get_all_aliases().unwrap_or_default();
            aliases.into_iter().chain(arg.get_long())
        });
        let known = Vec::from_iter(known.map(|name| format!("--{name}")));
        for flag in flags.split_whitespace() {
            checked += 1;
            if !known.iter().any(|it| it == flag) {
                gone.push(format!("{path} {flag}"));
            }
        }
    }
    assert!(gone.is_empty(), "released, but gone: {gone:?}");
    assert!(checked > 1000, "only {checked} flags were read");
}
