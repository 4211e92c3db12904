"""`manyhands python add` takes the package that the scientist has, never its public namesake."""

import shutil
import sys
import zipfile
from pathlib import Path

import pip
import pytest

from manyhands._build.package import Package
from packaging_lab import NATIVE, PUBLISHED, PURE, Lab, Release

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")

OURS = Release("labtools", "lab")
COMPILED = Release("labtools", "lab", tag=NATIVE)

CHECK_CALL = """
from manyhands._added import store, use
use.check_is_current(store.packages()["labtools"])
"""


@pytest.fixture(scope="session")
def tools(tmp_path_factory):
    """A folder with pip, so that no environment has to install it."""
    folder = tmp_path_factory.mktemp("tools")
    shutil.copytree(Path(pip.__file__).parent, folder / "pip")
    return folder


@pytest.fixture
def lab(tmp_path, tools):
    lab = Lab(tmp_path, tools)
    lab.public.publish(Release("labtools", "public"))
    yield lab
    lab.close()


def study(lab, *requires):
    return Release("study", "lab", requires).wheel(lab.folder / "wheels")


def publish_only(server, release, **files):
    shutil.rmtree(server.folder / release.name, ignore_errors=True)
    server.publish(release, **files)


def test_dependency_keeps_its_address_and_extras_but_not_its_credentials(lab):
    lab.private.login = "me:s3cret"
    wheel = Release("labtools", "lab", ["plots; extra == 'draw'", "absent; extra == 'other'"])
    lab.private.publish(wheel)
    lab.public.publish(Release("plots", "public"))
    url = f"{lab.private.url}/labtools/{wheel.wheel_name}?token=s3cret"
    url = url.replace("//", "//me:s3cret@")
    output = lab.add(study(lab, f"labtools[draw] @ {url}"))
    assert lab.added() == {"study": "lab", "labtools": "lab", "plots": "public"}
    output += lab.add(f"labtools @ {url}")
    output += lab.add(f"labtools @ {url.replace('/labtools/', '/gone/')}", status=1)
    output += lab.add(url, status=2)
    stored = [it.read_bytes() for it in lab.store.rglob("*") if it.is_file()]
    for library in map(zipfile.ZipFile, lab.store.glob("*/library.zip")):
        stored += map(library.read, library.namelist())
    assert "s3cret" not in output and not any(b"s3cret" in it for it in stored)


def test_address_wins_wherever_it_is_named(lab):
    publish_only(lab.public, Release("labtools", "public"), wheel=False)
    wheel = OURS.wheel(lab.folder / "wheels")
    middle = Release("middle", "lab", [f"labtools @ {wheel.as_uri()}"]).wheel(wheel.parent)
    lab.add(study(lab, "labtools", f"middle @ {middle.as_uri()}"))
    assert lab.added()["labtools"] == "lab"
    shutil.rmtree(lab.store)
    lab.add(study(lab, "labtools"), wheel)
    lab.add(study(lab, "labtools"))
    assert "remove labtools" in lab.add("labtools", status=2)
    assert lab.added()["labtools"] == "lab" and not lab.builds()


@pytest.mark.parametrize("installer", ["pip", "uv"])
def test_pure_package_comes_from_its_installed_files(lab, installer):
    lab.private.publish(OURS)
    option = "--index-url" if installer == "pip" else "--index"
    lab.install(option, lab.private.url, "labtools", installer=installer)
    lab.add(study(lab, "labtools"))
    assert lab.added()["labtools"] == "lab"
    lab.public.publish(Release("labtools", "public", version="2"))
    assert "other files" in lab.add("labtools==2", status=2)


@pytest.mark.parametrize("installer", ["pip", "uv"])
def test_compiled_package_comes_from_its_commit(lab, installer):
    repository = lab.folder / "repository"
    git = ["git", "-C", repository, "-c", "user.name=a", "-c", "user.email=a@example.org"]

    def commit(release):
        release.project(repository / "tools")
        for command in ["init"], ["add", "."], ["commit", "-m", "Change"]:
            lab.run(*git, *command)

    commit(COMPILED)
    lab.install(f"git+{repository.as_uri()}#subdirectory=tools", installer=installer)
    commit(Release("labtools", "later", tag=NATIVE))
    lab.add("labtools")
    assert lab.added() == {"labtools": "lab"} and lab.builds() == {"lab"}


def test_archive_must_have_its_recorded_hash(lab):
    archive = COMPILED.sdist(lab.private.folder)
    lab.install(f"{lab.private.url}/{archive.name}")
    lab.add("labtools")
    Release("labtools", "other", tag=NATIVE).sdist(lab.private.folder)
    assert "has moved, changed" in lab.add("labtools", status=1)
    assert lab.added() == {"labtools": "lab"} and lab.builds() == {"lab"}


def test_changed_or_missing_folder_is_refused(lab):
    project = COMPILED.project(lab.folder / "project")
    lab.install(project, installer="uv")
    lab.add("labtools")
    assert "not taken from an index" in lab.add("labtools==2", status=2)
    (project / "labtools/__init__.py").write_text("# edited")
    assert "labtools/__init__.py differs" in lab.add("labtools", status=2)
    shutil.rmtree(project)
    assert f"{project}, which does not exist" in lab.add("labtools", status=2)
    assert lab.added() == {"labtools": "lab"}


def test_editable_dependency_follows_its_folder(lab):
    project = OURS.project(lab.folder / "project")
    lab.install("-e", project)
    lab.add(study(lab, "labtools"))
    (project / "labtools/__init__.py").write_text("# edited")
    assert f"python add {project}`" in lab.run(lab.python, "-c", CHECK_CALL, status=1)
    lab.add(study(lab, "labtools"))
    assert lab.added()["labtools"] == "edited"


def test_compiled_wheel_needs_its_sources_added_first(lab):
    lab.install(COMPILED.wheel(lab.folder / "wheels"), installer="uv")
    assert "a compiled wheel" in lab.add(study(lab, "labtools"), status=2)
    assert not lab.added()
    lab.add(COMPILED.sdist(lab.folder))
    lab.add(study(lab, "labtools"))
    assert lab.added() == {"study": "lab", "labtools": "lab"}


@pytest.mark.parametrize("tag, namesake, has_wheel", [
    (PUBLISHED, Release("labtools", "lab", tag=PUBLISHED, binary="public"), True),
    (PUBLISHED, Release("labtools", "lab", tag=PUBLISHED, binary="public"), False),
    (NATIVE, Release("labtools", "public", tag=NATIVE), False),
], ids=["other binary", "no wheel", "other sources"])
def test_namesake_of_unrecorded_compiled_package_is_not_built(lab, tag, namesake, has_wheel):
    publish_only(lab.public, namesake, wheel=has_wheel)
    lab.private.publish(Release("labtools", "lab", tag=tag), wheel=tag == PUBLISHED)
    lab.install("--index-url", lab.private.url, "labtools")
    assert "no index is known to have the sources" in lab.add("labtools", status=2)
    assert not lab.builds() and not lab.added()
    lab.environment["PIP_EXTRA_INDEX_URL"] = lab.private.url
    lab.add("labtools")
    assert [it.read_text() for it in lab.store.glob("*/*.o")] == ["lab"]


@pytest.mark.parametrize("tag, has_wheel", [(PUBLISHED, True), (NATIVE, False), (PURE, True)])
def test_public_package_is_added_in_its_installed_version(lab, tag, has_wheel):
    lab.public.publish(Release("common", "first", ["labtools"], tag=tag), wheel=has_wheel)
    lab.public.publish(Release("common", "second", version="2", tag=tag), wheel=has_wheel)
    lab.install("common==1", installer="uv")
    lab.add("common>=1")
    assert lab.added() == {"common": "first", "labtools": "public"}
    lab.add("common==2")
    assert lab.added()["common"] == "second"


def test_conda_package_is_compared_with_the_sources(lab):
    lab.install(Release("labtools", "lab", tag=NATIVE, binary="conda").wheel(lab.folder / "build"))
    shutil.rmtree(lab.folder / "build")
    (installer,) = lab.folder.glob("venv/lib/*/site-packages/labtools-*/INSTALLER")
    installer.write_text("conda")
    assert "labtools/__init__.py differs" in lab.add("labtools", status=2)
    publish_only(lab.public, COMPILED)
    lab.add("labtools")
    assert lab.added() == {"labtools": "lab"}


def test_stored_namesake_is_replaced_below_a_current_dependency(lab):
    lab.public.publish(Release("middle", "public", ["labtools"]))
    lab.install("middle", "labtools", installer="uv")
    lab.add(study(lab, "middle"))
    lab.run(lab.python, "-c", CHECK_CALL)
    lab.install(OURS.wheel(lab.folder / "wheels"), installer="uv")
    assert "not the one that was added" in lab.run(lab.python, "-c", CHECK_CALL, status=1)
    assert "added middle" not in lab.add(study(lab, "middle"))
    assert lab.added()["labtools"] == "lab"


def test_call_is_refused_if_a_private_package_was_installed_after_add(lab):
    lab.add("labtools")
    lab.install("labtools", installer="uv")
    lab.run(lab.python, "-c", CHECK_CALL)
    lab.private.publish(OURS)
    lab.install("--reinstall", "--index", lab.private.url, "labtools", installer="uv")
    assert "not the one that was added" in lab.run(lab.python, "-c", CHECK_CALL, status=1)


@pytest.mark.parametrize("file, text", [
    ("UV_INDEX", "lab={url}"),
    ("uv.toml", "[[index]]\nname = 'lab'\nurl = '{url}'"),
    (".config/uv/uv.toml", "[[index]]\nname = 'lab'\nurl = '{url}'\ndefault = true"),
    ("pyproject.toml", "[project]\nname = 'a'\nversion = '1'\n"
                       "[tool.uv.sources]\nlabtools = {{index = 'lab'}}\n"
                       "[[tool.uv.index]]\nname = 'lab'\nurl = '{url}'\nexplicit = true"),
], ids=["variable", "project", "user", "sources"])
def test_index_of_uv_wins_over_a_higher_public_version(lab, file, text):
    lab.use_uv()
    lab.public.publish(Release("labtools", "public", version="2"))
    lab.private.publish(OURS)
    lab.private.login = "me:s3/cret"
    if file.isupper():
        lab.environment[file] = text.format(url=lab.private.url)
    else:
        (lab.folder / file).parent.mkdir(parents=True, exist_ok=True)
        (lab.folder / file).write_text(text.format(url=lab.private.url))
    assert "401" in lab.add("labtools", status=1)
    lab.environment.update(UV_INDEX_LAB_USERNAME="me", UV_INDEX_LAB_PASSWORD="s3/cret")
    lab.add("labtools")
    assert lab.added() == {"labtools": "lab"}


def test_build_requirement_follows_uv_in_an_environment_without_pip(lab):
    lab.use_uv()
    lab.environment.update(PYTHONPATH=str(Path(__file__).parents[1]), UV_INDEX=lab.private.url)
    lab.private.publish(OURS)
    lab.public.publish(Release("labtools", "public", version="2"), wheel=False)
    lab.public.publish(Release("common", "common", tools=["labtools"]), wheel=False)
    lab.add("common")
    assert lab.builds() == {"common"}


def test_project_names_the_folder_of_its_dependency_for_uv(lab):
    OURS.project(lab.folder / "tools")
    project = Release("study", "lab", ["labtools"]).project(lab.folder / "study")
    with (project / "pyproject.toml").open("a") as settings:
        settings.write("[tool.uv.sources]\nlabtools = {path = '../tools'}\n")
    lab.add(project)
    assert lab.added()["labtools"] == "lab"


def test_package_of_the_runtimes_is_not_replaced_silently(lab):
    folder = lab.folder / "sdk/packages/labtools"
    folder.mkdir(parents=True)
    Package("labtools", "9", ["labtools"], {"labtools.fast": ""}).write(folder)
    assert "part of the runtimes" in lab.add("labtools")
    wheel = OURS.wheel(lab.folder / "wheels")
    assert "cannot replace" in lab.add(study(lab, f"labtools @ {wheel.as_uri()}"), status=2)
    assert "cannot replace" in lab.add(wheel, status=2)
    lab.install(wheel, installer="uv")
    assert "calls use the runtimes' labtools 9" in lab.add(study(lab, "labtools"))
