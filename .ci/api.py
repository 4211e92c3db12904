"""Checks the public Rust API against a release's: api.py REVISION.

cargo-semver-checks finds most breaks. It neither compares types nor looks at hidden items, so
signatures.py does both.

A new public item fails the check too, because the next release would freeze it. It belongs in its
crate's module `internal`, which is left out, or else in api-additions.txt.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from inlining import inline_reexports
from signatures import Api

ROOT = Path(__file__).resolve().parents[1]
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")) / "api"
ACCEPTED = ROOT / ".ci" / "api-additions.txt"

STRICT = {"manyhands", "manyhands_task"}
"""The client library and the guest SDK, for which every finding is a failure."""

ADDITIONS = {
    "constructible_struct_adds_field",
    "constructible_struct_adds_private_field",
    "enum_discriminants_undefined_non_unit_variant",
    "enum_no_repr_variant_discriminant_changed",
    "enum_struct_variant_field_added",
    "enum_variant_added",
    "trait_method_added",
}
"""The findings that a new variant, field or trait method causes. Other crates may have them."""

INTERNAL_CRATES = {"manyhands_image", "manyhands_release", "manyhands_test_support",
                   "manyhands_tier", "_native"}
"""Crates that are not for other people's Rust code, such as fixtures and the Python extension."""


def document(checkout: Path, folder: Path) -> None:
    """Writes rustdoc's JSON for each library of a checkout into `folder`."""
    flags = "-Zunstable-options --output-format=json --document-private-items"
    flags += " --document-hidden-items --cap-lints=allow"
    environment = dict(os.environ, RUSTC_BOOTSTRAP="1", RUSTDOCFLAGS=flags)
    environment["CARGO_TARGET_DIR"] = str(TARGET)
    shutil.rmtree(TARGET / "doc", ignore_errors=True)
    for workspace, packages in (".", "--workspace"), ("tasks", "--package=manyhands-task"):
        # Both checkouts share the dependencies, and modification times do not tell them apart.
        for package in TARGET.glob("debug/build/manyhands*"):
            shutil.rmtree(package)
        command = ["cargo", "doc", "--quiet", "--locked", "--lib", "--no-deps", "--all-features"]
        subprocess.run([*command, packages], cwd=checkout / workspace, env=environment, check=True)
    shutil.rmtree(folder, ignore_errors=True)
    (TARGET / "doc").rename(folder)


def document_release(revision: str) -> Path:
    """The folder with the JSON of a revision, which is written once."""
    folder = TARGET / f"release-{revision}"
    if not folder.is_dir():
        archive = subprocess.check_output(["git", "archive", revision], cwd=ROOT)
        with tempfile.TemporaryDirectory() as checkout:
            subprocess.run(["tar", "-x"], input=archive, cwd=checkout, check=True)
            document(Path(checkout), folder)
    return folder


def semver_findings(released: Path, current: Path) -> list[str]:
    """The reports of cargo-semver-checks that count for this crate."""
    files = [f"--baseline-rustdoc={released}", f"--current-rustdoc={current}"]
    command = ["cargo", "semver-checks", "--release-type=minor", "--color=never", *files]
    process = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    findings = re.findall(r"(?ms)^--- (?:failure|warning) (\w+):(.*?)(?=^--- |\Z)", process.stdout)
    if process.returncode != 0 and not findings:
        sys.exit(f"cargo-semver-checks failed for {released.stem}:\n{process.stderr}")
    allowed = set() if released.stem in STRICT else ADDITIONS
    return [f"{lint}:{text}" for lint, text in findings if lint not in allowed]


def read_accepted(text: str) -> set[str]:
    """The entries of a list of accepted additions, which may have comments and empty lines."""
    return {line.partition("#")[0].strip() for line in text.splitlines()} - {""}


def addition_findings(before: Api, now: Api, accepted: set[str]) -> list[str]:
    """The new public items that were not accepted, and the accepted ones that are not new."""
    crates = now.crates.keys() - INTERNAL_CRATES
    added = {path for crate in crates for path in now.additions_since(before, crate)}
    advice = f"move them into `internal`, or list them in {ACCEPTED.relative_to(ROOT)}"
    groups = [
        (f"new public items; {advice}", added - accepted),
        (f"not new public items; remove them from {ACCEPTED.relative_to(ROOT)}", accepted - added),
    ]
    return ["\n  ".join([f"{title}:", *sorted(paths)]) for title, paths in groups if paths]


def main(revision: str) -> int:
    """Prints the breaks of each crate and the additions, and returns the exit status."""
    released, current = document_release(revision), TARGET / "current"
    document(ROOT, current)
    before, now = Api(released), Api(current)
    status = 0
    for crate in sorted(before.crates.keys() - INTERNAL_CRATES):
        breaks = now.changes_since(before, crate)
        if crate in now.crates:
            text = json.dumps(inline_reexports(now, crate))
            if crate not in STRICT:  # they may keep a released name as a hidden alias
                text = text.replace("#[doc(hidden)]", "#[doc(inline)]")
            (current / crate).write_text(text)
            baseline = current / "released" / crate
            baseline.parent.mkdir(exist_ok=True)
            baseline.write_text(json.dumps(before.crates[crate]))
            breaks += semver_findings(baseline, current / crate)
        print(f"{crate}: {len(before.items(crate))} released items, {len(breaks)} breaks")
        print(*(f"  {it}\n" for it in breaks), sep="", end="", flush=True)
        status |= bool(breaks)
    for finding in addition_findings(before, now, read_accepted(ACCEPTED.read_text())):
        print(finding)
        status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
