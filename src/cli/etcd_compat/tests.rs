use super::*;

#[test]
fn help_describes_every_flag() {
    let help = help();
    for name in flags::all() {
        let start = format!("  --{name} ");
        let description = help.lines().find_map(|line| line.strip_prefix(&start));
        assert!(
            description.is_some_and(|description| !description.is_empty()),
            "{name}"
        );
    }
    for (gate, _) in flags::gates() {
        assert!(help.contains(gate), "{gate}");
    }
}

#[test]
fn ignores_empty_values_and_duplicate_urls() {
    let url = "http://127.0.0.1:1";
    let mut args = vec![
        format!("--listen-client-urls={url},{url}"),
        format!("--advertise-client-urls={url}"),
    ];
    let may_be_empty = table::ALL.iter().filter(|key| key.etcd_ignores_empty);
    args.extend(may_be_empty.map(|key| format!("--{}=", key.name)));
    assert!(args.contains(&"--data-dir=".to_owned()));
    let mut given = EtcdConfig::collect(flags::parse(args).unwrap(), BTreeMap::new()).unwrap();
    let settings = Settings::validate(&given.layers(|_| None)).unwrap();
    assert_eq!(settings.listen.len(), 1);
    assert!(matches!(settings.backend, Backend::Raft(path) if path.ends_with("default.etcd")));
}

#[test]
fn accepts_uppercase_log_level_and_ignores_image_variables() {
    let environment = [("ETCD_VERSION", "3.7.1"), ("ETCD_LOG_LEVEL", "WARN")];
    let environment = environment.map(|(name, text)| (name.to_owned(), text.to_owned()));
    let mut given = EtcdConfig::collect(Vec::new(), BTreeMap::from(environment)).unwrap();
    assert_eq!(given.unknown, ["ETCD_VERSION"]);
    let log = Log::validate(&given.layers(|_| None)).unwrap();
    assert_eq!(log.level, tracing::Level::WARN);
}

#[test]
fn progress_interval_is_normalized_like_etcd() {
    for (interval, milliseconds) in [("0s", 600_000), ("1ns", 100), ("1s", 1000)] {
        let args = [format!("--watch-progress-notify-interval={interval}")];
        let mut given = EtcdConfig::collect(flags::parse(args).unwrap(), BTreeMap::new()).unwrap();
        let settings = Settings::validate(&given.layers(|_| None)).unwrap();
        let interval = settings.options.watch_progress_interval;
        assert_eq!(interval.as_millis(), milliseconds);
    }
}

#[test]
fn out_of_range_numbers_use_the_default() {
    for (name, text, taken) in [
        ("warning-unary-request-duration", "0s", "300ms"),
        ("auth-token-ttl", "0", "300"),
        ("bcrypt-cost", "3", "10"),
        ("bcrypt-cost", "4294967300", "10"),
        ("bcrypt-cost", "4", "4"),
    ] {
        let args = [format!("--{name}={text}")];
        let given = EtcdConfig::collect(flags::parse(args).unwrap(), BTreeMap::new()).unwrap();
        assert_eq!(given.settings[name].0, taken);
        let is_logged = name == "bcrypt-cost" && text != taken;
        assert_eq!(given.ignored.len(), usize::from(is_logged), "{text}");
    }
}

#[test]
fn go_only_ciphers_are_dropped_if_others_remain() {
    const OF_GO: &str = "TLS_RSA_WITH_AES_128_CBC_SHA";
    for (names, left, ignored) in [
        (format!("a,{OF_GO},b"), "a,b", &[OF_GO][..]),
        (OF_GO.to_owned(), OF_GO, &[]),
        (String::new(), "", &[]),
    ] {
        let args = [format!("--cipher-suites={names}")];
        let given = EtcdConfig::collect(flags::parse(args).unwrap(), BTreeMap::new()).unwrap();
        assert_eq!(given.settings["cipher-suites"].0, left);
        let found: Vec<_> = given
            .ignored
            .iter()
            .map(|setting| &*setting.value)
            .collect();
        assert_eq!(found, ignored);
    }
}

#[test]
fn config_file_accepts_yaml_booleans_nanoseconds_and_unknown_keys() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("etcd.yaml");
    let file = "warning-unary-request-duration: 300000000\n\
                experimental-watch-progress-notify-interval: 5000000000\n\
                force-new-cluster: yes\n\
                listen-client-urls: ''\n\
                log-outputs: []\n\
                client-transport-security:\n\
                peer-transport-security:\n  client-cert-auth: On\n  ca-file: x\n";
    std::fs::write(&path, file).unwrap();
    let flags = vec![("config-file".to_owned(), path.display().to_string())];
    let given = EtcdConfig::collect(flags, BTreeMap::new()).unwrap();
    let settings = given.settings.iter();
    let settings: Vec<_> = settings.map(|(key, (text, _))| (*key, &**text)).collect();
    let expected = [
        ("peer-client-cert-auth", "true"),
        ("warning-unary-request-duration", "300000000ns"),
        ("watch-progress-notify-interval", "5000000000ns"),
    ];
    assert_eq!(settings, expected);
    assert!(given.forces_new_cluster);
    assert_eq!(given.unknown, ["peer-transport-security.ca-file"]);
}

#[test]
fn only_unknown_keys_may_have_nested_values() {
    let collect = |text: &str| {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        let flags = vec![("config-file".to_owned(), file.path().display().to_string())];
        EtcdConfig::collect(flags, BTreeMap::new())
    };
    assert_eq!(collect("other: [{a: b}]").unwrap().unknown, ["other"]);
    for text in ["name: {hostname}", "name: !vault a"] {
        let error = collect(text).unwrap_err().to_string();
        assert!(error.contains("name: expected a plain value"), "{error}");
    }
}

#[test]
fn empty_config_file_path_is_ignored() {
    let args = ["--config-file=", "--name=a"].map(str::to_owned);
    let given = EtcdConfig::collect(flags::parse(args).unwrap(), BTreeMap::new()).unwrap();
    assert_eq!(given.settings["name"].0, "a");
}

#[test]
fn advertises_a_routable_address_when_listening_on_all_interfaces() {
    let Some(own) = own_address() else {
        return crate::support::report::skip("a routable address", "there is no default route");
    };
    let advertised_url = |args: &[&str]| {
        let flags = flags::parse(args.iter().map(|arg| (*arg).to_owned())).unwrap();
        let mut given = EtcdConfig::collect(flags, BTreeMap::new()).unwrap();
        let settings = Settings::validate(&given.layers(|_| None)).unwrap();
        settings.advertised_client_urls[0].to_string()
    };
    let default = "--advertise-client-urls=http://localhost:2379";
    let everywhere = "--listen-client-urls=http://0.0.0.0:1";
    assert_eq!(
        advertised_url(&[everywhere, default]),
        format!("http://{own}:1")
    );
    assert_eq!(advertised_url(&[default]), "http://localhost:2379");
    let given = advertised_url(&[everywhere, "--advertise-client-urls=http://a:1"]);
    assert_eq!(given, "http://a:1");
}

#[test]
fn auto_tls_applies_when_it_does_in_etcd() {
    let https = "--listen-client-urls=https://127.0.0.1:1";
    let advertised = "--advertise-client-urls=https://127.0.0.1:1";
    let issued = ["--cert-file=c", "--key-file=k"];
    let asked = ["--auto-tls", "--peer-auto-tls"];
    let cases: [(&[&str], &[&str], Option<bool>); 3] = [
        (&[], &[], None),
        (&[https, advertised], &[], Some(true)),
        (
            &[https, advertised, issued[0], issued[1]],
            &["auto-tls"],
            Some(false),
        ),
    ];
    for (args, ignored, is_own) in cases {
        let args = asked.iter().chain(args);
        let flags = flags::parse(args.map(|arg| (*arg).to_owned())).unwrap();
        let mut given = EtcdConfig::collect(flags, BTreeMap::new()).unwrap();
        let settings = Settings::validate(&given.layers(|_| None)).unwrap();
        let found: Vec<_> = given
            .ignored
            .iter()
            .map(|setting| &*setting.origin)
            .collect();
        assert_eq!(found, ignored);
        let made = settings.tls.map(|options| options.self_signed.is_some());
        assert_eq!(made, is_own);
    }
}
