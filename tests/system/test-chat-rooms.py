#!/usr/bin/env python3
"""Chat rooms that are busy or share a name, and direct messages that cannot be delivered.

usage: test-chat-rooms.py BUILD_DIR"""

import json
import subprocess

from dht_grid import TIMEOUT_S, DhtGrid, at_once, poll

N_SESSIONS = 8
N_LINES = 15


def chat(grid, host, lines, *options):
    return subprocess.run(grid.command(host, grid.infinity, "chat", *options), input="\n".join(lines), encoding="utf-8",
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=TIMEOUT_S, check=False)


def await_output(grid, host, lines, status, *texts):
    runs = []

    def matches():
        runs.append(chat(grid, host, lines))
        return runs[-1].returncode == status and all(text in runs[-1].stdout for text in texts)
    poll(matches, lambda: runs[-1])


def busy_room_has_no_gaps(grid):
    """Three nodes enter repeatedly while the others write. The fourth returns after a long absence."""
    def visit(host, numbers):
        done = chat(grid, host, map(str, numbers), "--json", "busy")
        assert done.returncode == 0, done
        events = [event for event in map(json.loads, done.stdout.splitlines()) if event["event"] == "message"]
        for author in grid.hosts:
            seen = [int(event["text"]) for event in events if event["name"] == author]
            assert not seen or seen == list(range(seen[0], seen[-1] + 1)), f"{host} saw {seen} from {author}"
        return len(events)

    grid.must("oak", "chat", "serve", "busy")
    visit("oak", [-1])
    visit("fir", [0])
    at_once(lambda host: [visit(host, range(n * N_LINES, (n + 1) * N_LINES)) for n in range(N_SESSIONS)], grid.hosts[:3])
    assert visit("fir", [1]) == 201
    grid.must("oak", "chat", "close", "busy")


def older_room_wins(grid):
    grid.must("oak", "chat", "serve")
    await_output(grid, "ash", ["first room"], 0, "on oak")
    grid.must("oak", "daemon", "stop")
    await_output(grid, "ash", [], 1, "no room")
    grid.must("elm", "chat", "serve")
    await_output(grid, "ash", ["second room"], 0, "on elm")
    grid.must("oak", "daemon", "start")
    for host in grid.hosts:
        await_output(grid, host, [], 0, "first room", "elm also serves")
    grid.must("oak", "chat", "close")
    await_output(grid, "ash", [], 0, "second room")


def undeliverable_direct_message_fails(grid):
    await_output(grid, "ash", ["/msg fir hello"], 1, "not in any chat room")
    grid.must("fir", "daemon", "stop")
    await_output(grid, "ash", ["/msg fir hello"], 1, "fir is offline")


if __name__ == "__main__":
    cases = busy_room_has_no_gaps, older_room_wins, undeliverable_direct_message_fails
    print(f"1..{len(cases)}")
    with DhtGrid(4) as lab:
        for number, case in enumerate(cases, 1):
            case(lab)
            print(f"ok {number} {case.__name__}", flush=True)
