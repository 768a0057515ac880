//! The full-screen view.

use super::tables::{self, Grid};
use super::{Sample, Sampler};
use crate::output::bytes;
use anyhow::{Context, Result};
use futures_util::{StreamExt, stream};
use ratatui::Frame;
use ratatui::crossterm::event::{self, Event, KeyCode, KeyModifiers};
use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Rect};
use ratatui::style::{Color, Style, Stylize};
use ratatui::text::Line;
use ratatui::widgets::{Block, LineGauge, Paragraph, RenderDirection, Row, Sparkline, Table, Wrap};
use std::collections::VecDeque;
use std::pin::pin;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::sleep;

/// The number of request rates kept for the graph, one per column.
const HISTORY_MAX: usize = 1024;
/// The number of problems shown.
const PROBLEMS_MAX: usize = 4;
/// The width from which requests and prefixes are side by side.
const WIDE: u16 = 110;
const COLUMN_SPACING: u16 = 2;
/// The lines that a table needs besides its rows: two borders and the header.
const TABLE_FRAME_LINES: u16 = 3;

/// Leaves raw mode and the alternate screen when dropped, also after an error or a signal.
struct RestoreTerminal;

impl Drop for RestoreTerminal {
    fn drop(&mut self) {
        // This fails only if the terminal is gone.
        let _ = ratatui::try_restore();
    }
}

/// Shows samples until the user quits.
pub async fn show(sampler: Sampler<'_>, mut sample: Sample, interval: Duration) -> Result<()> {
    let writes = sampler.writes;
    // A key press makes `select!` drop the future that waits for the next sample. The stream keeps
    // the sample in progress, so that the key neither loses it nor restarts the interval.
    let mut samples = pin!(stream::unfold(sampler, |mut sampler| async move {
        sleep(interval.saturating_sub(sampler.sampled_at.elapsed())).await;
        Some((sampler.sample().await, sampler))
    }));

    let _restore = RestoreTerminal;
    let mut terminal = ratatui::try_init().context("cannot use the terminal: try --once")?;
    let mut input = read_input();

    // The newest rate comes first.
    let mut history = VecDeque::new();
    loop {
        terminal.draw(|frame| draw(frame, &sample, &history, writes.depth()))?;
        tokio::select! {
            Some(next) = samples.next() => {
                history.truncate(HISTORY_MAX - 1);
                history.push_front(next.requests_per_second.round() as u64);
                sample = next;
            }
            event = input.recv() => match event {
                Some(Event::Key(key)) => match key.code {
                    KeyCode::Char('q') | KeyCode::Esc => return Ok(()),
                    KeyCode::Char('c') if key.modifiers == KeyModifiers::CONTROL => return Ok(()),
                    KeyCode::Char('+' | '=') => writes.change_depth(1),
                    KeyCode::Char('-') => writes.change_depth(-1),
                    _ => {}
                },
                // A resize needs only a redraw.
                Some(_) => {}
                None => return Ok(()),
            },
        }
    }
}

/// Reads terminal events on a thread, which ends with the process.
fn read_input() -> mpsc::Receiver<Event> {
    let (sender, receiver) = mpsc::channel(1);
    std::thread::spawn(move || {
        while let Ok(event) = event::read() {
            if sender.blocking_send(event).is_err() {
                return;
            }
        }
    });
    receiver
}

fn draw(frame: &mut Frame<'_>, sample: &Sample, history: &VecDeque<u64>, depth: usize) {
    let problems = tables::problems(sample).take(PROBLEMS_MAX);
    let problems: Vec<_> = problems.map(|problem| Line::from(problem).red()).collect();
    // Estimate the rows that the wrapped problems need. Lines break between words, so this counts
    // on filling only four fifths of each row. The added 1 prevents a division by zero.
    let row_width = usize::from(frame.area().width) * 4 / 5 + 1;
    let problem_rows: usize = problems
        .iter()
        .map(|line| line.width().div_ceil(row_width))
        .sum();

    let clients_height = match sample.clients.len() as u16 {
        0 => 0,
        rows => (rows + TABLE_FRAME_LINES).min(frame.area().height / 4),
    };
    let [members, size, problems_area, graph, details, clients, help] = Layout::vertical([
        Length(sample.members.len() as u16 + TABLE_FRAME_LINES),
        Length(1),
        Length(problem_rows.min(usize::from(frame.area().height / 2)) as u16),
        Length((frame.area().height / 5).min(8)),
        Fill(1),
        Length(clients_height),
        Length(1),
    ])
    .areas(frame.area());

    draw_grid(frame, members, " Members ", tables::members(sample));
    draw_size(frame, size, sample);
    frame.render_widget(
        Paragraph::new(problems).wrap(Wrap { trim: true }),
        problems_area,
    );
    draw_graph(frame, graph, sample, history);

    let [requests, prefixes] = if details.width >= WIDE {
        Layout::horizontal([Length(56), Fill(1)]).areas(details)
    } else {
        Layout::vertical([Fill(1), Fill(1)]).areas(details)
    };
    draw_grid(frame, requests, " Requests ", tables::requests(sample));
    // Prefixes and tenants share one area. The prefixes cover only the instance of this connection,
    // so the tenants of the server are shown while that instance has no writes.
    let (title, grid) = if sample.prefixes.is_empty() && !sample.tenants.is_empty() {
        (" Busiest tenants ", tables::tenants(sample))
    } else {
        (" Busiest prefixes ", tables::prefixes(sample))
    };
    draw_grid(frame, prefixes, title, grid);

    draw_grid(frame, clients, " Busiest clients ", tables::clients(sample));
    let keys = format!(" q: quit   +/-: prefix depth ({depth})");
    frame.render_widget(Line::from(keys).dim(), help);
}

/// Draws the size of the member that is closest to its quota.
fn draw_size(frame: &mut Frame<'_>, area: Rect, sample: &Sample) {
    let share = |(size, quota): (u64, u64)| size as f64 / quota as f64;
    let sizes = sample
        .members
        .iter()
        .filter_map(|member| member.counted_bytes.zip(member.quota_bytes));
    let Some(fullest) = sizes.max_by(|a, b| share(*a).total_cmp(&share(*b))) else {
        return;
    };

    let color = match share(fullest) {
        ..0.7 => Color::Green,
        ..0.9 => Color::Yellow,
        _ => Color::Red,
    };
    let (size, quota) = fullest;
    let gauge = LineGauge::default()
        .label(format!(" Size: {} of {}", bytes(size), bytes(quota)))
        .ratio(share(fullest).min(1.0))
        .filled_symbol("█")
        .unfilled_symbol("░")
        .filled_style(Style::new().fg(color))
        .unfilled_style(Style::new().dim());
    frame.render_widget(gauge, area);
}

fn draw_graph(frame: &mut Frame<'_>, area: Rect, sample: &Sample, history: &VecDeque<u64>) {
    // The graph has one rate in each column between its two borders.
    let visible = || {
        history
            .iter()
            .copied()
            .take(area.width.saturating_sub(2).into())
    };
    let title = format!(
        " Requests per second: {} (peak {}) ",
        tables::rate(sample.requests_per_second),
        visible().max().unwrap_or_default()
    );

    let block = Block::bordered().title(title.bold());
    let graph = Sparkline::default()
        .data(visible())
        .direction(RenderDirection::RightToLeft)
        .cyan();
    frame.render_widget(graph, block.inner(area));
    frame.render_widget(block, area);
}

/// Draws a table, without the columns on the right that do not fit. The first column gets the width
/// that the others leave. Long names in it must not crowd those out, so at most half of the width
/// is reserved for it.
fn draw_grid(frame: &mut Frame<'_>, area: Rect, title: &str, grid: Grid) {
    let block = Block::bordered().title(title.bold());
    let width_of = |column: usize| {
        let cells = grid
            .rows
            .iter()
            .map(|row| Line::from(row[column].as_str()).width());
        cells.fold(grid.columns[column].len(), usize::max) as u16
    };

    let available = block.inner(area).width;
    let mut used = width_of(0).min(available / 2);
    let fitting = (1..grid.columns.len()).map(width_of).take_while(|width| {
        used += width + COLUMN_SPACING;
        used <= available
    });
    let widths: Vec<_> = [Fill(1)].into_iter().chain(fitting.map(Length)).collect();

    let row = |cells: Vec<String>| {
        let cells = cells.into_iter().take(widths.len()).enumerate();
        Row::new(cells.map(|(column, cell)| {
            if column < grid.text_columns {
                Line::from(cell)
            } else {
                Line::from(cell).right_aligned()
            }
        }))
    };
    let header = row(grid.columns.iter().map(ToString::to_string).collect());
    let table = Table::new(grid.rows.iter().cloned().map(row), widths.clone())
        .header(header.reversed())
        .column_spacing(COLUMN_SPACING)
        .block(block);
    frame.render_widget(table, area);
}
