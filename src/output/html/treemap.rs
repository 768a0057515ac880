//! A zoomable treemap.
//!
//! Each item that can be zoomed into has a panel of its own. A tile links to its panel, and the
//! style sheet shows only the panel that the URL's fragment names, so the Back button zooms out.

use super::{Markup, escape, legend};
use std::collections::BinaryHeap;

/// The number of panels. The largest items get them.
const PANELS_MAX: usize = 400;
/// The aspect ratio of a panel, as in the style sheet.
const PANEL_ASPECT: f64 = 2.0;
/// The share of a panel from which a tile shows its children.
const NESTED_SHARE_MIN: f64 = 0.02;
/// The share of a panel below which a tile is too small for text.
const LABELED_SHARE_MIN: f64 = 0.002;

/// A part of the whole.
pub(crate) struct Item {
    pub(crate) name: String,
    /// The text below the name.
    pub(crate) summary: String,
    /// The text in the tooltip, and above the item's panel.
    pub(crate) details: String,
    /// The item's area, which must be positive.
    pub(crate) weight: u64,
    /// The index of the item's color in the legend.
    pub(crate) heat: usize,
    /// The parts, largest first. Their weights add up to the item's.
    pub(crate) children: Vec<Item>,
}

#[derive(Debug, Clone, Copy)]
struct Tile {
    x: f64,
    y: f64,
    width: f64,
    height: f64,
}

/// An item that may get a panel. Candidates are ordered by weight first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Candidate {
    weight: u64,
    /// The index of the parent's panel.
    parent: usize,
    /// The item's index among the parent's children.
    index: usize,
}

/// An item with a panel.
struct Panel<'a> {
    item: &'a Item,
    /// The index of the parent's panel.
    parent: Option<usize>,
}

/// Draws the treemap of `root`. `heats` names the five colors, from cold to hot.
pub(crate) fn draw(root: &Item, heats: [&str; 5]) -> Markup {
    let panels = choose_panels(root);
    let mut html = "<figure class=\"treemap\">\n".to_owned();
    // The root's panel is shown by default, and must be hidden when the URL names another. A CSS
    // selector can reach only the siblings after the named panel, so the root comes last.
    for (index, panel) in panels.iter().enumerate().rev() {
        let ancestors = std::iter::successors(Some(index), |index| panels[*index].parent);
        let link = |index: usize| {
            let name = escape(&panels[index].item.name);
            format!("<a href=\"#zoom{index}\">{name}</a> ")
        };
        let mut links: Vec<_> = ancestors.map(link).collect();
        links.reverse();
        html += &format!(
            "<section id=\"zoom{index}\"><nav>{}<span>{}</span></nav><div class=\"tiles\">\n{}</div></section>\n",
            links.concat(),
            escape(&panel.item.details),
            tiles(panel.item, PANEL_ASPECT, 1.0, Some(&panels))
        );
    }

    let heats = heats.into_iter().enumerate();
    html += &legend(heats.map(|(heat, name)| (format!("heat{heat}"), name)));
    Markup(html + "</figure>\n")
}

/// Returns the largest items that have children, each after its parent.
fn choose_panels(root: &Item) -> Vec<Panel<'_>> {
    let mut panels = Vec::new();
    let mut next = Some(Panel {
        item: root,
        parent: None,
    });
    let mut candidates = BinaryHeap::<Candidate>::new();
    while panels.len() < PANELS_MAX
        && let Some(panel) = next
    {
        let children = panel.item.children.iter().enumerate();
        let zoomable = children.filter(|(_, child)| !child.children.is_empty());
        candidates.extend(zoomable.map(|(index, child)| Candidate {
            weight: child.weight,
            parent: panels.len(),
            index,
        }));
        panels.push(panel);

        next = candidates.pop().map(|Candidate { parent, index, .. }| {
            let item: &Item = panels[parent].item;
            Panel {
                item: &item.children[index],
                parent: Some(parent),
            }
        });
    }
    panels
}

/// Draws the children of `item` in a box that covers `share` of a panel. Tiles directly in a panel
/// are given `panels`, to link to them.
fn tiles(item: &Item, aspect: f64, share: f64, panels: Option<&[Panel<'_>]>) -> String {
    let weights: Vec<_> = item
        .children
        .iter()
        .map(|child| child.weight as f64)
        .collect();
    let mut html = String::new();
    for (child, tile) in item.children.iter().zip(squarify(&weights, aspect)) {
        let share = share * child.weight as f64 / item.weight as f64;
        let is_child = |panel: &Panel<'_>| std::ptr::eq(panel.item, child);
        let (tag, link) = match panels.and_then(|panels| panels.iter().position(is_child)) {
            Some(index) => ("a", format!(" href=\"#zoom{index}\"")),
            None => ("div", String::new()),
        };

        let name = escape(&child.name);
        let details = escape(&child.details);
        let [x, width] = [tile.x, tile.width].map(|length| 100.0 * length / aspect);
        let [y, height] = [tile.y, tile.height].map(|length| 100.0 * length);
        html += &format!(
            "<{tag}{link} class=\"heat{}\" title=\"{name}: {details}\" \
             style=\"left:{x:.2}%;top:{y:.2}%;width:{width:.2}%;height:{height:.2}%\">",
            child.heat
        );

        if share >= LABELED_SHARE_MIN {
            html += &format!("<p><b>{name}</b> {}</p>", escape(&child.summary));
        }
        if panels.is_some() && share >= NESTED_SHARE_MIN && !child.children.is_empty() {
            let nested = tiles(child, tile.width / tile.height, share, None);
            html += &format!("<div class=\"tiles\">\n{nested}</div>");
        }
        html += &format!("</{tag}>\n");
    }
    html
}

/// Divides a box of height 1 and width `aspect` in proportion to `weights`, into tiles that are
/// nearly square. This is the squarified layout of Bruls, Huizing and van Wijk: each strip along
/// the shorter side takes tiles for as long as its worst aspect ratio improves.
fn squarify(weights: &[f64], aspect: f64) -> Vec<Tile> {
    let total: f64 = weights.iter().sum();
    let areas: Vec<_> = weights
        .iter()
        .map(|weight| weight * aspect / total)
        .collect();

    let mut free = Tile {
        x: 0.0,
        y: 0.0,
        width: aspect,
        height: 1.0,
    };
    let mut tiles = Vec::new();
    let mut unplaced = areas.as_slice();
    while !unplaced.is_empty() {
        let shorter_side = free.width.min(free.height).max(f64::EPSILON);
        let thickness = |strip: &[f64]| strip.iter().sum::<f64>() / shorter_side;
        let worst_ratio = |strip: &[f64]| {
            let square = thickness(strip).powi(2);
            let ratios = strip.iter().map(|area| (area / square).max(square / area));
            ratios.fold(0.0, f64::max)
        };
        let strip_tiles = (1..unplaced.len())
            .find(|n| worst_ratio(&unplaced[..=*n]) > worst_ratio(&unplaced[..*n]));
        let (strip, others) = unplaced.split_at(strip_tiles.unwrap_or(unplaced.len()));

        let strip_thickness = thickness(strip);
        let is_column = free.width >= free.height;
        let mut offset = 0.0;
        for length in strip.iter().map(|area| area / strip_thickness) {
            tiles.push(if is_column {
                Tile {
                    x: free.x,
                    y: free.y + offset,
                    width: strip_thickness,
                    height: length,
                }
            } else {
                Tile {
                    x: free.x + offset,
                    y: free.y,
                    width: length,
                    height: strip_thickness,
                }
            });
            offset += length;
        }

        if is_column {
            free.x += strip_thickness;
            free.width -= strip_thickness;
        } else {
            free.y += strip_thickness;
            free.height -= strip_thickness;
        }
        unplaced = others;
    }
    tiles
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};

    #[test]
    fn tiles_fill_the_box_in_proportion_without_overlap() {
        const ERROR: f64 = 1e-9;
        let mut random = SmallRng::seed_from_u64(1);
        for count in 1..60 {
            let weight = |_| 2f64.powi(random.random_range(0..20));
            let mut weights: Vec<_> = (0..count).map(weight).collect();
            weights.sort_by(|a, b| b.total_cmp(a));
            let total: f64 = weights.iter().sum();
            let tiles = squarify(&weights, 2.0);
            assert_eq!(tiles.len(), count);
            for (index, a) in tiles.iter().enumerate() {
                assert!((a.width * a.height - 2.0 * weights[index] / total).abs() < ERROR);
                assert!(a.x + a.width < 2.0 + ERROR && a.y + a.height < 1.0 + ERROR);
                for b in &tiles[..index] {
                    let across = (a.x + a.width).min(b.x + b.width) - a.x.max(b.x);
                    let down = (a.y + a.height).min(b.y + b.height) - a.y.max(b.y);
                    assert!(across.min(down) < ERROR, "{a:?} overlaps {b:?}");
                }
            }
        }
    }

    #[test]
    fn equal_weights_become_squares() {
        for tile in squarify(&[1.0; 8], 2.0) {
            assert_eq!((tile.width, tile.height), (0.5, 0.5));
        }
    }
}
