"""Units."""

KM = 1000
