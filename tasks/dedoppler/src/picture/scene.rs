//! The data that the image shows.

use crate::filterbank::Header;
use crate::hits::Hit;
use crate::plane::Plane;
use crate::search::Search;

pub(super) struct Scene<'a> {
    pub(super) header: &'a Header,
    pub(super) plane: &'a Plane,
    pub(super) search: &'a Search,
    pub(super) hits: &'a [Hit],
    pub(super) snr_min: f32,
}
