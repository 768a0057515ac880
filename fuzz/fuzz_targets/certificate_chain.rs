#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    kvtool::fuzz::certificate_chain(input);
});
