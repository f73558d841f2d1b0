#!/usr/bin/env python3
"""Measures the first call between two homes, and a large file through a relay at 100 Mbit/s.

oak is public. elm and fir share a home, and ash is in another."""

import json
import sys
import time

import rows
from lab_grid import LabGrid

FILE_MIB = 64


def time_first_call(grid):
    """A restarted node has no links. Its start is included, because it may dial at once."""
    grid.on("ash", grid.infinity, "daemon", "stop")
    began = time.monotonic()
    # The call fails until gossip has reported elm.
    grid.on("ash", "timeout", "60", "sh", "-ec", '"$0" daemon start; until "$0" files list elm; do sleep 0.05; done',
            grid.infinity)
    return time.monotonic() - began


def time_download(grid, host):
    """Each file is new, so that elm is its only source."""
    name = f"file-{time.monotonic_ns()}"
    grid.on("elm", "sh", "-ec", f'head -c {FILE_MIB}M /dev/urandom >/tmp/{name}; "$0" files add /tmp/{name}',
            grid.infinity)
    began = time.monotonic()
    grid.on(host, "env", "-C", "/tmp", grid.infinity, "files", "get", name)
    return time.monotonic() - began


def await_relay(grid):
    deadline = time.monotonic() + 60
    while not any(peer.get("via") for peer in json.loads(grid.on("ash", grid.infinity, "peers", "--json"))):
        if time.monotonic() > deadline:
            sys.exit("ash does not use the relay")
        time.sleep(0.2)


def main():
    options = rows.arguments(__doc__)
    with LabGrid(options.build_dir, 4, routers=["public oak", "nat elm fir", "random-nat ash"]) as grid:
        await_relay(grid)
        for host in grid.hosts:
            grid.control("rate", host, "100")
        relayed_s, direct_s, speed = rows.measure_in_turn(options.rounds, lambda: time_download(grid, "ash"),
                                                          lambda: time_download(grid, "fir"))
        calls_s = [time_first_call(grid) for _ in range(options.rounds)]
    return rows.finish([
        rows.Row("start a node and call another home", "s", max(calls_s), None, None, "<= 3", calls_s),
        rows.Row(f"{FILE_MIB} MiB through a relay at 100 Mbit/s; direct", "s", relayed_s, direct_s, 1 / speed, "<= 1.3"),
    ], options.json)


if __name__ == "__main__":
    sys.exit(main())
