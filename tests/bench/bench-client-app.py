#!/usr/bin/env python3
"""Compares infinity-client with gnome-text-editor, and measures it with large data.

The data are a log of a million lines, ten thousand jobs, and an array of 100,000 tasks.
Probe programs show them in the app's own widgets, with a simulated infinityd. CPU use is
also measured with a real job in a lab. Everything runs on a private display and session bus,
with software rendering."""

import os
import sys

import app_probe
import rows
from lab_grid import SUBMITTER, LabGrid

N_LINES = 1_000_000
STALL_MS = 50
N_JOBS = 10_000
N_TASKS = 100_000
RUNNING = "job5running23456723456723456"


def run(rounds, probe, n_items):
    """Runs the probe. Returns, for each number that it prints, the values of all rounds."""
    return list(zip(*(app_probe.run_probe([probe, str(n_items)]) for _ in range(rounds))))


def row(what, unit, runs, limit):
    """Returns a row for the worst run."""
    return rows.Row(what, unit, max(runs), None, None, f"<= {limit}", ours_runs=runs)


def log_rows(rounds, probe):
    read, follow, search, rare = run(rounds, probe, N_LINES)
    stall = f"longest stall while a log of {N_LINES:,} lines is"
    return [
        row(f"{stall} read", "ms", read, STALL_MS),
        row(f"{stall} followed", "ms", follow, STALL_MS),
        row(f"{stall} searched", "ms", search, 120),
        row("find a single match in the log", "ms", rare, 1000),
    ]


def jobs_rows(rounds, probe):
    first, listed, stall, _, most, _ = run(rounds, probe, N_JOBS)
    return [
        row(f"first frame of {N_JOBS:,} jobs", "ms", first, 1000),
        row("list all jobs", "ms", listed, 10_000),
        row("longest stall while listing jobs", "ms", stall, 500),
        row("frame time while jobs scroll and change, p99", "ms", most, 35),
    ]


def tasks_rows(rounds, probe):
    opening, changing, jumping, median, _, _ = run(rounds, probe, N_TASKS)
    stall = f"longest stall while a table of {N_TASKS:,} tasks"
    return [
        row(f"{stall} opens", "ms", opening, 500),
        row(f"{stall} changes", "ms", changing, 100),
        row(f"{stall} jumps", "ms", jumping, 100),
        # At 60 frames per second, a frame may take 16.7 ms.
        row("frame time while tasks scroll, median", "ms", median, 16.7),
    ]


def app_rows(rounds, build_dir):
    """Measures startup, and CPU use while a simulated job reports progress every second."""
    client_node = os.path.join(build_dir, "tests", "client-app", "client-node")
    with app_probe.node(client_node, "--ready") as environment:
        yield from app_probe.start_rows(os.path.join(build_dir, "client-app", "infinity-client"), environment, rounds)
    with app_probe.node(client_node, "--busy") as environment, app_probe.shown(build_dir, "Client", environment) as app:
        yield app.cpu_row("showing the Credits page while a job runs", "<= 2", "show-page", "credits")
        yield app.cpu_row("showing a running job", "<= 2", "show-job", RUNNING)
        yield from app.hidden_rows("one job running", "<= 0.3")


def lab_rows(build_dir):
    """Measures CPU use while a real job runs on four hosts."""
    with (LabGrid(build_dir) as lab, app_probe.lab_job(lab) as job,
          app_probe.shown_in_lab(build_dir, "Client", lab, SUBMITTER) as app):
        yield app.cpu_row("Grid page, job in a lab", app_probe.LIVE_LIMIT, "show-page", "grid")
        yield app.cpu_row("job page, job in a lab", app_probe.LIVE_LIMIT, "show-job", job)
        yield from app.hidden_rows("job in a lab", "<= 1")


def main():
    given = app_probe.arguments(__doc__.splitlines()[0])
    build_dir = os.path.abspath(given.build_dir)
    tests = os.path.join(build_dir, "tests")
    sys.exit(rows.finish([
        *app_rows(given.rounds, build_dir),
        *lab_rows(build_dir),
        *log_rows(given.rounds, os.path.join(tests, "widgets", "log-probe")),
        *jobs_rows(given.rounds, os.path.join(tests, "client-app", "jobs-probe")),
        *tasks_rows(given.rounds, os.path.join(tests, "client-app", "tasks-probe")),
    ], given.json))


if __name__ == "__main__":
    main()
