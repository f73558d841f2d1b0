"""Selects the tests that belong to changed files, for `./dev check`. tests/folders.txt has the rules."""

import fnmatch
import json
import os
import pathlib
import subprocess

SOURCE_DIR = pathlib.Path(__file__).resolve().parents[1]
TESTS_DIR = SOURCE_DIR / "tests"


def list_changed_files(commit):
    """Returns the absolute paths that differ from the commit, including uncommitted and new files."""
    names = []
    for command in (["diff", "--name-only", "--no-renames", "-z", commit, "--"],
                    ["ls-files", "--others", "--exclude-standard", "-z"]):
        output = subprocess.check_output(["git", *command], cwd=SOURCE_DIR)
        names += os.fsdecode(output).split("\0")
    return [SOURCE_DIR / name for name in names if name]


def read_table():
    """Returns the rows of folders.txt, as pairs of an absolute path and a list of patterns."""
    rows = []
    for line in (TESTS_DIR / "folders.txt").read_text(encoding="utf-8").splitlines():
        words = line.partition("#")[0].split()
        if words:
            rows.append((SOURCE_DIR / words[0], words[1:]))
    return rows


def read_costly():
    """Returns the names in costly.txt."""
    lines = (TESTS_DIR / "costly.txt").read_text(encoding="utf-8").splitlines()
    return {line for line in lines if line and not line.startswith("#")}


def read_sources(build_dir):
    """Returns the source files of each program in the build tree."""
    sources = {}
    for target in json.loads((build_dir / "meson-info" / "intro-targets.json").read_text(encoding="utf-8")):
        paths = [path for group in target["target_sources"] for path in group.get("sources", [])]
        sources[pathlib.Path(target["filename"][0]).resolve()] = [pathlib.Path(path).resolve() for path in paths]
    return sources


def list_own_files(test, build_dir, sources):
    """Returns the scripts, sources and data under tests/ that the test's command names."""
    files = []
    for argument in test["cmd"]:
        path = (build_dir / argument).resolve()
        files += sources.get(path, [path])
    return [file for file in files if TESTS_DIR in file.parents]


def is_mirrored(test_file, changed_file):
    """Returns whether a test is in the folder that mirrors the changed file's, or above or below it."""
    mirror = SOURCE_DIR / test_file.parent.relative_to(TESTS_DIR)
    folder = changed_file.parent
    if SOURCE_DIR in (mirror, folder):
        return False
    return folder.is_relative_to(mirror) or mirror.is_relative_to(folder)


def select_changed(tests, build_dir, changed_files):
    """Returns those of Meson's tests that belong to any of the changed files."""
    build_dir = pathlib.Path(build_dir).resolve()
    sources = read_sources(build_dir)
    patterns = [pattern for path, row in read_table() for pattern in row
                if any(file.is_relative_to(path) for file in changed_files)]

    def belongs(test):
        if any(fnmatch.fnmatchcase(test["name"], pattern) for pattern in patterns):
            return True
        return any(changed.is_relative_to(own) or is_mirrored(own, changed)
                   for own in list_own_files(test, build_dir, sources) for changed in changed_files)

    return [test for test in tests if belongs(test)]
