//! A two-dimensional array of power by time and frequency.

/// A row-major matrix with one row per time step and one column per channel.
#[derive(Debug, Clone, PartialEq)]
pub struct Plane {
    channels: usize,
    cells: Vec<f32>,
}

impl Plane {
    /// Creates a plane with `channels` cells per row; `channels` must be at least 1.
    ///
    /// Cells of an incomplete last row are dropped.
    #[must_use]
    pub fn from_cells(channels: usize, mut cells: Vec<f32>) -> Self {
        cells.truncate(cells.len() / channels * channels);
        Self { channels, cells }
    }

    /// A plane of zeros.
    #[must_use]
    pub fn zero(rows: usize, channels: usize) -> Self {
        Self { channels, cells: vec![0.0; rows * channels] }
    }

    /// The number of rows.
    #[must_use]
    pub fn rows(&self) -> usize {
        self.cells.len() / self.channels
    }

    /// The number of channels.
    #[must_use]
    pub fn channels(&self) -> usize {
        self.channels
    }

    /// Returns a row. Panics if `row` is out of range.
    #[must_use]
    pub fn row(&self, row: usize) -> &[f32] {
        &self.cells[row * self.channels..][..self.channels]
    }

    /// Returns a mutable row. Panics if `row` is out of range.
    pub fn row_mut(&mut self, row: usize) -> &mut [f32] {
        &mut self.cells[row * self.channels..][..self.channels]
    }
}
