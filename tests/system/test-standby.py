#!/usr/bin/env python3
"""Switches a submitter off, and checks what its standby has done by the morning.

usage: test-standby.py BUILD-DIR [CASE…]"""

import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, numbers
from dht_grid import STATE_DIR, poll
from standby_grid import (HOSTS, STANDBY, await_hosted, await_peers, await_state, await_states, begin_evening, check_rows,
                          describe, end_night, is_idle, list_hosted, run, set_paused, switch_off, switch_on,
                          wake_to_paused_hosts)

SUM_RANKS = """#include <mpi.h>
#include <stdio.h>
int scale (int value);
int main (int argc, char **argv) {
  int rank, sum;
  MPI_Init (&argc, &argv);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  int value = scale (rank + 1);
  MPI_Reduce (&value, &sum, 1, MPI_INT, MPI_SUM, 0, MPI_COMM_WORLD);
  if (rank == 0)
    fprintf (fopen ("ranks.txt", "w"), "%d\\n", sum);
  return MPI_Finalize ();
}
"""

ANALYZE = """import glob
rows = [int(row) for row in open("rows")]
squares = [int(open(path).read()) for path in glob.glob("squares/*")]
print(len(rows), sum(rows), sum(squares), file=open("analysis.txt", "w"))
"""


def submit_rows(grid, name, values, command="true"):
    """Submits a job for each value, which appends that to `rows`. Returns their names."""
    grid.script(name, f"echo started $1\n{command}\necho $1 >>rows")
    grid.type(f"touch rows; for i in {' '.join(map(str, values))}; do infinity submit --name {name} ./{name} $i; done")
    return [f"{name}-{number}" for number in numbers(1, len(values))]


def submit_total(grid, name, after):
    """Submits a job that counts the rows."""
    grid.script(name, f"wc -l <rows >{name}.txt")
    grid.type(f"infinity submit --after '{after}' ./{name}")
    return f"{name}-1"


def all_done(*names):
    return dict.fromkeys(names, "done")


def one_job(grid):
    begin_evening(grid, "auto")
    names = submit_rows(grid, "one", [7])
    standby = await_state(grid, "ready")["name"]
    assert f"You can switch off: {standby} takes over." in grid.type("infinity status")
    held, = poll_value(lambda: grid.query("host show", standby)["held-jobs"])
    expect((held["submitter"], held["jobs"]), ("oak", 1))
    switch_off(grid)
    set_paused(grid, False)
    await_hosted(grid, *names)
    wake_to_paused_hosts(grid)
    await_states(grid, all_done(*names))
    check_rows(grid, [7])
    expect(grid.type("infinity job log one-1"), "started 7\n")
    await_state(grid, "idle")
    assert "While you were away, 1 job finished." in grid.type("infinity jobs 2>&1")
    cost = grid.query("job show one-1")["spent"]
    end_night(grid)
    assert grid.query("credits")["paid"] >= cost > 0


def poll_value(function):
    poll(function, lambda: "no value")
    return function()


def whole_night(grid):
    begin_evening(grid)
    grid.write("sum.c", SUM_RANKS)
    grid.write("analyze.py", ANALYZE)
    grid.type("echo 'int scale (int value) { return 10 * value; }' >scale.c; cc -shared -fPIC -o libscale.so scale.c;"
              "mpicc -o sum sum.c libscale.so -Wl,-rpath,'$ORIGIN'")
    names = submit_rows(grid, "night", numbers(1, 20), "[ $1 != 7 ] || exit 3")
    grid.script("square", "mkdir -p squares; python3 -c \"print($1 ** 2)\" >squares/$1; echo $((100 + $1)) >>rows")
    grid.type("infinity submit --array 1-12 ./square {}; infinity submit --nodes 2 -n 2 ./sum")
    grid.script("chain", "echo $1 $(cat chain.txt 2>/dev/null) >next; mv next chain.txt")
    grid.type("infinity submit ./chain a; infinity submit --after chain-1 ./chain b; infinity submit --after chain-2 ./chain c;"
              "infinity submit --name analyze --after 'afterany:night-*,square-1' python3 analyze.py")
    switch_off(grid)
    set_paused(grid, False)
    await_hosted(grid, *names, "square-1", "sum-1", "chain-3", "analyze-1")

    wake_to_paused_hosts(grid)
    await_states(grid, all_done(*names, "square-1", "sum-1", "chain-3", "analyze-1") | {"night-7": "failed"})
    rows = [row for row in numbers(1, 20) if row != 7] + numbers(101, 112)
    check_rows(grid, rows)
    expect(grid.read("analysis.txt"), f"{len(rows)} {sum(rows)} {sum(n * n for n in numbers(1, 12))}\n")
    expect((grid.read("ranks.txt"), grid.read("chain.txt")), ("30\n", "c b a\n"))
    await_state(grid, "idle")
    assert "While you were away, 25 jobs finished and 1 failed (night-7)." in grid.type("infinity jobs 2>&1")
    end_night(grid)


if __name__ == "__main__":
    run({"quick": [one_job], "night": [whole_night]})
