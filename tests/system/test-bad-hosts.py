#!/usr/bin/env python3
"""Runs jobs while hosts fail every task, are taken back, stay busy or leave the grid.

usage: test-bad-hosts.py BUILD-DIR [GROUP|CASE…]"""

import pathlib
import struct
import sys
import time

sys.dont_write_bytecode = True
from array_grid import HOLD, SUBMITTER, await_value, expect, numbers, run_cases
from dht_grid import preload

SUBMIT = "infinity submit -q --no-software"
WAIT = f"SLURM_ARRAY_TASK_ID=1; {HOLD}"


def submit(grid, code, options=""):
    grid.script("task", code)
    return grid.type(f"{SUBMIT} {options} ./task {{}}").strip()


def show(grid, job):
    return grid.query(f"job show {job}")


def await_state(grid, job, state):
    await_value(lambda: show(grid, job)["state"], state)


def one_host_fails_every_task(grid):
    job = submit(grid, "echo $1 >>rows; echo $INFINITY_HOST >out$1; [ $INFINITY_HOST != ash ] || kill -ILL $$\n"
                       "sleep 0.2; echo $1", "--array 1-30")
    printed = grid.type(f"infinity job wait {job} 2>&1")
    assert "ash failed" in printed, printed
    expect(sorted(map(int, grid.read("rows").split())), numbers(1, 30))
    expect(list(grid.read_all("**/out*").values()), ["elm\n"] * 30)


def failures_that_are_not_the_hosts(grid):
    """Only the tasks that elm gets first succeed."""
    grid.set_hosting("ash", False)
    job = submit(grid, f"echo $1 >>rows; [ $1 -le 2 ] || exit 3; {HOLD}", "--array 1-24")
    grid.await_held(2)
    grid.set_hosting("ash", True)
    await_value(lambda: grid.count(job, "failed") >= 3, True)
    grid.finish(job, 123)
    expect(grid.tasks(job, "state"), ["done"] * 2 + ["failed"] * 22)
    expect(sorted(map(int, grid.read("rows").split())), numbers(1, 24))
    assert "ash failed" not in show(grid, job)["notice"]


def tasks_fail_everywhere(grid):
    job = submit(grid, "echo $1 >>rows; exit 3", "--array 1-24 --max-fails 99")
    grid.finish(job, 123)
    expect(sorted(map(int, grid.read("rows").split())), numbers(1, 24))


def the_last_task_hangs(grid):
    job = submit(grid, f"echo $1 >>rows; [ $1 -le 9 ] || {HOLD}", "--array 1-10%1")
    grid.await_held(1)
    await_value(lambda: grid.count(job, "done"), 9)
    grid.type(f"infinity job cancel {job}")
    await_state(grid, job, "cancelled")
    expect(list(map(int, grid.read("rows").split())), numbers(1, 9))


def illegal_instruction(grid):
    grid.type("infinity host set --price 0.1", "ash")
    await_value(lambda: [peer["price"] for peer in grid.query("peers") if peer["name"] == "ash"], [100_000])
    for code, options, status, n_attempts in (("[ $INFINITY_HOST = elm ] || kill -ILL $$", "", 0, 2),
                                              ("exit 132", "", 132, 2), ("exit 132", "--no-requeue", 132, 1),
                                              ("exit 132", "--host ash", 132, 1)):
        job = submit(grid, code, options)
        grid.finish(job, status)
        expect(show(grid, job)["attempt"], n_attempts)


def owners_return(grid):
    job = submit(grid, WAIT, "--retries 1")
    for attempt in numbers(2, 5):
        [task] = grid.await_held(1)
        grid.type("infinity host pause --stop; infinity host resume", task.host)
        await_value(lambda: [show(grid, job)[key] for key in ("attempt", "state")], [attempt, "running"])
    grid.finish(job)


def a_week_in_a_busy_grid(grid):
    clock = grid.folder / ".clock"
    clock.write_bytes(struct.pack("3q", 0, 0, 0))
    module = pathlib.Path(grid.infinity).parents[1] / "tests/system/grid-clock.so"
    grid.type("infinity daemon stop")
    grid.on(SUBMITTER, "env", "ASAN_OPTIONS=verify_asan_link_order=0", *preload(module), f"GRID_CLOCK_FILE={clock}",
            grid.infinity, "daemon", "start")
    rival = grid.type(f"{SUBMIT} --host elm --slots 2 /bin/sh -c '{WAIT}'", "ash").strip()
    grid.await_held(2)
    waiting, hopeless = submit(grid, ":", "--host elm"), submit(grid, ":", "--nodes 9")
    await_value(lambda: "ash" in show(grid, waiting)["reason"], True)
    await_state(grid, hopeless, "queued")
    with clock.open("r+b") as file:
        file.write(struct.pack("3q", 0, 0, 8 * 24 * 3600))
    await_state(grid, hopeless, "failed")
    grid.type(f"infinity job cancel {rival}", "ash")
    grid.type("infinity daemon stop; infinity daemon start")
    grid.finish(waiting)


def the_last_host_leaves(grid):
    grid.join("fir")
    grid.set_hosting("fir", True)
    grid.type("infinity host pause", "fir")
    grid.set_hosting(SUBMITTER, True)
    job = submit(grid, "echo $INFINITY_HOST >where", "--exclude elm,ash")
    await_state(grid, job, "queued")
    grid.type("infinity grid leave --force", grid.hosts.pop())
    grid.finish(job)
    expect(grid.read("where"), f"{SUBMITTER}\n")


def too_many_outputs(grid):
    job = submit(grid, "mkdir d$1; cd d$1; seq 5000 | xargs touch; sleep 2", "--array 1-400")
    deadline = time.monotonic() + 1500  # it takes four minutes if no other test runs
    while show(grid, job)["state"] != "failed":
        assert time.monotonic() < deadline and grid.count(job, "done") < 200, show(grid, job)
        time.sleep(1)
    assert "250,000" in grid.type(f"infinity job wait {job} 2>&1", status=125)
    done = [task["index"] for task in grid.query(f"job tasks {job}") if task["state"] == "done"]
    assert 0 < len(done) <= 50, done
    expect([len(list(grid.folder.glob(f"d{i}/*"))) for i in done], [5000] * len(done))


def too_many_scratch_files(grid):
    job = submit(grid, "echo $1 >out-$1; mkdir /scratch/$1; cd /scratch/$1; seq 9000 | xargs touch", "--array 1-30")
    deadline = time.monotonic() + 1500
    while show(grid, job)["state"] not in ("done", "failed"):
        assert time.monotonic() < deadline, show(grid, job)
        time.sleep(1)
    assert "Scratch files were discarded" in grid.type(f"infinity job wait {job} 2>&1")
    expect(len(grid.read_all("out-*")), 30)


if __name__ == "__main__":
    run_cases({"hosts": [one_host_fails_every_task, failures_that_are_not_the_hosts, tasks_fail_everywhere,
                         the_last_task_hangs, illegal_instruction, owners_return, a_week_in_a_busy_grid,
                         the_last_host_leaves],
               "outputs": [too_many_outputs, too_many_scratch_files]}, n_hosts=3)
