#!/usr/bin/env python3
"""Suspends an MPI job, an array and a workflow together, for longer than their time limits.

usage: test-suspension.py BUILD-DIR [GROUP|CASE…]"""

import sys
import time

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, numbers, run_cases

LIMIT_S = 40
OPTIONS = f"-q --no-software --retries 0 --time-limit {LIMIT_S}s"
# While the first rank is held, the second one polls, and so uses a core.
RANKS = """import subprocess
from mpi4py import MPI
world = MPI.COMM_WORLD
total = 0
for step in range(20):
    if step == 10 and world.rank == 0:
        subprocess.run(["sleep", "1h", "0"])
    total = world.allreduce(total * 3 + world.rank + step) % 1000003
with open(f"total.{world.rank}", "w") as file:
    print(total, file=file)
"""
TASK = f"[ $1 != 2 ] || {HOLD}\necho $1 >>rows"
WORKFLOW = f"""set -e
sbatch --wait --time=0:{LIMIT_S} -o /dev/null --wrap 'echo first >>steps; sleep 1h 9; echo second >>steps'
sbatch --wait -o /dev/null --wrap 'echo third >>steps'"""


def compute_total():
    total = 0
    for step in range(20):
        total = sum(total * 3 + rank + step for rank in (0, 1)) % 1000003
    return total


def submit_all(grid):
    """Returns the jobs, once each waits for the test."""
    for host in "elm", "ash":
        grid.type("infinity host set --slots 4", host)
    grid.write("mpi/ranks.py", RANKS)
    grid.script("array/task", TASK)
    grid.script("workflow/flow", WORKFLOW)
    folders = "" if grid.shares_folders() else "--separate-folders"
    commands = {"mpi": f"--host ash:1,elm:1 {folders} /usr/bin/python3 ranks.py",
                "array": "--host elm --array 1-4%1 ./task {}",
                "workflow": "--host elm -n 1 --workflow ./flow"}
    jobs = [grid.type(f"cd {name}; infinity submit {OPTIONS} {command}").strip() for name, command in commands.items()]
    grid.await_held(3)
    return jobs


def count_ticks(grid):
    """Returns the CPU time of the ranks on both hosts."""
    command = "for pid in $(pgrep -fx '[^ ]*python3 [^ ]*ranks.py'); do cut -d ' ' -f 14,15 /proc/$pid/stat; done"
    ticks = [int(word) for host in ("elm", "ash") for word in grid.type(command, host).split()]
    assert len(ticks) == 4, ticks
    return ticks


def list_earnings(grid):
    """Returns what each suspended lease has earned."""
    return [lease["earned"] for host in ("elm", "ash") for lease in grid.query("host leases", host)
            if lease["suspended-slots"]]


def await_standstill(grid):
    """Returns the ranks' CPU time and the hosts' earnings, once they have not changed for a second."""
    def has_stopped():
        before = count_ticks(grid), list_earnings(grid)
        time.sleep(1)
        return before == (count_ticks(grid), list_earnings(grid))

    await_value(lambda: len(list_earnings(grid)), 4)
    await_value(has_stopped, True)
    return count_ticks(grid), list_earnings(grid)


def outlast_time_limit(grid):
    """Pauses only elm, which is not the first host of the MPI job."""
    held = grid.held()
    grid.type("infinity host pause", "elm")
    before = await_standstill(grid)
    grid.release(held)
    time.sleep(LIMIT_S)  # the duration of the pause, not a wait for a condition
    expect((count_ticks(grid), list_earnings(grid)), before)


def check_results(grid, jobs):
    for job in jobs:
        grid.type(f"infinity job wait {job}")
        expect(grid.query(f"job show {job}")["attempt"], 1)
        assert "Forwarding signal" not in grid.type(f"infinity job log {job} 2>&1")
    expect(grid.read_all("mpi/total.*"), {f"mpi/total.{rank}": f"{compute_total()}\n" for rank in (0, 1)})
    expect([int(row) for row in grid.read("array/rows").split()], numbers(1, 4))
    expect(grid.read("workflow/steps").split(), ["first", "second", "third"])
    grid.await_settled()


def with_submitter(grid):
    jobs = submit_all(grid)
    outlast_time_limit(grid)
    for job in jobs:
        assert "elm is paused" in grid.type(f"infinity job show {job}")
    grid.type("infinity host resume", "elm")
    check_results(grid, jobs)


def without_submitter(grid):
    jobs = submit_all(grid)
    await_value(lambda: [grid.query(f"job show {job}")["state"] for job in jobs], ["running"] * 3)
    grid.type("infinity daemon stop")
    outlast_time_limit(grid)
    grid.type("infinity host resume", "elm")
    await_value(lambda: grid.type("pgrep -f 'ranks[.]py|[.]/task|[.]/flo[w]' || true", "elm"), "")
    grid.type("infinity daemon start")
    check_results(grid, jobs)


def without_cgroups(grid):
    """Repeats both cases on hosts that can only send SIGSTOP."""
    for host in "elm", "ash":
        grid.type("mount -t tmpfs -o ro tmpfs /sys/fs/cgroup", host)
    for case in with_submitter, without_submitter:
        grid.use_folder(f"signals_{case.__name__}")
        case(grid)


if __name__ == "__main__":
    run_cases({"cgroups": [with_submitter, without_submitter], "signals": [without_cgroups]}, n_hosts=3)
