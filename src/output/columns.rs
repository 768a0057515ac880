//! Text tables, and how they fit into a narrow terminal.

use super::terminal;
use comfy_table::{CellAlignment, ColumnConstraint, ContentArrangement, presets};

/// The number of spaces between two columns.
const GAP: u16 = 2;

/// The columns that a narrow terminal drops first, in this order, whichever table has them. The
/// other columns of numbers follow, from the right.
const LEAST_IMPORTANT: [&str; 14] = [
    "INDEX",
    "TERM",
    "ID",
    "LATENCY",
    "VERSION",
    "PEER URLS",
    "P95",
    "P90",
    "MEAN",
    "RUNS",
    "LEASED",
    "AVERAGE",
    "SHARE",
    "KEYS/S",
];

/// A text table.
///
/// It has no borders, so that `awk` and `cut` can parse it. A file or a pipe gets every column, and
/// one line for each row. A terminal that is too narrow loses the least important columns, and long
/// text continues on the next line of its cell. No cell is ever cut.
#[derive(Debug)]
pub struct Table {
    columns: Vec<Column>,
    rows: Vec<Vec<String>>,
}

#[derive(Debug)]
struct Column {
    name: String,
    number: bool,
}

/// Returns an empty table. Columns listed in `numbers` are right-aligned.
pub fn table(columns: &[&str], numbers: &[&str]) -> Table {
    let column = |name: &&str| Column {
        name: (*name).to_owned(),
        number: numbers.contains(name),
    };
    Table {
        columns: columns.iter().map(column).collect(),
        rows: Vec::new(),
    }
}

impl Table {
    /// Adds a row: one cell per column.
    pub fn add_row<C: Into<String>>(&mut self, cells: impl IntoIterator<Item = C>) -> &mut Self {
        self.rows.push(cells.into_iter().map(Into::into).collect());
        self
    }

    /// Renders the table, fitted to the terminal if stdout is one.
    pub fn draw(&self) -> String {
        self.draw_within(terminal::width())
    }

    fn draw_within(&self, width: Option<usize>) -> String {
        let mut table = comfy_table::Table::new();
        table
            .load_style(presets::NOTHING)
            .set_header(self.columns.iter().map(|column| &column.name))
            .add_rows(&self.rows);
        for (drawn, column) in table.column_iter_mut().zip(&self.columns) {
            drawn.set_padding((0, GAP));
            if column.number {
                drawn.set_cell_alignment(CellAlignment::Right);
            }
        }

        let Some(width) = width else {
            return table.trim_fmt();
        };

        // The gap behind the last column is trimmed, so it needs no room.
        let width = u16::try_from(width).unwrap_or(u16::MAX).saturating_add(GAP);
        let dropped = self.dropped_columns(&table.column_max_content_widths(), width);
        table
            .set_content_arrangement(ContentArrangement::Dynamic)
            .set_width(width);

        let mut dropped_names = Vec::new();
        for (index, (drawn, column)) in table.column_iter_mut().zip(&self.columns).enumerate() {
            if dropped.contains(&index) {
                drawn.set_constraint(ColumnConstraint::Hidden);
                dropped_names.push(column.name.as_str());
            } else if column.number {
                drawn.set_constraint(ColumnConstraint::ContentWidth);
            }
        }

        let text = table.trim_fmt();
        if dropped_names.is_empty() {
            return text;
        }
        format!("{text}\n(no room for {})", dropped_names.join(", "))
    }

    /// Returns the indexes of the columns to leave out, so that the others fit into `width`.
    fn dropped_columns(&self, content_widths: &[u16], width: u16) -> Vec<usize> {
        // One long name must not crowd out all numbers, so text claims at most half of the width.
        let claim = |index: usize| {
            let mut claimed = content_widths[index];
            if !self.columns[index].number {
                claimed = claimed.min(width / 2);
            }
            usize::from(claimed) + usize::from(GAP)
        };

        // The first column says what a row is about, so it always stays. So does other text, which
        // may be a key or a warning.
        let later_columns = || self.columns.iter().enumerate().skip(1);
        let named = LEAST_IMPORTANT
            .iter()
            .filter_map(|name| later_columns().find(|(_, column)| column.name == *name));
        let numbers = later_columns().rev().filter(|(_, column)| column.number);

        let mut needed: usize = (0..self.columns.len()).map(claim).sum();
        let mut dropped = Vec::new();
        for (index, _) in named.chain(numbers) {
            if needed > usize::from(width) && !dropped.contains(&index) {
                needed -= claim(index);
                dropped.push(index);
            }
        }
        dropped
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample() -> Table {
        let columns = ["NAME", "TERM", "KEYS", "SIZE", "NOTE"];
        let mut table = table(&columns, &columns[1..4]);
        table
            .add_row(["a", "2", "7", "1 B", "-"])
            .add_row(["b", "2", "1234", "10 B", "long"]);
        table
    }

    #[test]
    fn numbers_are_aligned_right() {
        let lines = [
            "NAME  TERM  KEYS  SIZE  NOTE",
            "a        2     7   1 B  -",
            "b        2  1234  10 B  long",
        ];
        assert_eq!(sample().draw_within(None), lines.join("\n"));
        assert_eq!(sample().draw_within(Some(28)), lines.join("\n"));
    }

    #[test]
    fn a_narrow_terminal_loses_the_least_important_columns_and_names_them() {
        assert_eq!(
            sample().draw_within(Some(27)),
            "NAME  KEYS  SIZE  NOTE\na        7   1 B  -\nb     1234  10 B  long\n\
             (no room for TERM)"
        );
        assert_eq!(
            sample().draw_within(Some(21)),
            "NAME  KEYS  NOTE\na        7  -\nb     1234  long\n(no room for TERM, SIZE)"
        );
    }

    #[test]
    fn a_long_key_is_whole_and_leaves_room_for_its_numbers() {
        let key = "k".repeat(100);
        let mut table = table(&["PREFIX", "SIZE"], &["SIZE"]);
        table.add_row([key.as_str(), "10 B"]);
        assert!(table.draw_within(None).contains(&key));

        let narrow = table.draw_within(Some(40));
        assert!(narrow.lines().all(|line| line.len() <= 40), "{narrow}");
        assert_eq!(narrow.matches('k').count(), 100, "{narrow}");
        assert!(narrow.contains("10 B"), "{narrow}");
    }
}
