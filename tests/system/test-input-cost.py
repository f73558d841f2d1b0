#!/usr/bin/env python3
"""usage: test-input-cost.py BUILD [CASE…]

Checks what the submitter stores for inputs, and for outputs that become inputs."""

import json

from array_grid import await_value, expect, run_cases
from dht_grid import STATE_DIR

RUN = "infinity run --no-software"


def count_copies(grid, size_bytes):
    """Counts the files of this size in the project and the state. Hard links count once."""
    return len(set(grid.type(f"find . {STATE_DIR} -size {size_bytes}c -printf '%D-%i ' || true").split()))


def outputs_as_inputs(grid):
    grid.script("make", "head -c 300001 /dev/urandom >data")
    grid.script("sum", "cksum <data; echo 1 >>rows")
    grid.write("rows", "0\n")
    grid.type(f"{RUN} ./make")
    expect(grid.type(f"{RUN} ./sum"), grid.type("cksum <data"))
    await_value(lambda: count_copies(grid, 300001), 2)
    expect(grid.type(f"find {STATE_DIR}/objects/?? -size 300001c -printf '%m %n' || true"), "400 2")
    manifest = json.loads(grid.type(f"cat {STATE_DIR}/results/sum-1/manifest.json"))
    expect(len(manifest["inputs"]), 1)

    original = grid.type("cksum <data; cp data .saved; echo edited 1<>data")
    expect(grid.type(f"{RUN} ./sum"), grid.type("cksum <data"))
    kept = f"{STATE_DIR}/results/make-1/data"
    expect(grid.type(f"cksum <{kept}"), original)
    grid.type(f"mv .saved data; chmod u+w {kept}; echo damaged 1<>{kept}")
    expect(grid.type(f"{RUN} ./sum"), original)


def large_outputs_need_no_consent(grid):
    grid.script("grow", "[ -e out ] || truncate -s 101M out")
    grid.type(f"{RUN} ./grow; {RUN} ./grow")


run_cases({"all": [outputs_as_inputs, large_outputs_need_no_consent]}, 2)
