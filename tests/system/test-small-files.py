#!/usr/bin/env python3
"""usage: test-small-files.py BUILD [CASE…]

Runs jobs with enough small files that they are kept in bundles and written by several threads."""

import time

from array_grid import COMMAND_TIMEOUT_S, HOLD, await_value, expect, run_cases
from dht_grid import STATE_DIR
from lab_grid import SUBMITTER

HOST = "elm"
N_FILES = 1200
OPTIONS = "--no-software --input ."
# Writes the word in its argument and a number to each file.
WRITE = f'mkdir -p data/0 data/1; for i in $(seq {N_FILES}); do echo "$1 $i" >data/$((i % 2))/$i; done'


def describe(word):
    return {f"data/{number % 2}/{number}": f"{word} {number}\n" for number in range(1, N_FILES + 1)}


def lose_power(grid, host=SUBMITTER):
    grid.control("kill", host)
    grid.control("boot", host)
    grid.type("infinity daemon start", host)


def overwrites_with_backups(grid):
    grid.script("write", WRITE)
    grid.type(f"infinity run {OPTIONS} --name new ./write first")
    expect(grid.read_all("data/*/*"), describe("first"))
    grid.type(f"infinity run {OPTIONS} --name again ./write second")
    expect(grid.read_all("data/*/*"), describe("second"))
    grid.type("infinity results new-1 --verify; infinity results again-1 --verify")
    saved = grid.type(f"cat {STATE_DIR}/results/again-1/replaced-inputs/data/*/*")
    expect(sorted(saved.splitlines(keepends=True)), sorted(describe("first").values()))
    expect(grid.type(f"find . {STATE_DIR}/results -path '*/data/*' -type f -links +1"), "")


def damaged_bundles_are_replaced(grid):
    grid.script("write", WRITE)
    grid.script("sum", "cat data/*/* | cksum")
    expected = grid.type("./write damaged; ./sum")
    expect(grid.type(f"infinity run {OPTIONS} ./sum"), expected)
    # The hashes of files that have just changed are not cached.
    await_value(lambda: grid.type("find data -newerct '3 seconds ago'"), "")
    expect(grid.type(f"infinity run {OPTIONS} ./sum"), expected)
    grid.type(f"for f in {STATE_DIR}/objects/bundles/*; do chmod u+w $f; truncate -s -100 $f; done")
    expect(grid.type(f"infinity run {OPTIONS} ./sum"), expected)


def queued_inputs_survive_a_power_failure(grid):
    grid.script("write", WRITE)
    grid.script("sum", "cat data/*/* | cksum >total")
    expected = grid.type("./write queued; cat data/*/* | cksum")
    grid.set_hosting(HOST, False)
    grid.type(f"infinity submit {OPTIONS} --name queued ./sum; rm -r data")
    lose_power(grid)
    grid.set_hosting(HOST, True)
    grid.type("infinity job wait queued-1")
    expect(grid.read("total"), expected)


def export_survives_a_power_failure(grid):
    grid.script("write", WRITE)
    grid.type(f"infinity submit {OPTIONS} --name cut ./write whole")
    deadline = time.monotonic() + COMMAND_TIMEOUT_S
    # The staging folder appears first.
    while len(list(grid.folder.iterdir())) == 1 and time.monotonic() < deadline:
        time.sleep(0.001)
    lose_power(grid)
    grid.type("infinity job wait cut-1; infinity results cut-1 --verify")
    expect(grid.read_all("data/*/*"), describe("whole"))
    expect(grid.type("ls -A"), "data\nwrite\n")


def checkpoint_survives_the_hosts_power_failure(grid):
    grid.script("steps", f"[ ! -d data ] || exit 0; SLURM_ARRAY_TASK_ID=0; {HOLD}; {WRITE}; echo @infinity checkpoint; sleep 1h")
    grid.type(f"infinity submit {OPTIONS} --name steps --checkpoint-files data ./steps saved")
    held = grid.await_held(1)
    grid.type("infinity daemon stop")
    grid.release(held)
    await_value(lambda: grid.type(f"find {STATE_DIR} -path '*/checkpoint/statement' | wc -l", HOST), "1\n")
    lose_power(grid, HOST)
    grid.type("infinity daemon start; infinity job wait steps-1")
    expect(grid.read_all("data/*/*"), describe("saved"))


run_cases({"all": [overwrites_with_backups, damaged_bundles_are_replaced, queued_inputs_survive_a_power_failure,
                   export_survives_a_power_failure, checkpoint_survives_the_hosts_power_failure]}, 2)
