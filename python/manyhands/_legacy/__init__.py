"""Kept for compatibility, and closed to new features: the third-party runtimes."""
