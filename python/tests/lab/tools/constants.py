"""Constants of nature."""

G = 6.674e-11
