"""Builds compiled packages for the sandbox. `python add` and the release build share this code."""
