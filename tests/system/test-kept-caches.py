#!/usr/bin/env python3
"""Checks the XDG_CACHE_HOME that hosts keep between the jobs of a submitter.

usage: test-kept-caches.py BUILD-DIR [GROUP|CASE…]"""

import hashlib
import os
import pathlib
import sys
import time
from unittest import SkipTest

sys.dont_write_bytecode = True
from array_grid import STATE_DIR, await_value, expect, run_cases
from program_cases import create_venv

ENTRY = f"{STATE_DIR}/software/entries/kept-*"
READ = "cat note 2>/dev/null || echo none"

SIMULATION = """import numba, library
RATE = int(open("rate.txt").read())
@numba.njit(cache=True)
def simulate():
    return RATE
print(simulate(), library.get_one(), "cached" if library.get_one.stats.cache_hits else "compiled")
"""
LIBRARY = """import numba
@numba.njit(cache=True)
def get_one():
    return 1
"""


def run(grid, code, options="--host elm -n 1", submitter="oak", status=0):
    """Runs shell code in the job's cache, and waits until the hosts have kept or removed that."""
    printed = grid.type(f"infinity run -q --retries 0 {options} /bin/sh -c 'cd $XDG_CACHE_HOME; {code}'", submitter, status)
    await_ended(grid)
    return printed.split()


def await_ended(grid):
    for host in grid.hosts[1:]:
        await_value(lambda: grid.type(f"ls -d {STATE_DIR}/leases/*/cache 2>/dev/null || true", host), "")


def list_kept(grid):
    return [entry for entry in grid.query("cache", "elm") if entry["kind"] == "kept"]


def clear(grid):
    for host in grid.hosts[1:]:
        grid.type("infinity cache clear", host)


def submitters_are_apart(grid):
    run(grid, "true")
    expect(list_kept(grid), [])
    # Both submitters have the same software then.
    plain = "--host elm -n 1 --no-software"
    run(grid, "echo secret >note", plain)
    expect(run(grid, f"{READ}; echo forged >note", plain, "ash"), ["none"])
    expect(run(grid, READ, plain), ["secret"])
    expect(run(grid, READ, plain, "ash"), ["forged"])
    expect(run(grid, READ), ["none"])
    other_project = grid.type(f"mkdir other; cd other; infinity run -q {plain} /bin/sh -c 'ls $XDG_CACHE_HOME'")
    expect(other_project, "")
    expect(sorted(entry["origin"] for entry in list_kept(grid)), ["ash", "oak"])
    expect(grid.type(f"find . {STATE_DIR} -name note"), "")
    clear(grid)
    expect(run(grid, READ, plain), ["none"])


def only_success_is_kept(grid):
    run(grid, "echo good >note")
    run(grid, "echo bad >note; exit 3", status=3)
    expect(run(grid, READ), ["good"])
    run(grid, "echo bad >note; exit 3", "--host elm --array 1", status=123)
    expect(run(grid, f"{READ}; echo task >note", "--host elm --array 1"), ["good"])
    # The cache itself may be why jobs keep failing.
    for _ in range(2):
        expect(run(grid, f"{READ}; exit 3", status=3), ["task"])
    expect(run(grid, READ), ["none"])


def every_host_keeps_its_own(grid):
    """A job's hosts control each other's sandboxes, so other sets of hosts share nothing with it."""
    both = "--host elm,ash -N 2 --no-software"
    alone = "--host elm -n 1 --no-software"
    run(grid, "echo alone >note", alone)
    expect(run(grid, f"{READ}; echo $INFINITY_HOST >note", both), ["none", "none"])
    expect(run(grid, READ, alone), ["alone"])
    run(grid, "echo bad >note; sleep 1; exit 3", both, status=3)
    expect(sorted(run(grid, "echo $INFINITY_HOST-$(cat note)", both)), ["ash-ash", "elm-elm"])
    clear(grid)


def damage_costs_only_time(grid):
    for damage in ("echo evil >tree/note", "truncate -s 2 tree/note", "ln -sf /etc/passwd tree/note", "rm -r tree",
                   "rm tree/note; mkfifo tree/note", "truncate -s 9 manifest"):
        run(grid, "echo a >first; echo good >note")
        grid.type(f"cd {ENTRY}; {damage}", "elm")
        expect(run(grid, f"ls; {READ}"), ["none"])
    run(grid, "echo good >note")
    grid.type("infinity daemon stop; infinity daemon start", "elm")
    grid.await_agreement()
    expect(run(grid, READ), ["good"])
    grid.type(f"infinity daemon stop; echo evil >$(ls {ENTRY}/tree/note); infinity daemon start", "elm")
    grid.await_agreement()
    expect(run(grid, READ), ["none"])
    clear(grid)


def hostile_files(grid):
    """Links reach the next job as they are, and the host does not follow them."""
    grid.type("echo owner >/tmp/private", "elm")
    run(grid, "echo good >note; ln -s /tmp/private link; ln -s /tmp up; mkfifo pipe; echo >tool; chmod 6755 tool")
    expect(run(grid, "ls; readlink link; cat link 2>/dev/null; stat -c %a tool"),
           ["link", "note", "tool", "up", "/tmp/private", "755"])
    for code in ("truncate -s 1T sparse", "mkdir -p $(seq -s / 200)", "seq 20001 | xargs touch",
                 "truncate -s 600M large; chmod 0 ."):
        run(grid, f"echo bad >note; {code}")
        expect(run(grid, READ), ["good"])
    clear(grid)


def counts_as_disk_space(grid):
    run(grid, "head -c 150M /dev/zero >large; sync large; echo good >note", "--host elm -n 1 --memory 96M --no-software")
    assert list_kept(grid)[0]["size-bytes"] > 150 << 20
    # The copy would take the space that the job needs.
    grid.type("infinity host set --disk 200M", "elm")
    expect(run(grid, READ, "--host elm -n 1 --no-software"), ["none"])
    printed = grid.type("infinity run --retries 0 --host elm -n 1 --no-software "
                        "/bin/sh -c 'head -c 250M /dev/zero >$XDG_CACHE_HOME/large; sleep 1h' 2>&1 || true")
    assert "disk limit" in printed, printed
    await_ended(grid)
    grid.type("infinity host set --disk 10G", "elm")
    clear(grid)


def copies_leave_space(grid):
    plain = "--host elm -n 1 --no-software"
    grid.type("infinity host set --disk 100M", "elm")
    run(grid, "head -c 11M /dev/zero >large; echo good >note", plain)
    # Only one copy fits.
    grid.script("hold", f"cd $XDG_CACHE_HOME; {READ}; sleep 1h 1 || true")
    job = grid.type(f"infinity submit --parsable {plain} /bin/sh ./hold").strip()
    grid.await_held(1)
    expect(grid.type(f"infinity run -q {plain} /bin/sh -c 'cd $XDG_CACHE_HOME; {READ}'"), "none\n")
    grid.finish(job)
    await_ended(grid)
    # This job fits only without the copy, and waits to be stopped if it has one.
    code = "head -c 93M /dev/zero >more; [ ! -e note ] || sleep 1h"
    printed = grid.type(f"infinity run --retries 1 {plain} /bin/sh -c 'cd $XDG_CACHE_HOME; {code}' 2>&1", status=125)
    assert "cannot use other hosts" in printed, printed
    await_ended(grid)
    expect(run(grid, f"{code}; echo done", plain), ["done"])
    grid.type("infinity host set --disk 10G", "elm")
    clear(grid)


def edit_before_the_build(grid):
    """The source is edited after the first job has read it, and before that job builds it."""
    grid.write("Makefile", "$(XDG_CACHE_HOME)/out: source\n\tcp source $@; echo built\n")
    for text, age_s, expected in ("old", 20, ["built", "old"]), ("new", 10, ["built", "new"]), (None, 0, ["new"]):
        if text:
            grid.write("source", text)
            for path in grid.folder, *grid.folder.iterdir():
                os.utime(path, (time.time() - age_s,) * 2)
        printed = grid.type("infinity run -q --host elm -n 1 --no-software /bin/sh -c 'make -s; cat $XDG_CACHE_HOME/out'")
        await_ended(grid)
        expect(printed.split(), expected)
    clear(grid)


def python_byte_code(grid):
    """That of the software is kept. An edit of the project counts, whatever its time and size."""
    def list_compiled(value):
        grid.write("own.py", f"value = {value}\n")
        os.utime(grid.folder / "own.py", (1e9, 1e9))
        printed = grid.type("PYTHONDONTWRITEBYTECODE= infinity run -q --host elm -n 1 env/bin/python -v main.py 2>&1")
        await_ended(grid)
        assert f"value {value}\n" in printed, printed
        return sorted(line.rpartition("/")[2] for line in printed.splitlines()
                      if line.startswith("# code object from /"))

    grid.write("main.py", "import sys, json, library, own\nprint('value', own.value, file=sys.stderr)\n")
    grid.type("python3 -m venv --without-pip env; cd env/lib/*/site-packages; touch library.py other.py")
    expect(list_compiled(1), ["library.py", "own.py"])
    expect(list_compiled(2), ["own.py"])
    grid.type("PYTHONDONTWRITEBYTECODE= env/bin/python -c 'import other'; ls env/lib/*/*/__pycache__")
    expect(list_compiled(3), ["own.py"])
    grid.type("cd env/lib/*/site-packages; echo pass >other.py")
    expect(list_compiled(4), ["library.py", "own.py"])
    clear(grid)


def numba_functions(grid):
    """A function keeps the value that a global had when it was compiled."""
    def simulate(options):
        printed = grid.type(f"infinity run -q {options} env/bin/python sim.py")
        await_ended(grid)
        return printed.splitlines()

    try:
        create_venv(grid.folder / "env", "numba")
    except SkipTest as reason:
        return str(reason)
    next(grid.folder.glob("env/lib/*/site-packages")).joinpath("library.py").write_text(LIBRARY)
    grid.write("sim.py", SIMULATION)
    grid.write("rate.txt", "20")
    expect(simulate("--host elm -n 1"), ["20 1 compiled"])
    grid.write("rate.txt", "30")
    expect(simulate("--host elm -n 1"), ["30 1 cached"])
    grid.write("rate.txt", "40")
    expect([line.split()[0] for line in simulate("--array 1-8")], ["40"] * 8)
    return None


def only_library_functions(grid):
    """Stands in for Numba, whose files are named after their module and its folder."""
    def name_cached(folder, module):
        return f"numba/{folder.name}_{hashlib.sha1(bytes(folder)).hexdigest()}/{module}.f-1.py311.nbi"

    grid.type("python3 -m venv --without-pip env; touch model.py; cd env/lib/*/site-packages; touch model.py")
    site = pathlib.Path(grid.type("realpath env/lib/*/site-packages").strip())
    project = site.parents[3]
    kept = [name_cached(site, "model"), "other/model/model.json"]
    paths = " ".join([*kept, name_cached(project, "model"), name_cached(project, "generated"),
                      name_cached(project, "model").replace("numba/", "chosen/", 1)])
    options = "--host elm -n 1 --input . --with ./env"
    run(grid, f"mkdir -p $(dirname {paths}); touch {paths}", options)
    expect(run(grid, "echo */*/*", options), kept)
    clear(grid)


GROUPS = {
    "basics": [submitters_are_apart, only_success_is_kept, every_host_keeps_its_own, damage_costs_only_time,
               hostile_files, counts_as_disk_space, copies_leave_space, edit_before_the_build,
               python_byte_code, only_library_functions],
    "numba": [numba_functions],
}

if __name__ == "__main__":
    run_cases(GROUPS, 3)
