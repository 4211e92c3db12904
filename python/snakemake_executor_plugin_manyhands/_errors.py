"""The plugin's errors."""


class JobFailure(Exception):
    """Fails one Snakemake job, with a message for the user."""
