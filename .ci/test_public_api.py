"""Checks on a tiny crate that public_api.py rejects breaking changes and accepts others."""

import contextlib
import io
import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from public_api import Api, Crate, compare

SOURCE = """
pub type Result<T, E = Kind> = std::result::Result<T, E>;
#[derive(Clone)] pub struct Open { pub size: u8 }
pub struct Closed { secret: u8 }
#[non_exhaustive] pub struct Growing { pub first: u8 }
pub enum Kind { One, Two(u8) }
#[non_exhaustive] pub enum Level { Low }
pub trait Store { fn get(&self); fn put(&self) {} }
pub fn open<T: Copy>(key: &str, value: T) -> Result<Closed> { loop {} }
impl Open { pub fn new() -> Self { loop {} } }
"""
# Each change replaces a text. A breaking one also has a part of the expected output.
BREAKING = [
    ("key: &str", "key: String", "open - fn"),
    ("T: Copy", "T: Copy + Send", "open - fn"),
    ("E = Kind", "E = Level", "open - fn"),
    ("pub fn open", "fn open", "are gone"),
    ("size: u8", "size: u16", "size - field: u8"),
    ("size: u8", "size: u8, pub more: u8", "Open - has only"),
    ("size: u8", "size: u8, more: u8", "Open - has only"),
    ("One,", "One, Three,", "Kind - has only"),
    ("Two(u8)", "Two(u16)", "Two - field 0"),
    ("fn get(&self);", "fn get(&self); fn more(&self);", "Store - requires"),
    ("fn put(&self) {}", "fn put(&self);", "Store - requires"),
    ("#[derive(Clone)]", "", "Open - impl std::clone::Clone"),
    ("secret: u8", "secret: *const u8", "Closed - impl std::marker::Send"),
]
COMPATIBLE = [
    ("key:", "name:"),
    ("-> Self", "-> Open"),
    ("-> Result<Closed>", "-> std::result::Result<Closed, Kind>"),
    ("secret: u8", "secret: u16, pub more: u8"),
    ("first: u8", "first: u8, pub more: u8"),
    ("Low", "Low, High"),
    ("fn get(&self);", "fn get(&self) {} fn more(&self) {}"),
    ("pub struct Closed", "pub type Closed = New; pub struct New"),
]


def document(source: str, released: Api) -> Api:
    with tempfile.TemporaryDirectory() as directory:
        command = ["rustdoc", "-", "--crate-name=tiny", "--edition=2024"]
        command += ["-Zunstable-options", "--output-format=json", "-o", directory]
        environment = {**os.environ, "RUSTC_BOOTSTRAP": "1"}
        subprocess.run(command, input=source, text=True, env=environment, check=True)
        return Crate(Path(directory, "tiny.json"), released).api()


class Changes(unittest.TestCase):
    def setUp(self) -> None:
        self.released = document(SOURCE, {})

    def check(self, old: str, new: str) -> tuple[bool, str]:
        """Returns the verdict and the output for a change whose new paths are listed as added."""
        self.assertIn(old, SOURCE)
        public = document(SOURCE.replace(old, new), self.released)
        lists = [public.keys() - self.released.keys(), set()]
        with (
            mock.patch("public_api.read_list", side_effect=lists),
            contextlib.redirect_stdout(io.StringIO()) as output,
        ):
            return compare(self.released, public), output.getvalue()

    def test_breaking_changes_fail(self) -> None:
        for old, new, expected in BREAKING:
            with self.subTest(old=old, new=new):
                passed, output = self.check(old, new)
                self.assertFalse(passed)
                self.assertIn(expected, output)

    def test_compatible_changes_pass(self) -> None:
        for old, new in COMPATIBLE:
            with self.subTest(old=old, new=new):
                self.assertTrue(*self.check(old, new))


if __name__ == "__main__":
    unittest.main()
