#!/usr/bin/env python3
"""Lets a host sleep for longer than its grace period, while it runs the jobs of another node.

usage: test-sleep.py BUILD-DIR [GROUP|CASE…]"""

import contextlib
import sys
import time

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, run_cases

BUS = "unix:path=/tmp/system-bus"
ANNOUNCE = """import sys
from gi.repository import Gio, GLib
bus = Gio.bus_get_sync(Gio.BusType.SYSTEM)
bus.call_sync("org.freedesktop.DBus", "/", "org.freedesktop.DBus", "RequestName",
              GLib.Variant("(su)", ("org.freedesktop.login1", 0)), None, 0, -1)
bus.emit_signal(None, "/org/freedesktop/login1", "org.freedesktop.login1.Manager", "PrepareForSleep",
                GLib.Variant("(b)", (sys.argv[1] == "True",)))
bus.flush_sync()
"""
# Each job tells itself apart by the number that it waits with.
JOBS = {"single": "--host elm --retries 0 --time-limit 50s ./hold 1",
        "array": "--host elm --time-limit 50s --array 2-2%1 ./task",
        "first": "--host elm:1,ash:1 --retries 1 ./hold 3",
        "second": "--host ash:1,elm:1 --retries 1 ./hold 4"}
PAIRS = "first", "second"
# Longer than the grace period, which a survivor must outlast.
SLEEP_S = 70


def show(grid, name):
    return grid.query(f"job show {name}-1")


def announce(grid, sleeps):
    grid.type(f"DBUS_SYSTEM_BUS_ADDRESS={BUS} /usr/bin/python3 announce.py {sleeps}", "elm")


@contextlib.contextmanager
def asleep(grid):
    announce(grid, True)
    await_value(lambda: [peer["state"] for peer in grid.query("peers") if peer["name"] == "elm"], ["away"])
    grid.type("kill -STOP $(pgrep -x infinityd)", "elm")
    grid.control("cut", "elm")
    try:
        yield
    finally:
        grid.control("heal", "elm")
        grid.type("kill -CONT $(pgrep -x infinityd)", "elm")
    announce(grid, False)


def start_jobs(grid):
    """Leaves elm a free slot, on which the array must not start its task again."""
    grid.type(f"dbus-daemon --session --fork --address={BUS}; infinity host set --slots 6; infinity daemon stop; "
              f"DBUS_SYSTEM_BUS_ADDRESS={BUS} infinity daemon start", "elm")
    grid.await_agreement()
    grid.write("announce.py", ANNOUNCE)
    grid.script("hold", "sleep 1h $1 || true")
    grid.script("task", HOLD)
    for name, arguments in JOBS.items():
        grid.type(f"infinity submit -q --no-software --name {name} {arguments}")
    grid.type("infinity run --no-software --name attached --host elm ./hold 5 >/dev/null 2>&1 &")
    grid.await_held(7)
    await_value(lambda: {show(grid, name)["state"] for name in (*JOBS, "attached")}, {"running"})


def check_no_retry_was_used(grid):
    """The jobs on two hosts have one retry, which they need now."""
    await_value(lambda: [show(grid, name)["state"] for name in PAIRS], ["running"] * 2)
    grid.await_held(4)
    grid.type("kill -KILL $(pgrep -x infinityd)", "ash")
    await_value(lambda: grid.type("pgrep -x infinityd || true", "ash"), "")
    grid.type("infinity daemon start", "ash")
    await_value(lambda: [show(grid, name)["attempt"] for name in PAIRS], [3, 3])
    for name in PAIRS:
        grid.finish(f"{name}-1")


def announced_sleep(grid):
    start_jobs(grid)
    with asleep(grid):
        time.sleep(SLEEP_S)  # the duration of the sleep, not a wait for a condition
        await_value(lambda: [show(grid, name)["state"] for name in (*PAIRS, "attached")], ["queued", "queued", "failed"])
        for name in "single", "array":
            assert "elm is asleep" in show(grid, name)["reason"]
    await_value(lambda: [show(grid, name)["reason"] for name in ("single", "array")], ["", ""])
    await_value(lambda: grid.release([task for task in grid.held("elm") if task.index <= 2])
                or [show(grid, name)["state"] for name in ("single", "array")], ["done", "done"])
    check_no_retry_was_used(grid)
    expect(show(grid, "array")["array"]["discarded"], 0)


if __name__ == "__main__":
    run_cases({"sleep": [announced_sleep]}, n_hosts=3)
