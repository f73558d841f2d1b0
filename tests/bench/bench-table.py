#!/usr/bin/python3
"""Measures `infinity table` for a project with 1,000 jobs and for a sweep of 100,000 tasks, and how
the client app shows tables of those sizes.

The jobs and tasks really run, on one node. The app gets its tables from a mock node."""

import argparse
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

import app_probe
import rows

N_GAMMAS = 100
FORMATS = ([], ["--csv"], ["--json"])
SIM = """#include <stdio.h>
#include <stdlib.h>
int main (int argc, char **argv)
{
  printf ("amplitude = %g mean power = %g W\\n", atof (argv[2]) / atof (argv[1]), atof (argv[1]));
}
"""


class Node:
    def __init__(self, build_dir: str, folder: str) -> None:
        self.program = os.path.abspath(os.path.join(build_dir, "cli", "infinity"))
        self.folder = pathlib.Path(folder)

    def run(self, project: str, *words: str) -> bytes:
        return subprocess.run([self.program, *words], check=True, cwd=self.folder / project, stdin=subprocess.DEVNULL,
                              env=dict(os.environ, INFINITY_HOME=str(self.folder / "home")), capture_output=True).stdout

    def add_project(self, project: str) -> None:
        (self.folder / project).mkdir()
        (self.folder / project / "sim.c").write_text(SIM)
        subprocess.run(["cc", "-static", "-o", "sim", "sim.c"], cwd=self.folder / project, check=True)


def table_rows(node: Node, project: str, n_rows: int, rounds: int) -> Iterator[rows.Row]:
    assert node.run(project, "table").count(b" W\n") == n_rows
    for options in FORMATS:
        durations_s = []
        for _ in range(rounds):
            began = time.monotonic()
            node.run(project, "table", "--sort", "-amplitude", *options)
            durations_s.append(time.monotonic() - began)
        yield rows.Row(" ".join(["table --sort", *options]) + f", {n_rows:,} {project}", "s",
                       statistics.median(durations_s), None, None, "<= 1")


def command_rows(given: argparse.Namespace) -> Iterator[rows.Row]:
    with tempfile.TemporaryDirectory(prefix="inf-table-") as folder:
        node = Node(given.build_dir, folder)
        node.add_project("jobs")
        node.add_project("tasks")
        try:
            for i in range(given.jobs):
                node.run("jobs", "run", "./sim", str(i % N_GAMMAS + 1), str(i))
            node.run("tasks", "run", "--sweep", f"gamma=1-{N_GAMMAS}", "--sweep", f"omega=1-{given.tasks // N_GAMMAS}",
                     "./sim", "{gamma}", "{omega}")
            yield from table_rows(node, "jobs", given.jobs, given.rounds)
            yield from table_rows(node, "tasks", given.tasks, given.rounds)
        finally:
            node.run("jobs", "daemon", "stop")


def app_rows(given: argparse.Namespace, n_rows: int) -> Iterator[rows.Row]:
    probe = os.path.abspath(os.path.join(given.build_dir, "tests", "client-app", "project-probe"))
    runs = [app_probe.run_probe([probe, str(n_rows)]) for _ in range(given.rounds)]
    opening, sorting, searching, frame = map(statistics.median, zip(*runs, strict=True))
    stall = f"longest stall while a table of {n_rows:,} rows"
    yield rows.Row(f"{stall} opens", "ms", opening, None, None, "<= 500")
    yield rows.Row(f"{stall} is sorted", "ms", sorting, None, None, "<= 100")
    yield rows.Row(f"{stall} is searched", "ms", searching, None, None, "<= 100")
    yield rows.Row(f"frame time while {n_rows:,} rows scroll, median", "ms", frame, None, None, "<= 16.7")


def main() -> int:
    parser = rows.parser(__doc__)
    parser.add_argument("--jobs", type=int, default=1000)
    parser.add_argument("--tasks", type=int, default=100_000)
    given = parser.parse_args()
    return rows.finish([*command_rows(given), *app_rows(given, given.jobs), *app_rows(given, given.tasks)], given.json)


if __name__ == "__main__":
    sys.exit(main())
