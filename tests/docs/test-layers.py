#!/usr/bin/env python3
"""Checks that includes and calls agree with the layers, and that source files have unique names."""

import collections
import graphlib
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
Cell = collections.namedtuple("Cell", "row columns")

picture = (ROOT / "docs/internals/architecture.md").read_text(encoding="utf-8").split("## Layers")[1].split("```")[1]
cells = {match[1]: Cell(row, set(range(*match.span())))
         for row, line in enumerate(picture.splitlines()) for match in re.finditer(r" ([a-z/-]+) +", line)}
cells["tasks"] = Cell(0, set())


def find_cell(path):
    return next((cell for name, cell in cells.items() if re.match(name + "[/.]", path)), None)


problems = []
sources = [path for folder in {name.split("/")[0] for name in cells} for path in (ROOT / folder).rglob("*.[ch]")]
for path in sources:
    name = str(path.relative_to(ROOT))
    for header in re.findall(r'^#include "(.*/.*)"', path.read_text(encoding="utf-8"), re.MULTILINE):
        if header == "common/inf-plain-text.h" and name.startswith("tasks/"):
            continue
        own, other = find_cell(name), find_cell(header)
        if not own or not other or own != other and not (other.row > own.row and other.columns & own.columns):
            problems.append(f"{name} may not include {header}")

# A folder of these modules may include those that the module's README lists above it.
# It may not include the files outside the folders.
for module in ("grid/runtime", "grid/submit"):
    readme = (ROOT / module / "README.md").read_text(encoding="utf-8")
    order = re.findall(r"^\| `(\w+/)`", readme, re.MULTILINE)
    for path in (ROOT / module).glob("*/**/*.[ch]"):
        own = path.relative_to(ROOT / module).parts[0] + "/"
        if own not in order:
            problems.append(f"{module}/README.md does not list the folder of {path.relative_to(ROOT)}")
            continue
        allowed = order[:order.index(own) + 1]
        for folder, rest in re.findall(rf'^#include "{module}/(\w+/)?(.*)"', path.read_text(encoding="utf-8"),
                                       re.MULTILINE):
            if folder not in allowed:
                problems.append(f"{path.relative_to(ROOT)} may not include {module}/{folder}{rest}")

# The files of the job model call each other in one direction, and a run never drives its job.
code = {path.name: re.sub(r"/\*.*?\*/", "", path.read_text(encoding="utf-8"), flags=re.DOTALL)
        for path in (ROOT / "grid/submit/job").glob("*.c")}
homes = {function: name for name, text in code.items() for function in re.findall(r"^(inf_\w+) \(", text, re.MULTILINE)}
callees = {name: {homes[word] for word in re.findall(r"\w+", text) if word in homes} - {name}
           for name, text in code.items()}
problems += [f"{name} may not call inf-job.c" for name in code if name.startswith("inf-run") and "inf-job.c" in callees[name]]
try:
    graphlib.TopologicalSorter(callees).prepare()
except graphlib.CycleError as error:
    problems.append(f"these files call each other in a cycle: {' -> '.join(reversed(error.args[1]))}")

# A header of grid/submit that declares structs is named like one of them: inf-job-queue.h declares InfJobQueue.
# The file's name may be a plural, and a struct of options may extend it.
STRUCT = re.compile(r"^(?:G_DECLARE_\w+ \(|(?:typedef )?struct _|typedef struct\n\{.*?^\} )(Inf\w+)",
                    re.MULTILINE | re.DOTALL)
for path in (ROOT / "grid/submit").rglob("*.h"):
    structs = set(STRUCT.findall(path.read_text(encoding="utf-8")))
    wanted = path.stem.title().replace("-", "")
    is_named = structs & {wanted, wanted.removesuffix("s"), wanted + "Options"}
    if structs and not is_named and not path.stem.endswith("-private"):
        problems.append(f"{path.relative_to(ROOT)} declares {', '.join(sorted(structs))}, but not {wanted}")

names = collections.Counter(path.name for path in [*sources, *(ROOT / "tests").rglob("*.[ch]")])
problems += [f"{count} files are named {name}" for name, count in names.items() if count > 1]

# Code should work on jobs and runs alike. Specs, old records, views and user interfaces may tell arrays apart.
# This counts calls of the predicates, not the flags that results and leases derive from them.
MAX_ASKING = 18
EXEMPT = re.compile(r"(libinfinity|daemon/api|cli|[a-z]+-app|widgets)/|.*/inf-(defaults|decode|job-status).c|.*[.]h")
asking = [path.name for path in sources if not EXEMPT.match(str(path.relative_to(ROOT)))
          and re.search(r"inf_(job_is_array|job_spec_is_array|run_is_batch) \(", path.read_text(encoding="utf-8"))]
if len(asking) > MAX_ASKING:
    problems.append(f"more than {MAX_ASKING} files ask whether a job is an array: {', '.join(sorted(asking))}")
sys.exit("\n".join(problems) or None)
