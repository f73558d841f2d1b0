#!/usr/bin/env python3
"""Checks that assets/po/POTFILES lists every file with translatable text, that all translations are
complete, and that the apps say node, core and process.

usage: test-translations.py SOURCE-ROOT"""

import glob
import os
import re
import subprocess
import sys
import tempfile

KEYWORDS = ["-k_", "-kN_", "-kNN_:1,2", "-kngettext:1,2", "-kC_:1c,2", "-kNC_:1c,2"]
MARKED = re.compile(r"\b(N{0,2}C?_|ngettext) \(|translatable=\"yes\"")
# Files of these types have translatable text without a marker.
TEMPLATES = (".desktop.in", ".gschema.xml", ".metainfo.xml.in")
# "rank {found}" names one process by its number.
AVOIDED = re.compile(r"\b(computer|machine|slot|rank)s?\b(?! \{)", re.IGNORECASE)


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def listed(name):
    return [line for line in read(name).splitlines() if line and not line.startswith("#")]


def find_sources():
    """Lists the files in all folders that the build uses, except the tests."""
    folders = {os.path.dirname(path) for path in glob.glob("*/meson.build")} - {"tests"}
    return [path for folder in folders for path in glob.glob(f"{folder}/**", recursive=True)]


def is_translatable(path):
    if path.endswith((".c", ".h", ".def", ".ui")):
        return bool(MARKED.search(read(path)))
    return path.endswith(TEMPLATES)


def find_avoided_words(template):
    """Skips the descriptions for software centers, whose readers don't know the word node yet."""
    entries = read(template).replace('"\n"', "").split("\n\n")
    return [f"say node, core or process: {text}" for entry in entries if ".metainfo." not in entry
            for text in re.findall(r"^msgid\w* (.*)", entry, re.MULTILINE)
            if AVOIDED.search(text.replace("_", ""))]


def main():
    os.chdir(sys.argv[1])
    files = listed("assets/po/POTFILES")
    marked = [path for path in find_sources() if is_translatable(path)]
    problems = [f"assets/po/POTFILES does not name {path}" for path in sorted(set(marked) - set(files))]
    problems += [f"assets/po/POTFILES names {path}, which does not exist" for path in files
                 if not os.path.exists(path)]
    with tempfile.TemporaryDirectory() as directory:
        template = os.path.join(directory, "infinity.pot")
        subprocess.run(["xgettext", "--from-code=UTF-8", "--files-from=assets/po/POTFILES", *KEYWORDS,
                        "-o", template], check=True, stderr=subprocess.DEVNULL)
        problems += find_avoided_words(template)
        for language in listed("assets/po/LINGUAS"):
            done = subprocess.run(["msgcmp", f"assets/po/{language}.po", template], check=False,
                                  stderr=subprocess.PIPE, text=True)
            if done.returncode != 0:
                problems.append(f"assets/po/{language}.po is not complete:\n{done.stderr}")
            subprocess.run(["msgfmt", "--check-format", "-o", os.devnull, f"assets/po/{language}.po"],
                           check=True)
    print("\n".join(problems), file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
