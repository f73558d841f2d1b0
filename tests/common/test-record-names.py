#!/usr/bin/env python3
"""Checks that no two records have the same name.

The name identifies a message, so a signature for one record would be valid for the other. The
variants of one struct may share a name."""

import collections
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Finds '{ "name", INF_FIELDS (Struct', also with sizeof, another macro or no fields.
DECLARATION = re.compile(r'''\{\s*"([^"]+)",\s*(?:\w+_FIELDS|sizeof)\ \((\w+)
                           | InfRecordType\ \w+\s*=\s*\{\s*"([^"]+)"(?!,\s*(?:\w+_FIELDS|sizeof))''', re.VERBOSE)

structs = collections.defaultdict(set)
for folder in ROOT.iterdir():
    if folder.name.startswith((".", "build", "tests")):
        continue
    for source in folder.glob("**/*.c"):
        for name, struct, other_name in DECLARATION.findall(source.read_text(encoding="utf-8")):
            structs[name or other_name].add(f"{source.relative_to(ROOT)} {struct}")

assert {"voucher", "chat send", "sandbox stop request"} <= structs.keys(), "the pattern is outdated"
duplicates = {name: places for name, places in structs.items() if len(places) > 1}
for name, places in duplicates.items():
    print(f"several records are named '{name}': {', '.join(sorted(places))}")
sys.exit(bool(duplicates))
