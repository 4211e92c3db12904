//! Draws the tray icon: five bars on a rounded square, like the pages' `icon.svg`.

use tray_icon::{BadIcon, Icon};

/// In pixels. The shapes are on a grid of 16 units.
const SIZE: u16 = 32;
const PIXELS_PER_UNIT: f32 = 2.0;

const COMPUTING: [u8; 3] = [0x0b, 0x8a, 0x6f];
const IDLE: [u8; 3] = [0x6b, 0x6f, 0x72];

/// The centre and the top of each bar.
const BARS: [(f32, f32); 5] = [(3.0, 7.0), (5.5, 4.0), (8.0, 3.0), (10.5, 4.0), (13.0, 7.0)];

/// Green while computing, otherwise grey.
pub(super) fn draw(is_computing: bool) -> Result<Icon, BadIcon> {
    let background = if is_computing { COMPUTING } else { IDLE };
    let pixels = (0..SIZE * SIZE).flat_map(|index| {
        let [x, y] = [index % SIZE, index / SIZE].map(|it| (f32::from(it) + 0.5) / PIXELS_PER_UNIT);
        let outside_square = (x - x.clamp(4.0, 12.0)).hypot(y - y.clamp(4.0, 12.0)) - 4.0;
        let to_bars = BARS.iter().map(|(centre, top)| (x - centre).hypot(y - y.clamp(*top, 12.0)));
        let outside_bars = to_bars.fold(f32::MAX, f32::min) - 0.75;
        let [red, green, blue] = background.map(|it| blend(it, outside_bars));
        [red, green, blue, blend(0, outside_square)]
    });
    Icon::from_rgba(pixels.collect(), SIZE.into(), SIZE.into())
}

/// `base` outside a shape and 255 inside, with an anti-aliased edge.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "between 0 and 255")]
fn blend(base: u8, distance: f32) -> u8 {
    let coverage = (0.5 - distance * PIXELS_PER_UNIT).clamp(0.0, 1.0);
    (f32::from(base) + f32::from(255 - base) * coverage).round() as u8
}
