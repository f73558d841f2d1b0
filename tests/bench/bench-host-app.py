#!/usr/bin/env python3
"""Compares infinity-host's startup time and memory with gnome-text-editor, and measures its CPU
use, with a simulated infinityd and with a real job in a lab.

Each app runs on a private display and session bus, with software rendering. The first frame
is complete when the screen stops changing. --install installs gnome-text-editor."""

import os
import sys

import app_probe
import rows
from lab_grid import LabGrid

N_PEERS = 5000
N_CHANGES = 50


def cpu_rows(build_dir, host_node):
    """Measures CPU use in a simulated grid, first large and busy, then quiet."""
    changes = f"{N_CHANGES} changes per second"
    with (app_probe.node(host_node, "--peers", str(N_PEERS), "--changes", str(N_CHANGES)) as environment,
          app_probe.shown(build_dir, "Host", environment) as app):
        yield app.cpu_row("showing the History page", "<= 2", "show-page", "history")
        yield app.cpu_row(f"{N_PEERS} peers listed, {changes}", "<= 10", "show-page", "grid")
        yield from app.hidden_rows(changes, "<= 0.3")
    with app_probe.node(host_node) as environment, app_probe.shown(build_dir, "Host", environment) as app:
        yield from app.hidden_rows("quiet grid", "<= 0.1")


def lab_rows(build_dir):
    """Measures CPU use while a real job runs on this host and three others."""
    with (LabGrid(build_dir) as lab, app_probe.lab_job(lab),
          app_probe.shown_in_lab(build_dir, "Host", lab, lab.hosts[1]) as app):
        yield app.cpu_row("Overview page, job in a lab", app_probe.LIVE_LIMIT, "show-page", "overview")
        yield app.cpu_row("Grid page, job in a lab", app_probe.LIVE_LIMIT, "show-page", "grid")
        yield from app.hidden_rows("job in a lab", "<= 1")


def scroll(probe, n_items):
    """Scrolls a list. Returns the median and 99th percentile frame time in milliseconds, and the
    frame rate."""
    median, most, _, rate = app_probe.run_probe([probe, str(n_items)])
    return median, most, rate


def scroll_rows(what, times):
    """Returns the rows for one list."""
    median, most, rate = times
    return [
        rows.Row(f"{what}: frame rate", "frames/s", rate, None, None, ">= 25"),
        rows.Row(f"{what}: frame time, median", "ms", median, None, None, "<= 35"),
        rows.Row(f"{what}: frame time, p99", "ms", most, None, None, "<= 65"),
    ]


def main():
    given = app_probe.arguments(__doc__.splitlines()[0])
    build_dir = os.path.abspath(given.build_dir)
    host_app = os.path.join(build_dir, "host-app", "infinity-host")
    tests = os.path.join(build_dir, "tests", "host-app")
    host_node = os.path.join(tests, "host-node")
    probe = os.path.join(tests, "scroll-probe")
    # No jobs run, because their changing credit totals would keep redrawing the window.
    with app_probe.node(host_node, "--ready") as environment:
        started = app_probe.start_rows(host_app, environment, given.rounds)
    peers_scroll = scroll(probe, N_PEERS)
    sys.exit(rows.finish([
        *started,
        *scroll_rows(f"{N_PEERS} peers scroll and change", peers_scroll),
        *cpu_rows(build_dir, host_node),
        *lab_rows(build_dir),
    ], given.json))


if __name__ == "__main__":
    main()
