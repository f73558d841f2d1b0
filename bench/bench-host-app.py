#!/usr/bin/env python3
"""Compares infinity-host's startup time and memory with gnome-text-editor, and measures its CPU
use.

Each app runs on a private display and session bus, with software rendering. The first frame
is complete when the screen stops changing. --install installs gnome-text-editor."""

import os
import sys

import desktop
import rows

N_PEERS = 5000
N_PAST = 2000
N_CHANGES = 50


def measure_cpu(host_app, host_node):
    """Returns CPU use in percent of a core: showing plots, listing 5,000 changing peers, and
    with no window in a busy and in a quiet grid."""
    with desktop.node(host_node, "--peers", str(N_PEERS), "--past", str(N_PAST), "--changes",
                      str(N_CHANGES)) as environment:
        with desktop.shown(host_app, "Host", environment) as cpu_after:
            plots = cpu_after("show-page", "earnings")
            peers = cpu_after("show-page", "grid")
            hidden = cpu_after("close")
    with desktop.node(host_node) as environment:
        with desktop.shown(host_app, "Host", environment) as cpu_after:
            quiet = cpu_after("close")
    return plots, peers, hidden, quiet


def scroll(probe, what, n_items):
    """Scrolls a list. Returns the median and 99th percentile frame time in milliseconds, and the
    frame rate."""
    median, most, _, rate = desktop.run_probe([probe, what, str(n_items)])
    return median, most, rate


def scroll_rows(what, times):
    """Returns the rows for one list. At 60 frames per second, a frame may take 16.7 ms."""
    median, most, rate = times
    return [
        rows.Row(f"{what}: frame rate", "frames/s", rate, None, None, ">= 59"),
        rows.Row(f"{what}: frame time, median", "ms", median, None, None, "<= 16.7"),
        rows.Row(f"{what}: frame time, p99", "ms", most, None, None, "<= 16.7"),
    ]


def main():
    given = desktop.arguments(__doc__.splitlines()[0])
    host_app = os.path.abspath(os.path.join(given.build_dir, "host-app", "infinity-host"))
    tests = os.path.abspath(os.path.join(given.build_dir, "tests", "host-app"))
    host_node = os.path.join(tests, "host-node")
    probe = os.path.join(tests, "scroll-probe")
    # No jobs run, because their changing credit totals would keep redrawing the window.
    with desktop.node(host_node, "--ready") as environment:
        started = desktop.start_rows(host_app, environment, given.rounds)
    peers_scroll = scroll(probe, "peers", N_PEERS)
    past_scroll = scroll(probe, "jobs", N_PAST)
    plots, peers, hidden, quiet = measure_cpu(host_app, host_node)
    sys.exit(rows.finish([
        *started,
        rows.Row("CPU use, showing plots", "% of a core", plots, None, None, "<= 2"),
        *scroll_rows(f"{N_PEERS} peers scroll and change", peers_scroll),
        *scroll_rows(f"{N_PAST} past jobs scroll while more arrive", past_scroll),
        rows.Row(f"CPU use, {N_PEERS} peers listed, {N_CHANGES} changes per second", "% of a core",
                 peers, None, None, "<= 10"),
        rows.Row("CPU use, no window, quiet grid", "% of a core", quiet, None, None, "<= 0.1"),
        rows.Row(f"CPU use, no window, {N_CHANGES} changes per second", "% of a core", hidden, None, None,
                 "<= 0.1"),
    ], given.json))


if __name__ == "__main__":
    main()
