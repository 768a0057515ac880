#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let target = kvtool::fuzz::TARGETS.iter().find(|it| it.name == "compressed_chunk");
    (target.expect("a harness").run)(input);
});
