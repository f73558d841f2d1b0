#!/usr/bin/env python3
"""A job's CPU time includes all of its processes, on all of its hosts.

usage: test-cpu-use.py BUILD [GROUP|CASE...]"""

from array_grid import run_cases

LOAD_US = 1_000_000
# Uses LOAD_US of CPU time, however busy the machine is.
LOAD = f"""#!/usr/bin/python3 -S
import time
while time.process_time() < {LOAD_US / 1e6}:
    sum(range(10000))
"""
NO_SHARED_FOLDER = "the hosts cannot share a folder"


def check(grid, name, arguments, n_loads):
    grid.write("load", LOAD)
    (grid.folder / "load").chmod(0o755)
    grid.type(f"infinity run --wait --name {name} {arguments}")
    loads = grid.query(f"job show {name}-1")["cpu-us"] / LOAD_US
    # /proc rounds times down. The launchers add some, but less than counting the loads twice would.
    assert 0.9 * n_loads < loads < 1.9 * n_loads, f"{name}: expected {n_loads} loads, found {loads:.2f}"


def mpi_ranks(grid):
    check(grid, "ranks", "--host elm,ash -n 4 ./load", 4)


def srun_ranks(grid):
    """One rank starts through its host's step server, and several through mpiexec."""
    grid.script("job.sh", "#SBATCH -n 4\nsrun ./load\nsrun -n1 -w elm ./load\nsrun -n1 -w ash ./load")
    check(grid, "srun", "--host elm,ash job.sh", 6)


def workflow_steps(grid):
    grid.script("flow", "sbatch --wrap ./load\nsbatch --wrap 'srun ./load'")
    check(grid, "steps", "--host elm -n 2 --workflow ./flow", 2)


def workflow_steps_on_two_hosts(grid):
    if not grid.shares_folders():
        return NO_SHARED_FOLDER
    grid.script("flow", "sbatch -w elm --wrap ./load\nsbatch -w ash --wrap ./load")
    return check(grid, "spread", "--host elm,ash -n 4 --workflow ./flow", 2)


def array_tasks(grid):
    check(grid, "tasks", "--array 1-2 ./load", 2)


def array_tasks_with_srun(grid):
    grid.script("job.sh", "#SBATCH -n 4\nsrun -n1 -w elm ./load\nsrun -n1 -w ash ./load")
    check(grid, "scripts", "--host elm,ash --array 1-2 job.sh", 4)


if __name__ == "__main__":
    run_cases({"all": [mpi_ranks, srun_ranks, workflow_steps, workflow_steps_on_two_hosts, array_tasks,
                       array_tasks_with_srun]}, n_hosts=3)
