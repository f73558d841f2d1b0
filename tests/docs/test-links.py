#!/usr/bin/env python3
"""Checks the links and anchors in all Markdown files, and the pages that source files mention.

Links to other sites are not followed, because tests do not use the internet."""

import os
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
SOURCE_SUFFIXES = {".c", ".h", ".py", ".sh", ".xml", ".in", ".json", ".build", ".1"}


def find_files():
    for directory, subdirectories, names in os.walk(ROOT):
        subdirectories[:] = [name for name in subdirectories if not name.startswith((".", "build"))]
        yield from (pathlib.Path(directory, name) for name in names)


def read_prose(page):
    return re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text(encoding="utf-8"))


def find_anchors(page):
    """Derives anchors from headings as GitHub and GitLab do."""
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
            for heading in re.findall(r"(?m)^#+ (.*)$", read_prose(page))}


def find_links(path):
    """Yields (link, directory that it is relative to)."""
    if path.suffix == ".md":
        prose = re.sub(r"`[^`\n]*`", "", read_prose(path))
        for link in re.findall(r"\]\(([^)\s]+)\)", prose):
            if not re.match(r"[a-z]+:", link):
                yield link, path.parent
    if path.suffix in SOURCE_SUFFIXES | {".md"} or path.name == "dev":
        text = path.read_text(encoding="utf-8", errors="replace")
        for link in re.findall(r"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?", text):
            yield link, ROOT


def main():
    problems = []
    linked = set()
    files = list(find_files())
    for path in files:
        for link, directory in find_links(path):
            name, _, anchor = link.partition("#")
            target = (directory / name).resolve() if name else path
            if not target.exists() or anchor and anchor not in find_anchors(target):
                problems.append(f"{path.relative_to(ROOT)}: broken link {link}")
            if path == ROOT / "docs" / "README.md":
                linked.add(target)
    problems += [f"{path.relative_to(ROOT)}: not listed in docs/README.md" for path in files
                 if path.suffix == ".md" and ROOT / "docs" in path.parents
                 and path.name != "README.md" and path not in linked]
    sys.exit("\n".join(problems) or None)


main()
