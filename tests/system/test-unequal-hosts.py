#!/usr/bin/env python3
"""Runs jobs in a lab that imitates different processors, and home directories on NFS.

usage: test-unequal-hosts.py BUILD-DIR [CASE…]"""

import os
import pathlib
import re
import shlex
import shutil
import sys

from array_grid import HOLD, await_value, expect, run_cases
from dht_grid import STATE_DIR
from lab_grid import SUBMITTER, preload

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "tasks/examples"
PRELOAD = shlex.join(preload(os.path.abspath(f"{sys.argv[1]}/tests/system/grid-machine.so")))


def start(grid, node, variables):
    grid.type(f"env ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 {PRELOAD} {variables} infinity daemon start", node)
    grid.await_agreement()


def restart(grid, node, variables):
    grid.type("infinity daemon stop", node)
    start(grid, node, variables)


def imitate(grid, **processors):
    """Gives each host a speed, physical cores and a level. The submitter's level is 3."""
    def describe_hosts():
        return {peer["name"]: (peer["speed"], peer["physical-cores"], int(peer["level"][-1:] or 0))
                for peer in grid.query("peers") if peer["name"] in processors and peer["slots-free"] == 2}

    grid.await_settled()
    for host, processor in processors.items():
        restart(grid, host, "INFINITY_PROCESSOR=%d,%d,%d" % processor)
    await_value(describe_hosts, processors)


def find_hosts(grid, options):
    return set(re.findall(r"on (\w+)", grid.type(f"infinity run {options} sh -c 'echo on $INFINITY_HOST'")))


def planner(grid):
    grid.type("infinity host set --price 0", "elm")
    imitate(grid, elm=(900, 2, 2), ash=(100, 1, 3))
    expect(find_hosts(grid, "-n 2"), {"ash"})
    imitate(grid, elm=(900, 1, 3), ash=(100, 2, 3))
    expect(find_hosts(grid, "-n 1 -c 2"), {"ash"})
    imitate(grid, elm=(450, 2, 3), ash=(500, 2, 3))
    expect(find_hosts(grid, "-n 2"), {"elm"})
    imitate(grid, elm=(200, 2, 3), ash=(500, 2, 3))
    expect(find_hosts(grid, "--array 1-1"), {"ash"})


def examples(grid):
    imitate(grid, elm=(100, 1, 3), ash=(500, 2, 1))
    restart(grid, SUBMITTER, "DPKG_ADMINDIR=/nonexistent")
    output = ""
    for name in ("heat", "sweep", "slurm"):
        shutil.copytree(EXAMPLES / name, grid.folder / name)
        output += grid.type(f"cd {name}\n" + re.search(r"(?s)```sh\n(.*?)```", grid.read(f"{name}/README.md"))[1])
    assert "after 4000 steps: 0.1287" in output
    expect(len(list(grid.folder.glob("sweep/**/*.png"))), 48)
    expect(grid.read("slurm/primes.txt"), "78498\n")


def other_architecture(grid):
    grid.await_settled()
    restart(grid, "ash", "GRID_ARCH=riscv64")
    await_value(lambda: "cannot compute" in grid.type("infinity status 2>&1", "ash"), True)
    assert "cannot compute" not in grid.type("infinity status 2>&1")
    restart(grid, "ash", "")


def network_home(grid):
    def find_local(node=SUBMITTER):
        return re.search(r"job folders: (/var/tmp/\S+)\)", grid.type("infinity status", node))[1]

    grid.type("echo old >old; echo new >new; infinity files add old")
    await_value(lambda: grid.type(f"ls {STATE_DIR}/leases || true", "elm"), "")
    for node in (SUBMITTER, "elm"):
        restart(grid, node, "GRID_NFS=1")
    grid.script("job", f"{HOLD}; cat new >copy")
    grid.type("infinity files add new; infinity submit --name nfs --host elm --array 1-1 ./job")
    grid.await_held(1)
    grid.type(f"ls -d {find_local('elm')}/leases/*; test ! -e {STATE_DIR}/leases -a ! -e {STATE_DIR}/software", "elm")
    grid.finish("nfs-1")
    grid.await_settled()
    local = find_local()
    assert "never sent" in grid.type(f"infinity run --with {local} true 2>&1", status=125)
    restart(grid, SUBMITTER, "GRID_NFS=1")
    expect(find_local(), local)

    # The folder is wiped while a job waits, and a link takes its name.
    grid.type("infinity host pause", "elm")
    grid.await_agreement()
    grid.type("echo queued >input; infinity submit --name queued --host elm cp input output; rm input")
    grid.type(f"chmod -R u+w {local}; rm -rf {local}")
    await_value(lambda: grid.type("infinity status >/dev/null || echo $?"), "3\n")
    grid.type(f"mkdir -m 700 /var/tmp/trap; ln -s trap {local}")
    start(grid, SUBMITTER, "GRID_NFS=1")
    assert find_local() != local
    grid.type("infinity host resume", "elm")
    expect(grid.type("rmdir /var/tmp/trap; infinity job wait queued-1 >&2; cat output"), "queued\n")
    expect(grid.type("infinity results nfs-1 --to saved >&2; find saved -name copy -exec cat {} +"), "new\n")
    expect(grid.type("mkdir got; for f in old new; do infinity files get $f --to got/ >&2; done; cat got/*"), "new\nold\n")


run_cases({"all": [network_home, planner, examples, other_architecture]}, 3, bare=True)
