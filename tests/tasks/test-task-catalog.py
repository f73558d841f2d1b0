#!/usr/bin/env python3
"""Checks that each catalog entry lists exactly its program's options and is fully translated.

The programs' own parsers validate the options: with --help appended, a valid command line
prints the help and exits with status 0."""

import configparser
import glob
import os
import re
import subprocess
import sys
import tempfile

from mpi_task import BUILD_DIR, QUICK_ENVIRONMENT

# Forms omit these options: the output has a default name, and printed reports are also saved as
# files.
NOT_IN_FORMS = {"--help", "--version", "--output", "--json"}
VALUES = {"file": "numbers.txt", "text": "A-NAME", "integer": "7", "size": "4096"}


def call(program, *options):
    """Runs a task without mpiexec, which is enough to parse its options."""
    with tempfile.TemporaryDirectory(prefix="inf-catalog-") as directory:
        return subprocess.run([os.path.join(BUILD_DIR, "tasks", program), *options], cwd=directory,
                              env=QUICK_ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=60)


def words(parameter, value=None):
    value = value or parameter.get("Default") or VALUES.get(parameter["Type"])
    if value and parameter["Type"] == "file":
        value = parameter.get("FilePrefix", "") + value
    option = [parameter["Option"]] if "Option" in parameter else []
    return option + ([] if parameter["Type"] == "boolean" else [value])


def check_values(name, help_text, parameter, problems):
    option = parameter.get("Option", "")
    values = [parameter[key] for key in ("Default", "Minimum", "Maximum") if key in parameter]
    for value in values or [None]:
        if call(name, *words(parameter, value), "--help").returncode != 0:
            problems.append(f"{name} refuses {words(parameter, value)}")
    if "ShortOption" in parameter and f"  {parameter['ShortOption']}, {option} " not in help_text:
        problems.append(f"{name} --help does not say that {parameter['ShortOption']} is {option}")
    default = parameter.get("Default")
    if default and not re.search(rf"{option} .*(\n {{10,}}.*)*\(default: {re.escape(default)}\)", help_text):
        problems.append(f"{name} --help does not say that {option} is {default}")


def check(path, languages):
    name = os.path.basename(path)[:-len(".task")]
    file = configparser.RawConfigParser(delimiters="=", strict=True)
    file.optionxform = str
    file.read(path, encoding="utf-8")
    parameters = {section.split(" ", 1)[1]: file[section] for section in file.sections()
                  if section.startswith("Parameter ")}
    problems = []
    help_text = call(name, "--help").stdout
    has = set(re.findall(r"^ {2,6}(?:-\w, )?(--[a-z-]+)", help_text, re.MULTILINE)) - NOT_IN_FORMS
    asks = {parameter["Option"] for parameter in parameters.values() if "Option" in parameter}
    if has != asks:
        problems.append(f"{name} has {sorted(has)}, its catalog {sorted(asks)}")
    for parameter in parameters.values():
        check_values(name, help_text, parameter, problems)
        if "Excludes" in parameter:
            both = words(parameter) + words(parameters[parameter["Excludes"]])
            if call(name, *both).returncode != 2:
                problems.append(f"{name} takes {both}, which the catalog excludes")
    for section in file.sections():
        for key in ("Name", "Comment"):
            problems += [f"{name}.task: [{section}] {key} is not in {language}" for language in languages
                         if key in file[section] and f"{key}[{language}]" not in file[section]]
    return problems


def main():
    with open(os.path.join(sys.argv[1], "assets", "po", "LINGUAS"), encoding="utf-8") as file:
        languages = [line for line in file.read().split() if not line.startswith("#")]
    assert "de" in languages
    paths = sorted(glob.glob(os.path.join(BUILD_DIR, "tasks", "*.task")))
    programs = sys.argv[2:]
    problems = [problem for path in paths for problem in check(path, languages)]
    missing = set(programs) - {os.path.basename(path)[:-len(".task")] for path in paths}
    problems += [f"{name} has no catalog entry" for name in sorted(missing)]
    print("\n".join(problems), file=sys.stderr)
    return 1 if problems or not paths else 0


if __name__ == "__main__":
    sys.exit(main())
