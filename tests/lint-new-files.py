#!/usr/bin/env python3
"""Runs clang-tidy, Ruff and mypy on the files that are newer than release 0.12.0.

`./dev lint` calls this script with a configured build tree.

usage: lint-new-files.py BUILD-DIR"""

import concurrent.futures
import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

BASE_COMMIT = "27cc5b4f"
CLANG_TIDY = "clang-tidy-22"
RUFF_VERSION = "0.17.9"
SOURCE_DIR = Path(__file__).resolve().parents[1]
# Clang needs only these of GCC's options, and cannot read its precompiled headers.
COMPILER_OPTION = re.compile(r"-[IDU]|-std=|-pthread$")


def list_git_paths(*arguments: str) -> set[str]:
    printed = subprocess.run(["git", *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout
    return set(printed.split("\0")) - {""}


def list_new_files() -> list[Path]:
    old = list_git_paths("ls-tree", "-rz", "--name-only", BASE_COMMIT)
    current = list_git_paths("ls-files", "-z", "--cached", "--others", "--exclude-standard")
    return [Path(name) for name in sorted(current - old) if Path(name).is_file()]


def run(command: list[str], folder: Path = SOURCE_DIR) -> bool:
    """Prints the command's output only if it fails."""
    done = subprocess.run(command, cwd=folder, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True)
    if done.returncode != 0:
        print(done.stdout, end="", flush=True)
    return done.returncode == 0


def generate_headers(build_dir: Path) -> bool:
    targets = subprocess.run(["ninja", "-t", "targets", "all"], cwd=build_dir, check=True, stdout=subprocess.PIPE,
                             text=True).stdout
    return run(["ninja", *re.findall(r"^(?!tests/)(.*\.h): CUSTOM_COMMAND$", targets, re.MULTILINE)], build_dir)


def check_c(files: list[Path], build_dir: Path) -> bool:
    """A header is checked with the new sources that include it."""
    entries = json.loads((build_dir / "compile_commands.json").read_bytes())
    compiled = {(build_dir / entry["file"]).resolve(): entry["command"] for entry in entries}
    headers = "|".join(re.escape(str(file)) for file in files if file.suffix == ".h")
    commands = []
    for file in (file for file in files if file.suffix == ".c"):
        # Tests compile some programs themselves.
        words = shlex.split(compiled.get(SOURCE_DIR / file, ""))
        options = [word for word in words if COMPILER_OPTION.match(word)]
        commands.append([CLANG_TIDY, "--quiet", f"--header-filter=/({headers})$", str(SOURCE_DIR / file), "--", *options])
    if not generate_headers(build_dir):
        return False
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = list(pool.map(lambda command: run(command, build_dir), commands))
    return all(results)


def fetch_ruff(build_dir: Path) -> Path | None:
    """Debian has no package of Ruff, so this installs it from PyPI."""
    venv = build_dir / f"ruff-{RUFF_VERSION}"
    ruff = venv / "bin/ruff"
    if not ruff.exists() and run([sys.executable, "-m", "venv", str(venv)]):
        run([str(venv / "bin/python"), "-m", "pip", "install", "--only-binary=:all:", f"ruff=={RUFF_VERSION}"])
    return ruff if ruff.exists() else None


def check_python(files: list[Path], build_dir: Path) -> bool:
    names = [str(file) for file in files if file.suffix == ".py"]
    ruff = fetch_ruff(build_dir)
    if not ruff:
        print("skipped: Ruff, because it cannot be downloaded")
        return True
    return not names or run([str(ruff), "check", "--no-cache", *names])


def is_test(file: Path) -> bool:
    """The scripts directly in tests/ are the tools of ./dev."""
    return file.parts[0] == "tests" and len(file.parts) > 2


def check_types(files: list[Path]) -> bool:
    names = [str(file) for file in files if file.suffix == ".py" and not is_test(file)]
    return not names or run(["mypy", "--strict", "--follow-imports=silent", "--cache-dir=/dev/null", *names])


def main() -> int:
    build_dir = Path(sys.argv[1]).resolve()
    os.chdir(SOURCE_DIR)
    if not run(["git", "cat-file", "-e", BASE_COMMIT]):
        print(f"skipped: clang-tidy, Ruff and mypy, because this clone lacks commit {BASE_COMMIT}")
        return 0
    files = list_new_files()
    results = [check_python(files, build_dir), check_types(files), check_c(files, build_dir)]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
