//! Draws the protein as a chain of beads. The model has no coordinates, so the picture is a spring
//! layout in which the formed contacts pull residues together.

use crate::contacts::ContactMap;

/// The picture's width and height, in pixels.
pub const SIDE: u16 = 192;

const BACKGROUND: Rgb = [13, 12, 22];
const CONTACT: Rgb = [44, 62, 84];
const BOND: Rgb = [164, 162, 186];
const DISORDERED: Rgb = [112, 110, 134];
/// The colours of the first and the last residue when they are native.
const ENDS: [Rgb; 2] = [[70, 200, 235], [255, 170, 60]];

/// The relaxation steps before each picture.
const STEPS: u32 = 60;
/// Lengths, in units of the bond between neighbours.
const CONTACT_LENGTH: f32 = 1.9;
const REPULSION_RANGE: f32 = 2.2;
const BEAD_RADIUS: f32 = 0.36;

type Rgb = [u8; 3];
type Point = [f32; 2];

/// The positions of the residues, which change gradually from picture to picture.
#[derive(Debug)]
pub struct Chain {
    beads: Vec<Point>,
    contacts: Vec<(usize, usize)>,
}

impl Chain {
    /// A bent chain.
    #[must_use]
    pub fn new(map: &ContactMap) -> Self {
        let place = |at: u16| {
            let at = f32::from(at);
            [0.7 * at, 2.5 * (0.4 * at).sin()]
        };
        let beads = (0..).take(map.residues() as usize).map(place).collect();
        Self { beads, contacts: map.pairs().map(|(a, b)| (a as usize, b as usize)).collect() }
    }

    /// The pixels, row by row, of the chain whose native residues are the bits of `native`.
    pub fn draw(&mut self, native: u128) -> Vec<Rgb> {
        let is_native = |at: usize| native >> at & 1 == 1;
        let formed = self.contacts.iter().copied().filter(|(a, b)| (*a..=*b).all(is_native));
        let formed: Vec<_> = formed.collect();
        (0..STEPS).for_each(|_| self.relax(&formed));
        let (points, scale) = self.fit();
        let mut canvas = Canvas(vec![BACKGROUND; usize::from(SIDE).pow(2)]);
        formed.iter().for_each(|(a, b)| canvas.line(points[*a], points[*b], 0.6, CONTACT));
        points.windows(2).for_each(|bond| canvas.line(bond[0], bond[1], 1.2, BOND));
        for (at, point) in points.iter().enumerate() {
            let along = at as f32 / points.len() as f32;
            let colour = if is_native(at) { mix(ENDS[0], ENDS[1], along) } else { DISORDERED };
            canvas.disc(*point, BEAD_RADIUS * scale, colour);
        }
        canvas.0
    }

    fn relax(&mut self, formed: &[(usize, usize)]) {
        for b in 1..self.beads.len() {
            for a in 0..b - 1 {
                if distance(self.beads[a], self.beads[b]) < REPULSION_RANGE {
                    self.spring((a, b), REPULSION_RANGE, 0.1);
                }
            }
        }
        formed.iter().for_each(|pair| self.spring(*pair, CONTACT_LENGTH, 0.04));
        (1..self.beads.len()).for_each(|at| self.spring((at - 1, at), 1.0, 0.5));
    }

    /// Moves each of two beads by `stiffness` times the error of their distance.
    fn spring(&mut self, (a, b): (usize, usize), length: f32, stiffness: f32) {
        let actual = distance(self.beads[a], self.beads[b]).max(0.01);
        for axis in 0..2 {
            let offset = self.beads[b][axis] - self.beads[a][axis];
            let shift = offset * stiffness * (actual - length) / actual;
            self.beads[a][axis] += shift;
            self.beads[b][axis] -= shift;
        }
    }

    /// The beads' positions in the picture, and the pixels per bond.
    fn fit(&self) -> (Vec<Point>, f32) {
        let bound = |pick: fn(f32, f32) -> f32| {
            [0, 1].map(|axis| self.beads.iter().map(|it| it[axis]).reduce(pick).unwrap_or(0.0))
        };
        let (min, max, side) = (bound(f32::min), bound(f32::max), f32::from(SIDE));
        let scale = side / ((max[0] - min[0]).max(max[1] - min[1]) + 2.0);
        let place = |bead: &Point| {
            [0, 1].map(|axis| side / 2.0 + scale * (bead[axis] - min[axis].midpoint(max[axis])))
        };
        (self.beads.iter().map(place).collect(), scale)
    }
}

struct Canvas(Vec<Rgb>);

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "casts saturate")]
impl Canvas {
    fn line(&mut self, from: Point, to: Point, radius: f32, colour: Rgb) {
        let length = distance(from, to).max(1.0);
        for step in 0..=length as u16 {
            let part = f32::from(step) / length;
            self.disc([0, 1].map(|it| from[it] + part * (to[it] - from[it])), radius, colour);
        }
    }

    /// Its edge is antialiased.
    fn disc(&mut self, centre: Point, radius: f32, colour: Rgb) {
        let span = |at: f32| (at - radius) as u16..((at + radius + 2.0) as u16).min(SIDE);
        for (x, y) in span(centre[1]).flat_map(|y| span(centre[0]).map(move |x| (x, y))) {
            let cover = (radius + 0.5 - distance([x.into(), y.into()], centre)).clamp(0.0, 1.0);
            let pixel = &mut self.0[usize::from(y) * usize::from(SIDE) + usize::from(x)];
            *pixel = mix(*pixel, colour, cover);
        }
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "between two bytes")]
fn mix(from: Rgb, to: Rgb, part: f32) -> Rgb {
    [0, 1, 2].map(|it| (f32::from(from[it]) * (1.0 - part) + f32::from(to[it]) * part) as u8)
}

fn distance(a: Point, b: Point) -> f32 {
    ((a[0] - b[0]).powi(2) + (a[1] - b[1]).powi(2)).sqrt()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folded_chain_is_more_compact_than_a_disordered_one() {
        let map = ContactMap::parse(include_str!("../villin.txt")).unwrap();
        let scale_after = |native| {
            let mut chain = Chain::new(&map);
            (0..10).for_each(|_| assert!(chain.draw(native).iter().any(|it| *it != BACKGROUND)));
            chain.fit().1
        };
        assert!(scale_after(u128::MAX) > 1.5 * scale_after(0));
    }
}
