#!/usr/bin/env python3
"""Runs a submitter whose scanners add any file that the test names. The gate must stop each job.

usage: test-gate.py BUILD-DIR [CASE…]"""

import os
import pathlib
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from array_grid import HOLD, await_value, expect, run_cases
from dht_grid import HOME, STATE_DIR
from markers import Markers

FAULTY_DIR = f"{HOME}/faulty"
REFUSAL = "private or outside its places"
SCANNERS = ["input", "software"]


def start_faulty_node(grid):
    build = pathlib.Path(grid.infinity).parents[1]
    grid.type(f"[ ! -d {FAULTY_DIR} ] || exit 0; mkdir {FAULTY_DIR}; infinity daemon stop; "
              f"FAULTY_DIR={FAULTY_DIR} INFINITY_LIBEXEC_DIR='{build}/grid' "
              f"setsid '{build}/tests/system/gate/faulty-node' </dev/null >>{STATE_DIR}/daemon.log 2>&1 &")
    await_value(lambda: grid.type('test ! -S "$INFINITY_HOME/bus" || echo up'), "up\n")
    grid.await_agreement()


def add_fault(grid, scanner=None, path=None):
    grid.type(f"rm -f {FAULTY_DIR}/*" + (f"; printf %s '{path}' >{FAULTY_DIR}/{scanner}" if scanner else ""))


def prepare(grid):
    """Returns the markers, and a command that enters their project."""
    start_faulty_node(grid)
    add_fault(grid)
    markers = Markers(grid, f"{HOME}/{grid.folder.name}/p")
    markers.plant(f"{markers.project}/secrets.yaml")
    enter = f"cd {markers.project}"
    grid.type(f"{enter}; infinity places add --leave-out id_rsa --leave-out sub/server.key --leave-out secrets.yaml")
    return markers, enter


def check_nothing_left(grid, markers):
    """The submitter must not even have stored a marked file."""
    markers.check_hosts({})
    expect(grid.type(f"grep -rl MARK- {STATE_DIR} --exclude=secret || true"), "")


def submission(grid):
    markers, enter = prepare(grid)
    for path in markers.contents:
        for scanner in SCANNERS:
            add_fault(grid, scanner, os.path.normpath(path))
            printed = grid.type(f"{enter}; infinity run -H elm true 2>&1", status=125)
            assert REFUSAL in printed, f"{scanner} {path}: {printed}"
    check_nothing_left(grid, markers)


def approved_files_pass(grid):
    """The faulty scanners really add files, so nothing but the gate stops the others."""
    _, enter = prepare(grid)
    grid.type(f"{enter}; mkdir ../data; echo fine >../data/a; infinity places add ../data")
    path = f"{HOME}/{grid.folder.name}/data/a"
    for scanner, command in ("input", "cat extra"), ("software", "sh -c 'cat ../$(echo DATA | tr A-Z a-z)/a'"):
        add_fault(grid, scanner, path)
        expect(grid.type(f"{enter}; infinity run -q -H elm {command}"), "fine\n")
    grid.type(f"{enter}; infinity places remove ../data")
    assert REFUSAL in grid.type(f"{enter}; infinity run -H elm true 2>&1", status=125)


def release(grid):
    markers, enter = prepare(grid)
    for scanner in SCANNERS:
        add_fault(grid)
        grid.type(f"{enter}; infinity submit -H elm --name first-{scanner} sh -c '{HOLD.replace('$SLURM_ARRAY_TASK_ID', '1')}'; "
                  f"infinity submit -H elm --name second-{scanner} --after first-{scanner} true")
        tasks = grid.await_held(1)
        add_fault(grid, scanner, f"{HOME}/taxes.txt")
        grid.release(tasks)
        printed = grid.type(f"infinity job wait second-{scanner} 2>&1", status=125)
        assert REFUSAL in printed, printed
    check_nothing_left(grid, markers)


def retry(grid):
    markers, enter = prepare(grid)
    grid.type(f"{enter}; infinity submit -H elm --name failing false; infinity job wait failing", status=1)
    for scanner in SCANNERS:
        add_fault(grid, scanner, f"{markers.project}/secrets.yaml")
        printed = grid.type("! infinity job retry failing 2>&1")
        assert REFUSAL in printed, printed
    check_nothing_left(grid, markers)


def repair(grid):
    """The job lacks a command that no scan can find, so the submitter looks for its software again."""
    markers, enter = prepare(grid)
    script = HOLD.replace("$SLURM_ARRAY_TASK_ID", "1") + "; $(echo xml)lint --version"
    grid.type(f"{enter}; infinity submit -H elm --name repaired sh -c '{script}'")
    tasks = grid.await_held(1)
    add_fault(grid, "software", f"{HOME}/Documents/diary.txt")
    grid.release(tasks)
    printed = grid.type("! infinity job wait repaired 2>&1; infinity job show repaired")
    assert REFUSAL in printed, printed
    check_nothing_left(grid, markers)


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"all": [submission, approved_files_pass, release, retry, repair]}, n_hosts=2, bare=True)
