//! Line charts in SVG.

use super::{Markup, escape, legend};

/// The size of the picture, and the edges of the plot within it.
const WIDTH: f64 = 560.0;
const HEIGHT: f64 = 320.0;
const LEFT: f64 = 64.0;
const RIGHT: f64 = WIDTH - 32.0;
const TOP: f64 = 28.0;
const BOTTOM: f64 = HEIGHT - 44.0;
/// The number of series colors in the style sheet.
const COLORS: usize = 6;
/// The most intervals between the ticks of a linear axis.
const INTERVALS_MAX: f64 = 6.0;

/// How an axis is drawn. Its range follows from the data.
pub(crate) struct Axis {
    pub(crate) title: &'static str,
    /// Whether the ticks are powers of ten. Such an axis shows values below 1 as 1.
    pub(crate) is_logarithmic: bool,
    /// Formats the value of a tick.
    pub(crate) label: fn(f64) -> String,
}

/// Lines that share a name and a color.
pub(crate) struct Series<'a> {
    pub(crate) name: &'a str,
    pub(crate) lines: Vec<Vec<(f64, f64)>>,
}

/// An axis fitted to its values.
struct Scale<'a> {
    axis: &'a Axis,
    /// At least two values, the first and last of which are the ends of the axis.
    ticks: Vec<f64>,
}

impl<'a> Scale<'a> {
    fn new(axis: &'a Axis, values: impl Iterator<Item = f64> + Clone) -> Self {
        let high = values.clone().fold(1.0, f64::max);
        let ticks = if axis.is_logarithmic {
            let first = values.fold(high, f64::min).max(1.0).log10().floor() as i32;
            let last = (high.log10().ceil() as i32).max(first + 1);
            (first..=last).map(|power| 10f64.powi(power)).collect()
        } else {
            // Choose the smallest round step, such as 10, 20, 50 or 100, that needs no more than
            // `INTERVALS_MAX` intervals.
            let decade = 10f64.powf((high / INTERVALS_MAX).log10().floor());
            let mut steps = [1.0, 2.0, 5.0].into_iter().map(|factor| factor * decade);
            let step = steps.find(|step| high / step <= INTERVALS_MAX);
            let step = step.unwrap_or(10.0 * decade).max(1.0);
            (0..=(high / step).ceil() as u32)
                .map(|tick| f64::from(tick) * step)
                .collect()
        };
        Self { axis, ticks }
    }

    /// Returns the coordinate of `value` on an axis whose ends are at `from` and `to`.
    fn place(&self, value: f64, from: f64, to: f64) -> f64 {
        let scaled = |value: f64| {
            if self.axis.is_logarithmic {
                value.max(1.0).log10()
            } else {
                value
            }
        };
        let value = scaled(value);
        let low = scaled(self.ticks[0]);
        let high = scaled(self.ticks[self.ticks.len() - 1]);
        from + (to - from) * (value - low) / (high - low)
    }

    fn labels(&self) -> impl Iterator<Item = (f64, String)> {
        let ticks = self.ticks.iter();
        ticks.map(|tick| (*tick, escape(&(self.axis.label)(*tick))))
    }
}

/// Draws a line chart with a legend.
pub(crate) fn lines(x: &Axis, y: &Axis, series: &[Series<'_>]) -> Markup {
    let points = series.iter().flat_map(|series| &series.lines).flatten();
    let x_scale = Scale::new(x, points.clone().map(|point| point.0));
    let y_scale = Scale::new(y, points.map(|point| point.1));

    let x_title = escape(x.title);
    let y_title = escape(y.title);
    let mut svg = format!(
        "<figure><svg viewBox=\"0 0 {WIDTH} {HEIGHT}\" role=\"img\" aria-label=\"{y_title}\">\n\
         <text class=\"title\" x=\"0\" y=\"14\">{y_title}</text>\n\
         <text x=\"{:.0}\" y=\"{:.0}\" text-anchor=\"middle\">{x_title}</text>\n",
        (LEFT + RIGHT) / 2.0,
        HEIGHT - 6.0
    );

    for (tick, label) in x_scale.labels() {
        let x = x_scale.place(tick, LEFT, RIGHT);
        svg += &format!(
            "<path d=\"M{x:.1} {TOP}V{BOTTOM}\"/>\
             <text x=\"{x:.1}\" y=\"{BOTTOM}\" dy=\"17\" text-anchor=\"middle\">{label}</text>\n"
        );
    }
    for (tick, label) in y_scale.labels() {
        let y = y_scale.place(tick, BOTTOM, TOP);
        svg += &format!(
            "<path d=\"M{LEFT} {y:.1}H{RIGHT}\"/>\
             <text x=\"{LEFT}\" y=\"{y:.1}\" dx=\"-6\" dy=\"4\" text-anchor=\"end\">{label}</text>\n"
        );
    }

    let classes = || (0..COLORS).cycle().map(|color| format!("series{color}"));
    for (class, series) in classes().zip(series) {
        let name = escape(series.name);
        for line in &series.lines {
            // The first point is repeated, so that a line with one point shows as a dot.
            let places = line.first().into_iter().chain(line).map(|(x, y)| {
                let x = x_scale.place(*x, LEFT, RIGHT);
                let y = y_scale.place(*y, BOTTOM, TOP);
                format!("{x:.1},{y:.1} ")
            });
            let places: String = places.collect();
            svg += &format!(
                "<polyline class=\"{class}\" points=\"{places}\"><title>{name}</title></polyline>\n"
            );
        }
    }

    let legend = legend(classes().zip(series.iter().map(|series| series.name)));
    Markup(format!("{svg}</svg>{legend}</figure>\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ticks_are_round_and_cover_the_values() {
        let ticks = |is_logarithmic, values: &[f64]| {
            let axis = Axis {
                title: "",
                is_logarithmic,
                label: |_| String::new(),
            };
            Scale::new(&axis, values.iter().copied()).ticks
        };
        assert_eq!(ticks(false, &[]), [0.0, 1.0]);
        assert_eq!(ticks(false, &[3.0, 130.0]), [0.0, 50.0, 100.0, 150.0]);
        assert_eq!(ticks(true, &[0.0]), [1.0, 10.0]);
        assert_eq!(ticks(true, &[250.0, 30.0]), [10.0, 100.0, 1000.0]);
    }
}
