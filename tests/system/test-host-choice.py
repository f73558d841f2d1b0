#!/usr/bin/env python3
"""Checks that jobs go to the hosts that have their files, on a grid of four equal hosts.

usage: test-host-choice.py BUILD-DIR [CASE…]"""

import os
import re

from array_grid import HOLD, await_value, expect, run_cases
from job_costs import count_received_bytes

MIB = 1 << 20
SOFTWARE_MIB = 40


def await_free(grid):
    await_value(lambda: [peer["slots-free"] for peer in grid.query("peers") if peer["hosting"]], [2] * 4)


def find_hosts(grid, options):
    await_free(grid)
    return set(re.findall(r"on (\w+)", grid.type(f"infinity run {options} ./job")))


def count_received(grid):
    return sum(count_received_bytes(grid.pids[host]) for host in grid.hosts[1:])


def excluded_names(grid):
    """After a typo, the job must not go to the host that the user meant."""
    grid.script("job", "echo on $INFINITY_HOST")
    for command in "run", "run --dry-run", "submit":
        printed = grid.type(f"infinity {command} --exclude elm,ahs ./job 2>&1", status=125 if "run" in command else 1)
        assert "cannot exclude 'ahs': no member" in printed, printed
    grid.script("cluster", "#SBATCH --exclude=node17,oak,elm,fir,yew\necho on $INFINITY_HOST")
    expect(grid.type("infinity run -q ./cluster"), "on ash\n")
    assert "cannot exclude 'node17'" in grid.type("infinity run --exclude node17 ./cluster 2>&1", status=125)
    grid.script("own", "#INFINITY --exclude ahs\ntrue")
    assert "cannot exclude 'ahs'" in grid.type("infinity run ./own 2>&1", status=125)


def make_software(grid, name):
    """Returns the option that sends it."""
    directory = grid.folder.with_name(name)
    directory.mkdir()
    for number in range(SOFTWARE_MIB // 2):
        (directory / str(number)).write_bytes(os.urandom(2 * MIB))
    return f"--with {directory}"


def each_software_finds_its_host(grid):
    """Without the record, the same host would win both."""
    grid.script("job", "echo on $INFINITY_HOST")
    options = {host: make_software(grid, f"for-{host}") for host in grid.hosts[-2:]}
    for host, option in options.items():
        grid.type(f"infinity run --host {host} {option} ./job")
    grid.type("infinity daemon stop; infinity daemon start")
    grid.await_agreement()
    grid.script("job", "echo edited; echo on $INFINITY_HOST")
    for host, option in options.items():
        (grid.folder.with_name(f"for-{host}") / "added").write_text("a new module", encoding="utf-8")
        expect(find_hosts(grid, option), {host})
        assert f"on {host}" in grid.type(f"infinity run --dry-run {option} ./job 2>&1")


def a_second_job_sends_little(grid):
    """The fewest bytes of three jobs count, because gossip adds more on a slow machine."""
    grid.script("job", "echo on $INFINITY_HOST")
    option = make_software(grid, "repeated")
    grid.type(f"infinity run --host ash {option} ./job")
    received = []
    for _ in range(3):
        await_free(grid)
        before = count_received(grid)
        assert "on ash" in grid.type(f"infinity run {option} ./job")
        received.append(count_received(grid) - before)
    assert min(received) < SOFTWARE_MIB * MIB // 100, received


def inputs_and_outputs_count(grid):
    grid.script("job", "echo on $INFINITY_HOST; test -e data || head -c 20M /dev/urandom >data")
    for host, first in ("elm", "true"), ("ash", "head -c 20M /dev/urandom >data"):
        grid.type(f"{first}; infinity run --host {host} ./job; test -s data")
        expect(find_hosts(grid, ""), {host})


def only_a_large_array_spreads(grid):
    grid.script("job", HOLD)
    option = make_software(grid, "for-arrays")
    grid.type(f"infinity run --host elm {option} true")
    for name, n_tasks, hosts in ("small", 1, ["elm"]), ("large", 8, grid.hosts[1:]):
        await_free(grid)
        grid.type(f"infinity submit --name {name} --array 1-{n_tasks} {option} ./job")
        expect({task.host for task in grid.await_held(n_tasks)}, set(hosts))
        grid.finish(name)


run_cases({"all": [excluded_names, each_software_finds_its_host, a_second_job_sends_little, inputs_and_outputs_count,
                   only_a_large_array_spreads]}, 5)
