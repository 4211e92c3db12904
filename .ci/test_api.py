"""Tests the API check on small documents in the form of rustdoc's JSON: python3 .ci/test_api.py."""

import contextlib
import io
import json
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import api
from signatures import Api, Json

U32, U64 = {"primitive": "u32"}, {"primitive": "u64"}


class Crate:
    """A crate with a struct `Host`, which has the field `life` and the method `id`."""

    def __init__(self, name: str = "grid") -> None:
        self.name = name
        self.index: Json = {}
        self.root = self.add(name, "module", {"items": []})
        self.life = self.add("life", "struct_field", U32)
        fields = {"plain": {"fields": [self.life]}}
        self.host = self.export("Host", "struct", {"kind": fields, "impls": []})
        self.id = self.method("id", "grid/src/host.rs")

    def add(self, name: str | None, kind: str, body: Any, file: str = "grid/src/lib.rs") -> int:
        number = len(self.index)
        self.index[str(number)] = {
            "crate_id": 0,
            "name": name,
            "span": {"filename": file},
            "visibility": "public",
            "inner": {kind: body},
        }
        return number

    def body(self, number: int) -> Any:
        (body,) = self.index[str(number)]["inner"].values()
        return body

    def export(self, name: str | None, kind: str, body: Any, module: int = 0) -> int:
        number = self.add(name, kind, body)
        self.body(module)["items"].append(number)
        return number

    def module(self, name: str, parent: int = 0) -> int:
        return self.export(name, "module", {"items": []}, parent)

    def constant(self, name: str, module: int = 0) -> int:
        return self.export(name, "constant", {"type": U32}, module)

    def method(self, name: str, file: str, trait: Json | None = None) -> int:
        """Adds an `impl` block with one method to `Host`, and returns the block."""
        function = {"sig": {"inputs": [], "output": U32}, "header": {"is_async": False}}
        items = [self.add(name, "function", function, file)]
        block = self.add(None, "impl", {"trait": trait, "items": items}, file)
        self.body(self.host)["impls"].append(block)
        return block

    def write(self, folder: Path) -> Path:
        folder.mkdir(exist_ok=True)
        document = {"root": self.root, "index": self.index, "paths": {}}
        (folder / f"{self.name}.json").write_text(json.dumps(document))
        return folder


class ApiCheck(unittest.TestCase):
    """Runs `api.main`, with stand-ins for rustdoc and cargo-semver-checks."""

    def setUp(self) -> None:
        self.released = Crate()
        self.current = Crate()
        self.new_crates: list[Crate] = []
        self.semver_findings: list[str] = []
        self.semver_inputs: list[Json] = []

    def check(self, accepted: str = "") -> tuple[int, str]:
        """The exit status and the output."""

        def document(_checkout: Path, folder: Path) -> None:
            for crate in self.current, *self.new_crates:
                crate.write(folder)

        def semver_findings(*files: Path) -> list[str]:
            self.semver_inputs = [json.loads(file.read_text()) for file in files]
            return self.semver_findings

        output = io.StringIO()
        with tempfile.TemporaryDirectory() as name, contextlib.redirect_stdout(output):
            root = Path(name)
            (root / "accepted.txt").write_text(accepted)
            with mock.patch.multiple(
                api,
                ROOT=root,
                TARGET=root,
                ACCEPTED=root / "accepted.txt",
                document=document,
                document_release=lambda _revision: self.released.write(root / "release"),
                semver_findings=semver_findings,
            ):
                return api.main("release"), output.getvalue()

    def assert_passes(self, accepted: str = "") -> None:
        status, output = self.check(accepted)
        self.assertEqual(status, 0, output)

    def assert_fails(self, message: str, accepted: str = "") -> None:
        status, output = self.check(accepted)
        self.assertEqual(status, 1, output)
        self.assertIn(message, output)

    def test_unchanged_api_passes(self) -> None:
        self.assertEqual(self.check(), (0, "grid: 4 released items, 0 breaks\n"))

    def test_removed_item_is_a_break(self) -> None:
        self.released.constant("MAX")
        self.assert_fails("grid::MAX (constant) is gone")

    def test_changed_type_is_a_break(self) -> None:
        self.current.index[str(self.current.life)]["inner"] = {"struct_field": U64}
        self.assert_fails("grid::Host::life (struct_field) changed its signature")

    def test_finding_of_semver_checks_is_a_break(self) -> None:
        self.semver_findings = ["auto_trait_impl_removed: Host"]
        self.assert_fails("auto_trait_impl_removed: Host")

    def test_new_item_must_be_accepted(self) -> None:
        self.current.constant("MAX")
        self.assert_fails("new public items; move them into `internal`")
        self.assert_passes("# Users asked for it.\n\ngrid::MAX (constant)  # a limit\n")

    def test_new_method_must_be_accepted(self) -> None:
        self.current.method("epoch", "grid/src/host.rs")
        self.assert_fails("\n  grid::Host::epoch (function)")

    def test_accepted_module_does_not_cover_its_items(self) -> None:
        self.current.constant("MAX", self.current.module("limits"))
        self.assert_fails("grid::limits::MAX (constant)", accepted="grid::limits (module)")

    def test_new_crate_must_be_accepted_unless_it_is_for_tests(self) -> None:
        self.new_crates = [Crate("manyhands_test_support")]
        self.assert_passes()
        self.new_crates = [Crate("extra")]
        self.assert_fails("extra::Host (struct)")

    def test_stale_acceptance_fails(self) -> None:
        self.assert_fails("not new public items", accepted="grid::Host (struct)")

    def test_internal_items_and_methods_may_come_and_go(self) -> None:
        for crate, name in (self.released, "old"), (self.current, "new"):
            crate.constant(name, crate.module("internal"))
            crate.method(name, "grid/src/internal.rs")
            crate.method(f"{name}_mut", "grid/src/internal/rows.rs")
        self.assert_passes()
        self.assertEqual(len(self.semver_inputs), 2)
        for document in self.semver_inputs:
            root, _, host = (document["index"][number]["inner"] for number in "012")
            self.assertEqual(root["module"]["items"], [self.current.host])
            self.assertEqual(host["struct"]["impls"], [self.current.id])

    def test_similar_names_are_not_internal(self) -> None:
        self.current.module("internal", self.current.module("engine"))
        self.assert_fails("grid::engine::internal (module)")
        for file in "grid/src/internals.rs", "grid/src/engine/internal.rs":
            self.current = Crate()
            self.current.method("epoch", file)
            self.assert_fails("grid::Host::epoch (function)")

    def test_released_method_cannot_move_into_internal(self) -> None:
        self.released.method("epoch", "grid/src/host.rs")
        self.current.method("epoch", "grid/src/internal.rs")
        self.assert_fails("grid::Host::epoch (function) is gone")

    def test_internal_item_is_public_where_it_is_reexported(self) -> None:
        number = self.current.constant("MAX", self.current.module("internal"))
        self.current.export(None, "use", {"id": number, "name": "MAX", "is_glob": False})
        self.assert_fails("grid::MAX (constant)")

    def test_trait_implementations_are_never_internal(self) -> None:
        block = self.current.method("clone", "grid/src/internal.rs", trait={"path": "Clone"})
        with tempfile.TemporaryDirectory() as folder:
            document = Api(self.current.write(Path(folder))).crates["grid"]
        self.assertIn(block, document["index"][str(self.current.host)]["inner"]["struct"]["impls"])


if __name__ == "__main__":
    unittest.main()
