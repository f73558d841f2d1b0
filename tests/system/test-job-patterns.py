#!/usr/bin/env python3
"""Checks the commands and options that take a pattern of job names.

usage: test-job-patterns.py BUILD-DIR [CASE…]"""

import json
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases

FAILED = 125
SUBMIT = "infinity submit --no-software"
# The submitter is not hosting, so such a job stays queued.
QUEUED = "--host oak /bin/true"


def submit(grid, name, arguments):
    return json.loads(grid.type(f"{SUBMIT} --json --name '{name}' {arguments}"))["name"]


def list_states(grid, prefix):
    return {job["name"]: job["state"] for job in grid.query("jobs --all") if job["name"].startswith(prefix)}


def expect_output(grid, line, status, *texts):
    printed = grid.type(f"{line} 2>&1", status=status)
    assert all(text in printed for text in texts), printed
    return printed


def after_all_matches(grid):
    submit(grid, "gate", QUEUED)
    for number in range(1, 4):
        submit(grid, "night", f"--after 'afterany:gat?-[0-9]' /bin/sh -c 'echo {number} >{number}.part'")
    submit(grid, "sum", "--after 'night-*' --after night-1 /bin/sh -c 'cat *.part >sum'")
    grid.type("infinity job cancel 'gate-*'; infinity job wait 'night-*' 's?m-*'")
    expect(grid.read("sum"), "1\n2\n3\n")


def nothing_matches(grid):
    for command, status in ("cancel", 1), ("retry", 1), ("rm", 1), ("wait", FAILED):
        expect_output(grid, f"infinity job {command} 'none-*'", status, "no job matches 'none-*'")
    expect_output(grid, f"! {SUBMIT} --after 'none-*' /bin/true", 0, "no job matches 'none-*'")
    expect_output(grid, f"! {SUBMIT} --after 'afterok:a?afterok:b' /bin/true", 0, "unsupported dependency")


def earlier_failure_is_not_skipped(grid):
    submit(grid, "old run", "/bin/false")
    submit(grid, "old run", "/bin/true")
    expect_output(grid, "infinity job wait 'old *'", 1, "1 of 2 jobs did not succeed: old run-1.")
    expect_output(grid, "infinity job cancel 'old *'", 1, "no job that matches 'old *' is active")
    expect_output(grid, f"! {SUBMIT} --after 'afternotok:old *' /bin/true", 0, "old run-2, which succeeded")
    printed = expect_output(grid, f"! {SUBMIT} --after 'old *' /bin/true", 0, "matches old run-1,")
    submit(grid, "any", "--after 'afterany:old *' /bin/true")
    grid.type("infinity job wait any-1")
    grid.type(printed[printed.index("infinity job rm"):])
    submit(grid, "ok", "--after 'old *' /bin/true")
    grid.type("infinity job wait ok-1")


def cancel_and_retry_a_chain(grid):
    submit(grid, "step", "/bin/true")
    grid.type("infinity job wait step-1")
    submit(grid, "hold", QUEUED)
    submit(grid, "step", "--after afterany:hold-1 /bin/true")
    for _ in range(2):
        submit(grid, "step", "--after 'step-*' /bin/true")
    assert "step-1" not in grid.type("infinity job cancel 'step-*' 2>&1")
    expect(list_states(grid, "step-"), {"step-1": "done"} | {f"step-{n}": "cancelled" for n in (2, 3, 4)})
    grid.type("infinity job retry --time-limit 5m 'step-*'; infinity job cancel hold-1; infinity job wait 'step-*'")
    expect_output(grid, "infinity job retry 'step-*'", 1, "no job that matches 'step-*' can be retried")
    submit(grid, "step", QUEUED)
    grid.type("infinity job rm 'step-*'")
    expect(list(list_states(grid, "step-")), ["step-5"])
    grid.type("infinity job cancel step-5")


def exact_name_comes_first(grid):
    for name in "x[1]", "x1":
        submit(grid, name, QUEUED)
    grid.type("infinity job cancel 'x[1]-1'")
    expect([name for name, state in list_states(grid, "x").items() if state == "cancelled"], ["x[1]-1"])
    grid.type("infinity job cancel x1-1")


def removed_match_is_no_prefix(grid):
    submit(grid, "sim", "/bin/true")
    submit(grid, "sim-1x", "/bin/true")
    grid.type("infinity job wait 'sim-*'")
    grid.type(f"infinity job rm {grid.query('job show sim-1')['id']} 'sim-?'")
    expect(list(list_states(grid, "sim-")), ["sim-1x-1"])


if __name__ == "__main__":
    run_cases({"all": [after_all_matches, nothing_matches, earlier_failure_is_not_skipped, cancel_and_retry_a_chain,
                       exact_name_comes_first, removed_match_is_no_prefix]}, n_hosts=2)
