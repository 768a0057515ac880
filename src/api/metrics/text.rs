//! Prometheus's text format, version 0.0.4.

use crate::stats::Distribution;
use std::fmt::{Display, Write};

/// The content type of a `Page`.
pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";
/// Nanoseconds per second.
const NANOSECONDS: f64 = 1e9;

/// A metrics page being rendered.
#[derive(Debug, Default)]
pub struct Page(String);

impl Page {
    /// Writes a counter.
    pub fn counter(&mut self, name: &str, help: &str, value: u64) {
        self.family(name, "counter", help);
        self.sample(name, &[], value);
    }

    /// Writes a gauge.
    pub fn gauge(&mut self, name: &str, help: &str, value: impl Display) {
        self.family(name, "gauge", help);
        self.sample(name, &[], value);
    }

    /// Writes an info metric: a gauge of 1 with `text` as a label value.
    pub fn info(&mut self, name: &str, help: &str, label: &str, text: impl Display) {
        self.family(name, "gauge", help);
        self.sample(name, &[(label, &text.to_string())], 1);
    }

    /// Writes a histogram of unitless values.
    pub fn histogram(&mut self, name: &str, help: &str, distribution: &Distribution) {
        self.scaled(name, help, distribution, 1.0);
    }

    /// Writes a histogram of durations, converted from nanoseconds to seconds.
    pub fn times(&mut self, name: &str, help: &str, distribution: &Distribution) {
        self.scaled(name, help, distribution, NANOSECONDS);
    }

    fn scaled(&mut self, name: &str, help: &str, distribution: &Distribution, scale: f64) {
        self.family(name, "histogram", help);
        self.buckets(name, &[], distribution, scale);
    }

    /// Writes one labelled series of a duration histogram, converted from nanoseconds to seconds.
    pub fn times_of(&mut self, name: &str, labels: &[(&str, &str)], distribution: &Distribution) {
        self.buckets(name, labels, distribution, NANOSECONDS);
    }

    fn buckets(
        &mut self,
        name: &str,
        labels: &[(&str, &str)],
        distribution: &Distribution,
        scale: f64,
    ) {
        let bucket = format!("{name}_bucket");
        for (bound, count) in &distribution.up_to {
            let bound = (*bound as f64 / scale).to_string();
            self.sample(&bucket, &[labels, &[("le", &bound)]].concat(), count);
        }
        self.sample(
            &bucket,
            &[labels, &[("le", "+Inf")]].concat(),
            distribution.count,
        );
        self.sample(
            &format!("{name}_sum"),
            labels,
            distribution.sum as f64 / scale,
        );
        self.sample(&format!("{name}_count"), labels, distribution.count);
    }

    /// Writes the `HELP` and `TYPE` lines of a metric family.
    pub fn family(&mut self, name: &str, kind: &str, help: &str) {
        // Writing to a string cannot fail.
        let _ = writeln!(self.0, "# HELP {name} {help}\n# TYPE {name} {kind}");
    }

    /// Writes one sample.
    pub fn sample(&mut self, name: &str, labels: &[(&str, &str)], value: impl Display) {
        self.0 += name;
        for (index, (label, text)) in labels.iter().enumerate() {
            let separator = if index == 0 { '{' } else { ',' };
            let _ = write!(self.0, "{separator}{label}=\"{}\"", escaped(text));
        }
        let end = if labels.is_empty() { "" } else { "}" };
        let _ = writeln!(self.0, "{end} {value}");
    }

    /// Returns the rendered page.
    pub fn into_text(self) -> String {
        self.0
    }
}

fn escaped(text: &str) -> String {
    let text = text.replace('\\', "\\\\").replace('"', "\\\"");
    text.replace('\n', "\\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stats::Histogram;
    use std::time::Duration;

    #[test]
    fn page_uses_prometheus_text_format() {
        let mut page = Page::default();
        page.counter("a_total", "How many.", 3);
        page.family("b", "gauge", "What.");
        page.sample("b", &[("x", "1"), ("y", "a\"b\\c\nd")], 0.5);
        let times = Histogram::of_times(Duration::from_millis(1), 2);
        times.note_time(Duration::from_millis(2));
        times.note_time(Duration::from_millis(500));
        page.times("c_seconds", "How long.", &times.get());
        let expected = r#"# HELP a_total How many.
# TYPE a_total counter
a_total 3
# HELP b What.
# TYPE b gauge
b{x="1",y="a\"b\\c\nd"} 0.5
# HELP c_seconds How long.
# TYPE c_seconds histogram
c_seconds_bucket{le="0.001"} 0
c_seconds_bucket{le="0.002"} 1
c_seconds_bucket{le="+Inf"} 2
c_seconds_sum 0.502
c_seconds_count 2
"#;
        assert_eq!(page.into_text(), expected);
    }
}
