#!/usr/bin/env python3
"""usage: test-folders.py BUILD

Checks which tests `./dev check` selects, and that tests/folders.txt is complete."""

import json
import pathlib
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv.pop(1))
sys.path.insert(0, str(ROOT / "tests"))

from changed_tests import read_costly, read_table, select_changed

TESTS = json.loads((BUILD / "meson-info" / "intro-tests.json").read_text(encoding="utf-8"))


def select(*names):
    return {test["name"] for test in select_changed(TESTS, BUILD, [ROOT / name for name in names])}


def list_suite(name):
    return {test["name"] for test in TESTS if f"infinity:{name}" in test["suite"]}


class Folders(unittest.TestCase):
    def test_every_path_exists(self):
        self.assertEqual([path for path, _ in read_table() if not path.exists()], [])

    def test_every_test_belongs_to_a_folder(self):
        folders = [path for path in ROOT.iterdir() if (path / "meson.build").exists() and path.name != "tests"]
        changed = [folder / "meson.build" for folder in folders] + [path / "file" for path, _ in read_table()]
        wanted = list_suite("long") | list_suite("sanitized") | list_suite("fuzz")
        self.assertEqual(wanted - select(*changed), set(), "add these tests to tests/folders.txt")

    def test_every_costly_test_exists(self):
        # Some tests exist only with the desktop's programs, or without the sanitizers.
        definitions = "".join(path.read_text(encoding="utf-8") for path in (ROOT / "tests").rglob("meson.build"))
        unknown = read_costly() - {test["name"] for test in TESTS}
        self.assertEqual({name for name in unknown if f"'{name}'" not in definitions}, set())

    def test_folder_selects_its_mirror_and_its_rows(self):
        selected = select("discovery/dht/inf-dht.c")
        self.assertLessEqual({"inf-dht-100-runs", "grid-dht-outage", "fuzz-dht"}, selected)
        self.assertEqual(selected & {"inf-swarm", "grid-chat", "fuzz-chat"}, set())

    def test_changed_test_selects_itself(self):
        self.assertEqual(select("tests/system/test-grid-budget.c"), {"grid-budget"})
        self.assertEqual(select("tests/system/test-terminal.py"), {"grid-terminal"})
        self.assertEqual(select("tests/fuzz/corpus/chat/new"), {"fuzz-chat"})

    def test_readme_selects_nothing(self):
        self.assertEqual(select("README.md"), set())


if __name__ == "__main__":
    unittest.main()
