#!/usr/bin/env python3
"""Checks that only oak notifies about the jobs that its standby has run, and only once.

usage: test-standby-notify.py BUILD-DIR [CASE…]"""

import shlex
import sys

sys.dont_write_bytecode = True
from array_grid import await_value, expect
from standby_grid import (HOSTS, await_hosted, await_state, begin_evening, end_night, run, set_paused, switch_off,
                          wake_to_paused_hosts)


def record_notifications(grid):
    """Returns a function that lists the notifications of all nodes."""
    grid.write("log/calls", "")
    grid.write("p/.infinityignore", "")
    path = shlex.quote(f"{grid.folder}/log/calls")
    for node in "oak", *HOSTS:
        command = f"echo {node} $INFINITY_JOB_NAME $INFINITY_JOB_STATE >>{path}"
        grid.type(f"infinity host set --notify-command {shlex.quote(command)}", node)
    return lambda: sorted(grid.read("log/calls").splitlines())


def handback_notifies_once(grid):
    calls = record_notifications(grid)
    begin_evening(grid)
    grid.write("p/t.csv", "name\na b\nc\n")
    grid.type("cd p; infinity submit --notify --name one true;"
              "infinity submit --notify --name rows --each-row t.csv touch {name}.out")
    switch_off(grid)
    set_paused(grid, False)
    await_hosted(grid, "one-1", "rows-1")
    expect(calls(), [])
    wake_to_paused_hosts(grid)
    await_value(calls, ["oak one-1 done", "oak rows-1 done"])
    expect(sorted(grid.read_all("p/*.out")), ["p/a b.out", "p/c.out"])
    end_night(grid)
    expect(calls(), ["oak one-1 done", "oak rows-1 done"])


def salvaged_job_does_not_notify_again(grid):
    calls = record_notifications(grid)
    begin_evening(grid)
    grid.type("cd p; infinity submit --notify --name unwanted touch made")
    await_state(grid, "ready")
    grid.control("cut", "oak")
    grid.type("infinity job cancel unwanted-1")
    set_paused(grid, False)
    await_hosted(grid, "unwanted-1")
    grid.control("heal", "oak")
    end_night(grid)
    grid.type("infinity results unwanted-1 --to kept; test -e kept/made")
    # Commands run in order, so this one follows any repetition.
    grid.type("cd p; infinity run --notify --name witness true")
    await_value(calls, ["oak unwanted-1 cancelled", "oak witness-1 done"])


if __name__ == "__main__":
    run({"notify": [handback_notifies_once, salvaged_job_does_not_notify_again]})
