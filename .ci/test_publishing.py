"""Tests publishing wheels with twine, and container images to a real registry on loopback.

Needs root, twine, buildah, skopeo, jq, docker-registry, bash-static, minisign and zstd.
"""

import json
import random
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from release_fixture import ROOT, VERSION, ReleaseTest
from stand_ins import PackageIndex

RUNTIME_WHEEL = """
import sys, package
from pathlib import Path
package.licences = lambda *_: {"LICENSE": b"text"}
package.runtimes = lambda *_: {"runtime.json": b"{}"}
package.sdk = lambda *_: {"header.h": b""}
for kind in "plain", "numpy", "science", "sdk":
    package.write_wheel(Path(), kind, Path(sys.argv[1]))
"""
"""Writes the runtimes' wheels with their real metadata, and without contents."""


class PublishOnPyPI(ReleaseTest):
    def setUp(self) -> None:
        super().setUp()
        self.index = PackageIndex()
        self.addCleanup(self.index.close)
        self.variables.update(TWINE_REPOSITORY_URL=self.index.url, TWINE_USERNAME="__token__",
                              TWINE_PASSWORD="token")
        self.publish = "deploy/release/publish-pypi.sh", self.signed
        self.sign()
        for wheel in self.files("manyhands_grid-*"):
            self.pack(wheel.removesuffix(".whl").rpartition("-")[2], b"program")
        self.succeeds(sys.executable, "-Bc", RUNTIME_WHEEL, self.signed,
                      PYTHONPATH=f"{ROOT}/python:{ROOT}/python/runtime")
        self.sign_again()

    def pack(self, platform: str, program: bytes) -> str:
        file = self.work / "program"
        file.write_bytes(program)
        self.succeeds(sys.executable, "deploy/packages/wheel.py", self.signed, platform, file,
                      "LICENSE-MIT", "LICENSE-MIT")
        return f"manyhands_grid-{VERSION}-cp39-abi3-{platform}.whl"

    def test_the_workflows_projects_have_all_wheels(self) -> None:
        lines = (ROOT / ".github/workflows/release.yml").read_text().splitlines()
        for line in (it for it in lines if it.lstrip().startswith("- manyhands-")):
            self.succeeds(*self.publish, line.split()[1])
        self.assertEqual(self.index.files, self.files("*.whl"))
        self.fails("no wheel of manyhands ", *self.publish, "manyhands")

    def test_wheel_over_the_limit_is_named_and_left_out(self) -> None:
        large = self.pack("win_amd64", random.randbytes(PackageIndex.FILE_BYTES_MAX))
        self.sign_again()
        self.assertIn(f"100 MiB: {large}", self.succeeds(*self.publish, "manyhands-grid"))
        self.assertEqual(self.index.files.keys(), self.files("manyhands_grid-*").keys() - {large})

    def test_second_run_completes_an_upload_but_replaces_nothing(self) -> None:
        self.index.broken_file = f"manyhands_grid-{VERSION}-cp39-abi3-win_amd64.whl"
        self.fails("400", *self.publish, "manyhands-grid")
        self.assertEqual(len(self.index.files), 3)
        self.index.broken_file = ""
        self.succeeds(*self.publish, "manyhands-grid")
        self.assertEqual(self.index.files, self.files("manyhands_grid-*"))

        self.pack("win_amd64", b"another build")
        self.sign_again()
        self.fails("400", *self.publish, "manyhands-grid")


class PublishImage(ReleaseTest):
    """The base image only records its package. deploy/container/check.sh runs Debian's tools."""

    def setUp(self) -> None:
        super().setUp()
        registry = self.start_registry()
        self.image, self.base = f"{registry}/lab/manyhands", f"{registry}/base"
        settings = self.work / ".config/containers"
        settings.mkdir(parents=True)
        (settings / "registries.conf").write_text(
            f'[[registry]]\nlocation = "{registry}"\ninsecure = true\n')
        (settings / "storage.conf").write_text(
            f'[storage]\ndriver = "vfs"\ngraphroot = "{self.work}/images"\n'
            f'runroot = "{self.work}/run"\n')
        self.variables.update(CONTAINERS_STORAGE_CONF=str(settings / "storage.conf"),
                              BUILDAH_ISOLATION="chroot")
        self.push_base()
        self.publish = ("deploy/release/publish-image.sh", self.signed, self.image, "--from",
                        self.base)
        self.sign()

    def start_registry(self) -> str:
        settings = {"version": "0.1", "http": {"addr": "127.0.0.1:0"},
                    "log": {"formatter": "json", "accesslog": {"disabled": True}},
                    "storage": {"filesystem": {"rootdirectory": str(self.work / "registry")}}}
        (self.work / "registry.yml").write_text(json.dumps(settings))
        server = self.enterContext(subprocess.Popen(
            ["docker-registry", "serve", self.work / "registry.yml"], stderr=subprocess.PIPE))
        assert server.stderr is not None
        messages = (json.loads(line)["msg"] for line in server.stderr)
        address: str = next(it for it in messages if it.startswith("listening on ")).split()[-1]
        # The rest of its log would fill the pipe.
        self.enterContext(subprocess.Popen("cat", stdin=server.stderr, stdout=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        return address

    def push_base(self) -> None:
        """Both architectures have this machine's programs, so that no emulator is needed."""
        programs = self.work / "base/bin"
        programs.mkdir(parents=True)
        shutil.copy("/bin/bash-static", programs / "sh")
        for name in "apt-get", "useradd", "install", "rm", "dpkg":
            script = 'text=$(<"$3") && printf %s "$text" >/installed' if name == "dpkg" else ""
            (programs / name).write_text(f"#!/bin/sh\n{script}\n")
            (programs / name).chmod(0o755)
        (self.work / "base/Containerfile").write_text("FROM scratch\nCOPY bin /bin\n")
        for architecture in "amd64", "arm64":
            self.succeeds("buildah", "build", "--platform", f"linux/{architecture}", "--manifest",
                          "base", self.work / "base")
        self.succeeds("buildah", "manifest", "push", "--all", "base", f"docker://{self.base}")

    def manifest(self, tag: str) -> str:
        return self.succeeds("skopeo", "inspect", "--raw", f"docker://{self.image}:{tag}")

    def installed(self, architecture: str) -> str:
        container = f"pulled-{architecture}"
        self.succeeds("buildah", "from", "--arch", architecture, "--name", container,
                      f"{self.image}:latest")
        return Path(self.succeeds("buildah", "mount", container).strip(), "installed").read_text()

    def test_failed_build_publishes_nothing_and_later_runs_publish_once(self) -> None:
        package = self.signed / f"manyhands_{VERSION}-1_arm64.deb"
        package.unlink()
        self.sign_again()
        self.fails("arm64.deb: No such file", *self.publish)
        self.fails("unknown", "skopeo", "inspect", f"docker://{self.image}:{VERSION}")

        self.sign()
        self.succeeds(*self.publish)
        for architecture in "amd64", "arm64":
            self.assertEqual(self.installed(architecture),
                             f"manyhands_{VERSION}-1_{architecture}.deb")
        manifest = self.manifest(VERSION)
        self.succeeds(*self.publish)
        self.assertEqual(self.manifest(VERSION), manifest)

        self.sign_again("0.0.1")
        self.succeeds(*self.publish)
        self.assertNotEqual(self.manifest("0.0.1"), manifest)
        self.assertEqual(self.manifest("latest"), manifest)


if __name__ == "__main__":
    unittest.main()
