"""Which files the Snakemake plugin sends, and what it accepts from a host."""

import io
import os
import subprocess
import tarfile

import pytest

pytest.importorskip("snakemake")

from snakemake_executor_plugin_manyhands import _files, _sources, _words  # noqa: E402
from snakemake_executor_plugin_manyhands._errors import JobFailure  # noqa: E402
from snakemake_executor_plugin_manyhands._mirror import ROOT, Mirror  # noqa: E402
from snakemake_executor_plugin_manyhands._result import Result  # noqa: E402


def result(*entries):
    """A result with these pairs of a name and a type."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, kind in entries:
            entry = tarfile.TarInfo(name)
            entry.type, entry.linkname, entry.mode = kind, "../outside", 0o6777
            archive.addfile(entry)
    buffer.seek(0)
    return Result(tarfile.open(fileobj=buffer))


def create(folder, *names):
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).touch()


@pytest.mark.parametrize("entry", [
    ("./0/../outside", tarfile.REGTYPE),
    ("/0", tarfile.REGTYPE),
    ("./0//outside", tarfile.REGTYPE),
    ("./0", tarfile.SYMTYPE),
    ("./0", tarfile.LNKTYPE),
    ("./0", tarfile.FIFOTYPE),
    ("./0", tarfile.CHRTYPE),
])
def test_result_with_a_link_or_an_escaping_name_is_refused(entry):
    with pytest.raises(JobFailure, match="no plain file"):
        result(entry)


def test_malformed_folder_leaves_the_destination_as_it_was(tmp_path):
    create(tmp_path, "out/old")
    twice = result(("./0", tarfile.DIRTYPE), *[("./0/a", tarfile.REGTYPE)] * 2)
    with pytest.raises(FileExistsError):
        twice.install("0", str(tmp_path / "out"))
    assert sorted(it.name for it in tmp_path.rglob("*")) == ["old", "out"]


def test_output_replaces_a_link_and_loses_special_modes(tmp_path):
    (tmp_path / "target").write_text("kept")
    (tmp_path / "out").symlink_to("target")
    result(("./0", tarfile.REGTYPE)).install("0", str(tmp_path / "out"))
    assert (tmp_path / "target").read_text() == "kept"
    assert (tmp_path / "out").lstat().st_mode & 0o7100 == 0o100


def test_only_local_absolute_paths_are_translated(tmp_path):
    mirror = Mirror(["/nowhere/my data/x", "/etc/os-release"])
    same = f"awk '/tmp/' a{tmp_path} /usr/bin/env /dev/null /tmp/. /no/such https://a{tmp_path}"
    assert mirror.text(same) == same
    for pattern in ["cat {}", "-I{}", "--in={}", "a:{}", "'{}'", ">{}"]:
        for path in [tmp_path / "new", "/nowhere/my data/y", "/etc/os-release"]:
            translated = mirror.text(pattern.format(path))
            assert translated == pattern.format(f"{ROOT}{path}")
            assert mirror.text(translated) == translated


def test_named_output_folder_is_sent_without_other_results(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    create(tmp_path, "data/raw", "data/other", "data/own", "unnamed")
    outputs = {str(tmp_path / "data" / name) for name in ("other", "own")}
    finder = _files.Finder(outputs, pytest.fail)
    words = _words.in_command("tool --folder=data . .. * $((2 * 3))")
    selection = finder.select([], words, {str(tmp_path / "data/own")})
    assert selection.files == {str(tmp_path / "data/raw")}


def test_large_named_folder_is_reported_instead_of_sent(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    create(tmp_path, "data/large")
    os.truncate("data/large", 1 << 30)
    warnings = []
    finder = _files.Finder(set(), warnings.append)
    assert not finder.select([], ["data"], set()).files
    assert "add it to that rule's `input:`" in warnings[0]
    assert finder.select([str(tmp_path / "data")], [], set()).files


def test_sources_are_code_and_tracked_files_but_nothing_hidden(tmp_path):
    create(tmp_path, "style.css", ".env", "input.csv", "output.py")
    for command in ["init", "--quiet"], ["add", "--force", "."]:
        subprocess.run(["git", *command], cwd=tmp_path, check=True)
    create(tmp_path, "lib/new.R", "notes.txt", ".hidden/a.py", "venv/pyvenv.cfg", "venv/b.py")
    declared = {str(tmp_path / "input.csv")}, {str(tmp_path / "output.py")}
    found = _sources.find([str(tmp_path)], *declared, pytest.fail)
    assert found == [str(tmp_path / "lib/new.R"), str(tmp_path / "style.css")]
