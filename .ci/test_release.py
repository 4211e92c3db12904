"""Tests checking a tag, signing a release, and publishing it on a stand-in for GitHub.

Needs gh, minisign and zstd. test_publishing.py has the slower tests of the other services.
"""

import json
import re
import shutil
import unittest

from release_fixture import REPOSITORY, ROOT, VERSION, ReleaseTest
from stand_ins import GitHub

TAG = f"v{VERSION}"


class CheckTag(ReleaseTest):
    def test_tag_versions_changelog_and_key_must_agree(self) -> None:
        script = self.work / "deploy/release/check-tag.sh"
        script.parent.mkdir(parents=True)
        shutil.copy(ROOT / "deploy/release/check-tag.sh", script)
        (self.work / "python").mkdir()
        (self.work / "Cargo.toml").write_text('version = "1.2.0"\n')
        (self.work / "python/pyproject.toml").write_text('version = "1.1.0"\n')
        (self.work / "CHANGELOG.md").write_text("## 1.1.0\n")

        self.fails("Cargo.toml is 1.2.0", script, "v1.3.0")
        self.fails("pyproject.toml is 1.1.0", script, "v1.2.0")
        (self.work / "python/pyproject.toml").write_text('version = "1.2.0"\n')
        self.fails("CHANGELOG.md", script, "v1.2.0")
        (self.work / "CHANGELOG.md").write_text("## 1.2.0\n")
        self.fails("form", script, "v1.2.0-rc1")
        for key in "", self.secret_key.split()[-1]:
            self.fails("MANYHANDS_RELEASE_KEY", script, "v1.2.0", MANYHANDS_RELEASE_KEY=key)
        self.succeeds(script, "v1.2.0")


class Sign(ReleaseTest):
    def refuses(self, reason: str, secret_key: str | None = None, **variables: str) -> None:
        variables["RELEASE_SECRET_KEY"] = self.secret_key if secret_key is None else secret_key
        self.fails(reason, ".ci/release.sh", "sign", **variables)
        self.assertFalse(self.signed.exists())

    def test_one_signed_list_has_all_files_and_is_reproducible(self) -> None:
        self.assertRegex(self.sign(), r"sign: \d+:\d\d minutes, \d+ MiB of disk\n$")
        files, runtimes = self.files(), f"manyhands-runtimes-{VERSION}.json"
        self.assertEqual(set(files["SHA256SUMS"].decode().split()[1::2]),
                         {runtimes, *(it.name for it in self.parts.glob("*/*"))})
        self.succeeds("env", "-C", self.signed, "sha256sum", "--check", "SHA256SUMS")
        comment = self.succeeds("minisign", "-VQP", self.public_key, "-m",
                                self.signed / "SHA256SUMS")
        self.assertRegex(comment, re.escape(f"Manyhands {VERSION}, built by {REPOSITORY} on ")
                         + r"\d{4}-\d\d-\d\d\n")
        packages = [f"manyhands_runtime{it}" for it in ("", "_numpy", "_science")]
        self.assertEqual(json.loads(files[runtimes]), {it: {"name": it} for it in packages})
        self.sign()
        self.assertEqual(self.files(), files)

    def test_missing_system_is_refused_unless_it_is_named(self) -> None:
        shutil.rmtree(self.parts / "aarch64-macos")
        self.refuses(f"manyhands-{VERSION}-aarch64-macos.gz is missing")
        self.sign("--without", "aarch64-macos")

    def test_duplicate_name_is_refused(self) -> None:
        shutil.copytree(self.parts / "sysroot", self.parts / "again")
        self.refuses(f"manyhands-sysroot-{VERSION}.tar.gz is in both")

    def test_empty_foreign_and_corrupt_files_are_refused(self) -> None:
        foreign = self.parts / "sysroot/manyhands-sysroot-0.0.1.tar.gz"
        foreign.write_text("old")
        self.refuses(f"{foreign} is not a file of {VERSION}")
        foreign.unlink()
        (wheel,) = self.parts.glob("runtimes/*numpy*")
        wheel.write_text("")
        self.refuses(f"{wheel} is empty")
        wheel.write_text("PK")
        self.refuses(f"{wheel.name} is not a runtime's wheel")

    def test_name_that_a_url_cannot_have_is_refused(self) -> None:
        (self.parts / "sysroot/a b").write_text("a")
        self.fails("a b must be", "deploy/release/list.py", self.parts / "sysroot", VERSION)

    def test_missing_or_wrong_key_is_refused(self) -> None:
        public_key, secret_key = self.new_key()
        self.refuses("set RELEASE_SECRET_KEY", "")
        self.refuses("does not belong to", secret_key)
        self.refuses("was not built with this", secret_key, MANYHANDS_RELEASE_KEY=public_key)


class PublishOnGitHub(ReleaseTest):
    def setUp(self) -> None:
        super().setUp()
        self.github = GitHub(self.work / "socket")
        self.addCleanup(self.github.close)
        (self.work / "config.yml").write_text(f"http_unix_socket: {self.work / 'socket'}\n")
        self.variables.update(GH_CONFIG_DIR=str(self.work), GH_TOKEN="token",
                              GH_NO_UPDATE_NOTIFIER="1", DO_NOT_TRACK="1")
        self.publish = "deploy/release/publish-github.sh", self.signed, GitHub.REPOSITORY
        self.sign()

    def test_broken_upload_stays_a_draft_that_a_second_run_completes(self) -> None:
        self.github.broken_file = f"manyhands-sysroot-{VERSION}.tar.gz"
        self.fails("broke off", *self.publish)
        (release,) = self.github.releases.values()
        self.assertTrue(release.is_draft)

        self.github.broken_file = ""
        self.succeeds(*self.publish)
        self.assertEqual(list(self.github.releases.values()), [release])
        self.assertEqual((release.files(), release.is_draft), (self.files(), False))
        self.assertEqual(self.github.latest, TAG)

    def test_published_release_never_changes(self) -> None:
        self.succeeds(*self.publish)
        (release,) = self.github.releases.values()
        assets = dict(release.assets)
        self.succeeds(*self.publish)
        (self.signed / f"manyhands-sysroot-{VERSION}.tar.gz").write_text("another build")
        self.sign_again()
        self.fails("with other files", *self.publish)
        self.assertEqual(release.assets, assets)

    def test_only_the_highest_version_becomes_the_latest(self) -> None:
        for version, latest in ("1.9.0", "v1.9.0"), ("1.10.0", "v1.10.0"), ("1.9.1", "v1.10.0"):
            self.sign_again(version)
            self.succeeds(*self.publish)
            self.assertEqual(self.github.latest, latest)

    def test_only_signed_files_are_published(self) -> None:
        self.fails("not signed", *self.publish, MANYHANDS_RELEASE_KEY=self.new_key()[0])
        (self.signed / "extra").write_text("extra")
        self.fails("does not list extra", *self.publish)
        self.sign_again()
        (self.signed / "extra").write_text("altered")
        self.fails("missing or altered", *self.publish)
        self.assertEqual(self.github.releases, {})


if __name__ == "__main__":
    unittest.main()
