#!/usr/bin/env python3
"""Checks that an owner gets the machine back from the jobs of others.

usage: test-owner.py BUILD-DIR [GROUP|CASE…]"""

import os
import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, run_cases


def list_jobs(grid):
    """Returns why each job on elm is suspended, by its name."""
    return {lease["job-name"].removesuffix("-1"): lease["suspension"] for lease in grid.query("host leases", "elm")
            if lease["state"] == "running"}


def get_offer(grid):
    elm, = [peer for peer in grid.query("peers") if peer["name"] == "elm"]
    return elm["slots-free"], "owner-cores" in elm


def start(grid, name, submitter="oak"):
    """Starts a job that waits on elm, and never moves."""
    n_held = len(grid.held("elm"))
    grid.type(f"infinity submit --name {name} --host elm --no-requeue sh -c 'exec sleep 1h 0'", submitter)
    grid.await_held(n_held + 1, "elm")


def cancel(grid, name, submitter="oak"):
    grid.type(f"infinity job cancel {name}-1", submitter)
    await_value(lambda: name in list_jobs(grid), False)


def load_suspends_others(grid):
    start(grid, "other")
    grid.set_load("elm", 100)
    await_value(lambda: list_jobs(grid), {"other": "in-use"})
    status = grid.type("infinity status 2>&1", "elm")
    assert "suspended (owner is busy)" in status and "no: owner is busy; 1 job is suspended" in status, status
    await_value(lambda: get_offer(grid), (0, True))
    sharing = grid.query("host show", "elm")
    expect((sharing["state"], sharing["title"], sharing["suspended-leases"]), ("hosting", "Owner Is Busy", 1))
    await_value(lambda: grid.query("peers elm").get("title"), "Owner Is Busy")
    assert "owner uses" in grid.type("infinity peers")
    grid.type("infinity submit --name queued --host elm true")
    start(grid, "own", "elm")
    expect(list_jobs(grid), {"other": "in-use", "own": "none"})
    cancel(grid, "own", "elm")
    expect(grid.query("job show queued-1")["state"], "queued")
    grid.set_load("elm", 0)
    grid.type("infinity job wait queued-1")
    expect(list_jobs(grid), {"other": "none"})
    cancel(grid, "other")


def low_memory_stops_frozen_jobs(grid):
    start(grid, "large")
    grid.set_load("elm", 0, 95)
    grid.type("infinity host pause", "elm")
    assert "needs the memory" in grid.type("infinity job wait large-1 2>&1", status=125)
    grid.set_load("elm", 0)
    grid.type("infinity host resume", "elm")


def a_pause_can_become_a_stop(grid):
    assert "suspend, stop" in grid.type("infinity host set --when-paused finish 2>&1", "elm", status=1)
    start(grid, "paused")
    assert "suspended (paused)" in grid.type("infinity host pause 2>&1", "elm")
    expect(list_jobs(grid), {"paused": "paused"})
    assert "paused; 1 job is suspended" in grid.type("infinity host show", "elm")
    await_value(lambda: "self, paused" in grid.type("infinity peers", "elm"), True)
    await_value(lambda: " paused " in grid.type("infinity peers"), True)
    assert "elm: paused" in grid.type("infinity run --dry-run --host elm true 2>&1 || true")
    grid.type("infinity host pause --stop", "elm")
    printed = grid.type("infinity job wait paused-1 2>&1", status=125)
    assert "stopped the job while the program was running (paused)" in printed, printed
    grid.type("infinity host resume", "elm")


def a_suspended_job_has_no_end(grid):
    def get_note():
        return grid.type("infinity jobs --columns name,note | grep behind-1")

    grid.type("infinity submit --name full --host elm -c 2 --no-requeue sh -c 'exec sleep 1h 0'")
    await_value(lambda: list_jobs(grid), {"full": "none"})
    grid.type("infinity submit --name behind --host elm true")
    await_value(lambda: ", by " in get_note(), True)
    grid.set_load("elm", 100)
    await_value(lambda: "after oak's full-1, which is suspended" in get_note(), True)
    grid.set_load("elm", 0)
    await_value(lambda: ", by " in get_note(), True)
    grid.type("infinity host pause", "elm")
    await_value(lambda: ", by " in get_note(), False)
    grid.type("infinity host resume", "elm")
    cancel(grid, "full")
    grid.type("infinity job wait behind-1")


def a_pause_names_no_finished_array(grid):
    grid.type("infinity run --wait --name finished --host elm --array 1-2 echo {}")
    await_value(lambda: any(lease["hosts"] for lease in grid.query("host leases", "elm")
                            if lease["job-name"] == "finished-1"), False)
    printed = grid.type("infinity host pause 2>&1; infinity host resume", "elm")
    assert "finished" not in printed, printed
    await_value(lambda: list_jobs(grid), {})


def disconnecting_stops_frozen_jobs(grid):
    start(grid, "frozen")
    grid.type("infinity host pause; infinity disconnect --finish", "elm")
    await_value(lambda: grid.query("status", "elm")["connection"], "offline")
    grid.type("infinity job wait frozen-1", status=125)
    grid.type("infinity connect; infinity host resume", "elm")
    grid.await_agreement()


def sharing_less_ends_slots(grid):
    grid.script("task", HOLD)
    grid.type("infinity submit --name array --host elm --array 1-200 ./task")
    grid.await_held(2, "elm")
    assert "still running" in grid.type("infinity host set --slots 1 2>&1", "elm")
    grid.release(grid.held("elm"))
    await_value(lambda: grid.count("array-1", "done"), 2)
    last = grid.await_held(1, "elm")
    grid.type("infinity host stop", "elm")
    grid.release(last)
    await_value(lambda: [lease for lease in grid.query("host leases", "elm") if lease["state"] == "running"], [])
    expect((grid.held("elm"), grid.count("array-1", "done")), ([], 3))
    grid.type("infinity job cancel array-1")
    grid.type("infinity host set --slots 2", "elm")
    grid.set_hosting("elm", True)


def a_refused_node_waits(grid):
    def get_reason():
        return grid.query("host show", "elm")["reason"]

    name = "infinity-service-shares-this-machine"
    grid.write("claim.py", f"import socket, time\ns = socket.socket(socket.AF_UNIX)\ns.bind('\\0{name}')\n"
                           "s.listen(99)\nopen('claimed', 'w')\ntime.sleep(600)\n")
    pid = grid.type("infinity host stop; setsid python3 claim.py >/dev/null 2>&1 & echo $!", "elm").strip()
    await_value((grid.folder / "claimed").exists, True)
    assert "start' again" in grid.type("infinity host start 2>&1", "elm")
    grid.type(f"kill {pid}; while grep -q {name} /proc/net/unix; do sleep 0.1; done", "elm")
    grid.type("infinity daemon stop; infinity daemon start", "elm")
    expect(get_reason(), "shared-by-other-node")
    grid.set_hosting("elm", True)
    expect(get_reason(), "")


def leaving_clears_the_cache(grid):
    grid.join("ash")
    grid.set_hosting("ash", True)
    # What it earned would leave with it, and the accounts would not add up.
    grid.type("infinity host set --price 0", "ash")
    await_value(lambda: [peer["price"] for peer in grid.query("peers") if peer["name"] == "ash"], [0])
    (grid.folder / "input").write_bytes(os.urandom(4 << 20))
    grid.type("infinity run --host ash wc -c input")
    await_value(lambda: bool(grid.query("cache", "ash")), True)
    await_value(lambda: grid.query("host leases", "ash"), [])
    grid.await_settled()
    grid.type("infinity grid leave --force", "ash")
    expect(grid.query("cache", "ash"), [])


if __name__ == "__main__":
    os.environ.setdefault("INFINITY_TIMEOUT_SCALE", "0.1")
    run_cases({"owner": [load_suspends_others, low_memory_stops_frozen_jobs, a_pause_can_become_a_stop,
                         a_suspended_job_has_no_end, a_pause_names_no_finished_array,
                         disconnecting_stops_frozen_jobs, sharing_less_ends_slots, a_refused_node_waits,
                         leaving_clears_the_cache]}, n_hosts=2)
