//! Shows where two long texts differ.

use crate::output::encoding::printable;

/// The number of changed lines that are shown. The search for a common line goes no further.
const LINES_MAX: usize = 200;
/// How much of a line is shown, and how much of that precedes its first change.
const LINE_CHARS_MAX: usize = 120;
const CONTEXT_CHARS: usize = 40;

/// Returns the removed and the added lines with their numbers, or nothing if the texts are short
/// enough to be shown whole.
pub(super) fn changed(a: &str, b: &str) -> Vec<String> {
    let mut shown = Vec::new();
    let is_short = |text: &str| text.escape_debug().count() + 2 <= LINE_CHARS_MAX;
    if is_short(a) && is_short(b) {
        return shown;
    }

    let [a, b] = [a, b].map(|text| Vec::from_iter(text.split('\n')));
    let mut old_position = 0;
    let mut new_position = 0;
    while (old_position < a.len() || new_position < b.len()) && shown.len() <= LINES_MAX {
        let old = &a[old_position.min(a.len())..];
        let new = &b[new_position.min(b.len())..];

        // Find the fewest lines to skip until the texts agree again, or both have ended.
        let mut skips =
            (0..=LINES_MAX).flat_map(|sum| (0..=sum).map(move |removed| (removed, sum - removed)));
        let skip = skips.find(|(removed, added)| old.get(*removed) == new.get(*added));
        // Without a common line nearby, take enough lines of both texts to fill the output.
        let (removed, added) = skip.unwrap_or((LINES_MAX / 2 + 1, LINES_MAX + 1));
        let old = &old[..removed.min(old.len())];
        let new = &new[..added.min(new.len())];

        for (sign, first, lines, others) in
            [('-', old_position, old, new), ('+', new_position, new, old)]
        {
            for (at, line) in lines.iter().enumerate() {
                let text = excerpt(line, others.get(at).unwrap_or(&""));
                shown.push(format!("{sign}{}: {text}", first + at + 1));
            }
        }

        // The line on which the texts agree is skipped too.
        let common = usize::from(skip.is_some());
        old_position += old.len() + common;
        new_position += new.len() + common;
    }

    if shown.len() > LINES_MAX {
        shown.truncate(LINES_MAX);
        shown.push("and more lines".to_owned());
    }
    shown
}

/// Returns a line, or the part of a long one in which it first differs from `other`.
fn excerpt(line: &str, other: &str) -> String {
    let same = line.chars().zip(other.chars()).take_while(|(a, b)| a == b);
    let skipped_chars = same.count().saturating_sub(CONTEXT_CHARS);
    let start = line.char_indices().nth(skipped_chars);
    match start.filter(|(at, _)| *at > 0 && line.len() > LINE_CHARS_MAX) {
        Some((at, _)) => format!("...{}", printable(&line.as_bytes()[at..], LINE_CHARS_MAX)),
        None => printable(line.as_bytes(), LINE_CHARS_MAX),
    }
}
