#!/usr/bin/env python3
"""Compares infinity-client with gnome-text-editor, and measures it with large data.

The data are a result of 19 million digits, a log of a million lines, and ten thousand jobs.
Probe programs show them in the app's own widgets, with a simulated infinityd. Everything runs
on a private display and session bus, with software rendering."""

import os
import sys

import desktop
import rows

N_DIGITS = 19_000_000
IMMEDIATE_MS = 100  # users perceive this as immediate
MAX_GROWTH_MIB = 8  # the file is 18 MiB
N_LINES = 1_000_000
STALL_MS = 50
N_JOBS = 10_000
RUNNING = "job5running23456723456723456"


def run(rounds, probe, n_items):
    """Runs the probe. Returns, for each number that it prints, the values of all rounds."""
    return list(zip(*(desktop.run_probe([probe, str(n_items)]) for _ in range(rounds))))


def row(what, unit, runs, limit):
    """Returns a row for the worst run."""
    return rows.Row(what, unit, max(runs), None, None, f"<= {limit}", ours_runs=runs)


def digits_rows(rounds, probe):
    first, last, growth_kib = run(rounds, probe, N_DIGITS)
    return [
        row(f"open {N_DIGITS:,} digits and draw the first", "ms", first, IMMEDIATE_MS),
        row("jump to the last digits", "ms", last, IMMEDIATE_MS),
        row("memory growth for the preview", "MiB", [kib / 1024 for kib in growth_kib], MAX_GROWTH_MIB),
    ]


def log_rows(rounds, probe):
    read, follow, search, rare = run(rounds, probe, N_LINES)
    stall = f"longest stall while a log of {N_LINES:,} lines is"
    return [
        row(f"{stall} read", "ms", read, STALL_MS),
        row(f"{stall} followed", "ms", follow, STALL_MS),
        row(f"{stall} searched", "ms", search, STALL_MS),
        row("find a single match in the log", "ms", rare, 1000),
    ]


def jobs_rows(rounds, probe):
    first, listed, stall, _, most, _ = run(rounds, probe, N_JOBS)
    return [
        row(f"first frame of {N_JOBS:,} jobs", "ms", first, 1000),
        row("list all jobs", "ms", listed, 5000),
        row("longest stall while listing jobs", "ms", stall, 200),
        # At 60 frames per second, a frame may take 16.7 ms.
        row("frame time while jobs scroll and change, p99", "ms", most, 16.7),
    ]


def app_rows(rounds, client_app, client_node):
    """Measures startup, and CPU use while a job reports progress every second."""
    with desktop.node(client_node, "--ready") as environment:
        started = desktop.start_rows(client_app, environment, rounds)
    with desktop.node(client_node, "--busy") as environment:
        with desktop.shown(client_app, "Client", environment) as cpu_after:
            plots = cpu_after("show-page", "credits")
            job = cpu_after("show-job", RUNNING)
            hidden = cpu_after("close")
    return [
        *started,
        rows.Row("CPU use, showing the credits plot while a job runs", "% of a core", plots,
                 None, None, "<= 2"),
        rows.Row("CPU use, showing a running job", "% of a core", job, None, None, "<= 2"),
        rows.Row("CPU use, no window, one job running", "% of a core", hidden, None, None, "<= 0.1"),
    ]


def main():
    given = desktop.arguments(__doc__.splitlines()[0])
    tests = os.path.abspath(os.path.join(given.build_dir, "tests"))
    client_app = os.path.abspath(os.path.join(given.build_dir, "client-app", "infinity-client"))
    sys.exit(rows.finish([
        *app_rows(given.rounds, client_app, os.path.join(tests, "client-app", "client-node")),
        *digits_rows(given.rounds, os.path.join(tests, "widgets", "preview-probe")),
        *log_rows(given.rounds, os.path.join(tests, "widgets", "log-probe")),
        *jobs_rows(given.rounds, os.path.join(tests, "client-app", "jobs-probe")),
    ], given.json))


if __name__ == "__main__":
    main()
