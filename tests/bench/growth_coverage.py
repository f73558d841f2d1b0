"""Checks that each command, D-Bus method and HTTP route is a case of bench-growth.py, or has a
reason not to be one. Run this file to check that alone."""

import json
import pathlib
import re
import sys
from xml.etree import ElementTree

from growth_cases import GROUPS, WITHOUT_SIZE, Case

ROOT = pathlib.Path(__file__).resolve().parents[2]
DBUS_XML = ROOT / "assets/org.infinitygrid.xml"


def list_patterns() -> dict[str, str]:
    """Returns a regular expression for the use of each path in a case, by the path's name."""
    commands = {name for path in (ROOT / "cli/commands").glob("*.c")
                for name in re.findall(r'\{ \.name = "([^"]+)"', path.read_text("utf-8"))}
    patterns = {}
    for name in commands:
        subcommands = "".join(rf"(?! {other.split()[1]}\b)" for other in commands if other.startswith(f"{name} "))
        patterns[name] = rf"\binfinity {name}(?![\w-]){subcommands}"
    for interface in ElementTree.parse(DBUS_XML).findall("interface"):
        for method in interface.findall("method"):
            name = f"{interface.attrib['name'].rpartition('.')[2]}.{method.attrib['name']}"
            patterns[name] = rf"\bcall {name}\b"
    routes = json.loads((ROOT / "daemon/api/http/openapi.json").read_text("utf-8"))["paths"]
    for path, operations in routes.items():
        # A parameter does not match the fixed name of another route.
        fixed = "".join(rf"(?!{other}\b)" for other in routes if "{" in path and other.startswith(path.partition("{")[0]) and "{" not in other)
        words = re.sub(r"\{\w+\}", lambda _: r"[^/?\s]+", path)
        for verb in map(str.upper, operations):
            prefix = "(http POST|post)" if verb == "POST" else f"http {verb}"
            patterns[f"{verb} {path}"] = rf"\b{prefix} ['\"]?{fixed}{words}([?\s]|$)"
    return patterns


def list_paths(case: Case, patterns: dict[str, str]) -> set[str]:
    return {name for name, pattern in patterns.items() if re.search(pattern, case.line)} | set(case.calls.split())


def check() -> None:
    """Exits if a path is missing, unknown, or both a case and without a size."""
    patterns = list_patterns()
    measured = {name for group in GROUPS.values() for case in group.cases if case.limit for name in list_paths(case, patterns)}
    excused = {name for names in WITHOUT_SIZE.values() for name in names.split(", ")}
    problems = [f"'{name}' needs a case or an entry in WITHOUT_SIZE" for name in patterns.keys() - measured - excused]
    problems += [f"'{name}' is no command, method or route" for name in (measured | excused) - patterns.keys()]
    problems += [f"'{name}' has a case, but is in WITHOUT_SIZE" for name in measured & excused]
    if problems:
        sys.exit("\n".join(f"growth_cases.py: {problem}" for problem in sorted(problems)))


if __name__ == "__main__":
    check()
