#!/usr/bin/env python3
"""Checks every output of 2,000 tasks that run while the hosts and the submitter fail at random.

The variable SEED fixes the sequence of faults, but their timing relative to the tasks differs
between runs.

usage: test-array-faults.py BUILD-DIR"""

import os
import random
import sys
import time

sys.dont_write_bytecode = True
from array_grid import SUBMITTER, await_value, expect, numbers, run_cases

N_TASKS = 2000
LONGEST_FAULT_S = 3

# Each run of a task has its own token, which shows whether its three outputs belong together.
TASK = """read token </proc/sys/kernel/random/uuid
printf "$1 " >out/$1; printf "$1 " >>rows; printf "$1 "
sleep 0.2
echo $token >>out/$1; echo $token >>rows; echo $token"""


def pick_host(grid):
    return random.choice(grid.hosts[1:])


# Each fault lasts while its function is suspended.
def kill(grid, host):
    grid.type("kill -KILL $(pgrep -x infinityd)", host)
    await_value(lambda: grid.type("pgrep -x infinityd || true", host), "")
    yield


def stop(grid, host):
    grid.type("infinity daemon stop", host)
    yield


def cut(grid, host):
    grid.control("cut", host)
    yield
    grid.control("heal", host)


def power_failure(grid, host):
    grid.control("kill", host)
    yield
    grid.control("boot", host)


def reclaim(grid, host):
    grid.type("infinity host pause --stop", host)
    yield
    grid.type("infinity host resume", host)


def power_failure_during_delivery(grid, host):
    """A reclaimed host delivers its tasks, if it has any."""
    n_files = len(os.listdir(grid.folder / "out"))
    for _ in reclaim(grid, pick_host(grid)):
        deadline = time.monotonic() + LONGEST_FAULT_S
        while len(os.listdir(grid.folder / "out")) == n_files and time.monotonic() < deadline:
            time.sleep(0.001)
        yield from power_failure(grid, host)


def random_faults(grid):
    random.seed(int(os.environ.get("SEED", 7848)))
    faults = [(fault, pick_host(grid)) for fault in [kill, stop, cut, power_failure, reclaim] * 2]
    faults += [(fault, SUBMITTER) for fault in [kill, stop, cut, power_failure] + [power_failure_during_delivery] * 3]
    random.shuffle(faults)
    grid.script("task", TASK)
    grid.write("rows", "header\n")
    grid.type(f"mkdir out; infinity submit --array 1-{N_TASKS} ./task {{}}")
    for fault, host in faults:
        # These sleeps set the timing of the faults. They do not wait for a condition.
        time.sleep(random.uniform(0, LONGEST_FAULT_S / 2))
        print(f"# {fault.__name__} on {host} with {grid.count('task-1', 'done')} tasks done", flush=True)
        for _ in fault(grid, host):
            time.sleep(random.uniform(0, LONGEST_FAULT_S))
        grid.type("infinity daemon start", host)
    grid.type("infinity job wait task-1; infinity results --verify task-1")

    lines = grid.type("infinity job log task-1").splitlines(True)
    expect([line.split()[:-1] for line in lines], [[str(i)] for i in numbers(1, N_TASKS)])
    expect(grid.read_all("out/*").items() ^ {(f"out/{i}", line) for i, line in enumerate(lines, 1)}, set())
    header, *rows = grid.read("rows").splitlines(True)
    expect((header, len(rows), set(rows) ^ set(lines)), ("header\n", N_TASKS, set()))
    expect(sorted(os.listdir(grid.folder)), ["out", "rows", "task"])
    expect(grid.tasks("task-1", "state"), ["done"] * N_TASKS)
    grid.await_settled()
    [job] = grid.query("jobs --all")
    assert 0 < job["spent"] <= job["worst-case"], job
    await_value(lambda: grid.query("job show task-1")["spent"], grid.query("credits")["paid"])


if __name__ == "__main__":
    run_cases({"all": [random_faults]}, n_hosts=5)
