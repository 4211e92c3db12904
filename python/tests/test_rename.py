"""Upgrades from the distribution `manyhands` to `manyhands-grid`, with real pip and uv."""

import os
import re
import shutil
import subprocess
import sys
import sysconfig
import venv
import zipfile
from pathlib import Path

import pytest

pytest.importorskip("tomllib", reason="packing a wheel needs Python 3.11")

ROOT = Path(__file__).resolve().parents[2]
RELEASE_0_3 = "bc50025d"
SOURCES = ["LICENSE-APACHE", "LICENSE-MIT", "deploy/packages/wheel.py", "python/pyproject.toml",
           "python/setup.py", "python/manyhands", "client/python"]
BUILT = shutil.ignore_patterns("*.so", "__pycache__")
PLATFORM = re.sub(r"[-.]", "_", sysconfig.get_platform())


def run(*command, **options):
    variables = {key: value for key, value in os.environ.items() if not key.startswith("PYTHON")}
    process = subprocess.run(command, capture_output=True, text=True, env=variables, **options)
    assert process.returncode == 0, process.stdout + process.stderr
    return process


def copy_sources(tree):
    for name in SOURCES:
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        if (ROOT / name).is_dir():
            shutil.copytree(ROOT / name, tree / name, ignore=BUILT)
        else:
            shutil.copy(ROOT / name, tree / name)
    return tree


def pack(tree, program):
    """The tree's wheel. One text stands in for the program, the extension and the notices."""
    (tree / "program").write_text(program)
    run(sys.executable, tree / "deploy/packages/wheel.py", tree, PLATFORM, *[tree / "program"] * 3)
    (wheel,) = tree.glob("*.whl")
    return wheel


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    tree = tmp_path_factory.mktemp("old")
    run("git", "archive", "--output", tree / "tar", RELEASE_0_3, *SOURCES, cwd=ROOT)
    run("tar", "-xf", "tar", cwd=tree)
    (tree / "python/manyhands/_dropped").mkdir()
    (tree / "python/manyhands/_dropped/__init__.py").write_text("")
    return pack(tree, "old")


@pytest.fixture(scope="module")
def new(tmp_path_factory):
    return pack(copy_sources(tmp_path_factory.mktemp("new")), "new")


@pytest.fixture(scope="module")
def unrelated(tmp_path_factory):
    """A stand-in for PyPI's `manyhands`."""
    wheel = tmp_path_factory.mktemp("index") / "manyhands-1.0.0-py3-none-any.whl"
    info = "manyhands-1.0.0.dist-info"
    files = {
        "manyhands/ocr.py": "",
        f"{info}/METADATA": "Metadata-Version: 2.1\nName: manyhands\nVersion: 1.0.0\n",
        f"{info}/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    }
    files[f"{info}/RECORD"] = "".join(f"{name},,\n" for name in [*files, f"{info}/RECORD"])
    with zipfile.ZipFile(wheel, "w") as archive:
        for name, text in files.items():
            archive.writestr(name, text)
    return wheel


class Environment:
    def __init__(self, folder, installer):
        venv.create(folder, symlinks=True)
        self.folder, self.installer, self.python = folder, installer, folder / "bin/python"
        (self.site,) = folder.glob("lib/*/site-packages")

    def pip(self, action, *arguments):
        if self.installer == "uv":
            command = ["uv", "--no-cache", "pip", action, "--python", self.python]
        else:
            option = "--no-compile" if action == "install" else "--yes"
            command = ["pip", "--python", self.python, action, option]
        run(sys.executable, "-m", *command, *arguments, cwd=self.folder)

    def install(self, *wheels):
        for wheel in wheels:
            self.pip("install", "--no-index", wheel)

    def execute(self, code="import manyhands"):
        return run(self.python, "-c", code, cwd=self.folder).stderr

    def records(self):
        return sorted(re.sub(r"-.*", "", it.name) for it in self.site.glob("*.dist-info"))


@pytest.fixture(params=["pip", "uv"])
def environment(request, tmp_path):
    pytest.importorskip(request.param)
    return Environment(tmp_path / "venv", request.param)


@pytest.fixture
def upgraded(tmp_path, old, new):
    pytest.importorskip("uv")
    environment = Environment(tmp_path / "venv", "uv")
    environment.install(old, new)
    return environment


def test_upgrade_leaves_one_copy(environment, old, new):
    environment.install(old)
    environment.execute("import manyhands._dropped")
    environment.install(new)
    assert environment.records() == ["manyhands", "manyhands_grid"]

    assert environment.execute() == ""
    assert [it.name.partition("-")[0] for it in sorted(environment.site.iterdir())] == [
        "manyhands", "manyhands_grid"]
    assert not (environment.site / "manyhands/_dropped").exists()
    environment.pip("uninstall", "manyhands")
    environment.execute("from manyhands import Grid")
    assert (environment.folder / "bin/manyhands").read_text() == "new"


def test_concurrent_imports_succeed_silently(upgraded):
    command = [upgraded.python, "-I", "-c", "print(flush=True); input(); import manyhands"]
    pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
    processes = [subprocess.Popen(command, **pipes) for _ in range(4)]
    for process in processes:
        process.stdout.readline()
    for process in processes:
        os.write(process.stdin.fileno(), b"\n")
    assert [(it.communicate()[1], it.returncode) for it in processes] == [(b"", 0)] * 4
    assert upgraded.records() == ["manyhands_grid"]


def test_read_only_installation_warns_with_a_command_that_mends_it(upgraded):
    # Root ignores permissions, so this refuses the changes as a read-only mount would.
    warning = upgraded.execute(
        "import sys\n"
        "def refuse(event, arguments):\n"
        "    if event in ('os.remove', 'os.rename', 'os.rmdir'):\n"
        "        raise OSError(30, 'Read-only file system')\n"
        "sys.addaudithook(refuse)\n"
        "from manyhands import Grid")
    assert upgraded.records() == ["manyhands", "manyhands_grid"]
    run(re.search(r"run: (.*)", warning)[1], shell=True, cwd=upgraded.folder)
    assert upgraded.records() == ["manyhands_grid"]


def test_unrelated_project_of_the_same_name_is_kept(environment, unrelated, new):
    environment.install(unrelated, new)
    assert environment.execute() == ""
    assert environment.records() == ["manyhands", "manyhands_grid"]
    assert (environment.site / "manyhands/ocr.py").exists()


def test_nothing_is_removed_if_neither_record_describes_the_files(upgraded):
    module = upgraded.site / "manyhands/_pool.py"
    module.write_text(module.read_text() + "# edited\n")
    assert upgraded.execute() == ""
    assert upgraded.records() == ["manyhands", "manyhands_grid"]


@pytest.fixture
def checkout(tmp_path):
    """The URL of a repository with the real packaging, except for the steps that need Rust."""
    tree = copy_sources(tmp_path / "checkout")
    settings = tree / "python/pyproject.toml"
    settings.write_text(re.sub(r"(?s)\[\[tool.setuptools-rust.*?\n\n", "", settings.read_text()))
    (tree / "deploy/packages/notices.py").write_text("")
    (tree / "python/manyhands/_later.py").write_text("")
    run("git", "init", "--quiet", cwd=tree)
    run("git", "add", ".", cwd=tree)
    run("git", "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "--no-gpg-sign",
        "--message", "Start", cwd=tree)
    # Older versions of pip need the host.
    return f"git+file://localhost{tree}"


@pytest.mark.long
def test_source_folder_installs_under_the_new_name(environment, checkout, old):
    environment.install(old)
    environment.pip("install", f"{checkout}#subdirectory=python")
    assert environment.execute() == ""
    assert environment.records() == ["manyhands_grid"]


@pytest.mark.long
def test_requirement_with_the_former_name_replaces_other_copies_and_stays_ours(
    environment, checkout, new, unrelated
):
    environment.install(new)
    environment.pip("install", f"manyhands @ {checkout}#subdirectory=client/python")
    assert environment.execute("import manyhands._later") == ""
    assert environment.records() == ["manyhands"]

    environment.pip("install", "--upgrade", "--no-index", "-f", unrelated.parent, "manyhands")
    environment.execute("from manyhands import Grid")

    environment.install(new)
    assert environment.execute() == ""
    assert environment.records() == ["manyhands_grid"]
    assert not (environment.site / "manyhands/_later.py").exists()
