#!/usr/bin/env python3
"""Checks that a submitted array leaves no backlog on the submitter's own slots.

usage: test-own-slots.py BUILD-DIR [CASE…]"""

import json
import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, numbers, run_cases

N_TASKS = 12


def submit(grid, name, indices=f"1-{N_TASKS}"):
    grid.type("infinity host set --slots 2; infinity host start")
    grid.script(name, f"{HOLD}\necho $1 >>rows")
    grid.write("rows", "")
    return grid.type(f"infinity submit --array {indices} ./{name} {{}} 2>&1")


def await_peer(grid, key, value):
    """Waits until the submitter sees this value for the other host."""
    await_value(lambda: [peer[key] for peer in grid.query("peers") if peer["name"] == "elm"], [value])


def set_paused(grid, is_paused):
    grid.type(f"infinity host {'pause' if is_paused else 'resume'}", "elm")
    await_peer(grid, "hosting", not is_paused)


def await_running(grid, job, n_tasks):
    held = grid.await_held(n_tasks)
    await_value(lambda: grid.count(job, "running"), n_tasks)
    return held


def check_rows(grid, n_tasks=N_TASKS):
    expect(sorted(map(int, grid.read("rows").split())), numbers(1, n_tasks))


def switch_off(grid, job):
    """Checks that elm runs all tasks that are neither done nor running on the submitter."""
    own = {task.index for task in grid.held("oak")}
    tasks = grid.query(f"job tasks {job}")
    left = {task["index"] for task in tasks if task["state"] != "done"} - own
    started = set()

    def release_all():
        held = grid.held("elm")
        started.update(task.index for task in held)
        grid.release(held)
        return started

    grid.control("kill", "oak")
    await_value(release_all, left)
    grid.control("boot", "oak")
    grid.finish(job)
    check_rows(grid)


def others_get_the_backlog(grid):
    await_peer(grid, "slots-free", 2)
    submit(grid, "night")
    await_running(grid, "night-1", 4)
    switch_off(grid, "night-1")


def own_slots_take_from_the_end(grid):
    await_peer(grid, "slots-free", 2)
    submit(grid, "busy")
    await_running(grid, "busy-1", 4)
    first = grid.held("oak")
    grid.release(first)
    await_value(lambda: len(set(grid.held("oak")) - set(first)), 2)
    assert max(task.index for task in grid.held("oak")) > N_TASKS // 2, grid.held("oak")
    grid.finish("busy-1")
    check_rows(grid)


def later_host_takes_the_backlog(grid):
    grid.set_hosting("elm", False)
    submit(grid, "late")
    await_running(grid, "late-1", 2)
    grid.set_hosting("elm", True)
    await_running(grid, "late-1", 4)
    switch_off(grid, "late-1")


def other_hosts_come_first(grid):
    await_peer(grid, "slots-free", 2)
    submit(grid, "few", "1-4%2")
    expect({task.host for task in grid.await_held(2)}, {"elm"})
    grid.finish("few-1")
    check_rows(grid, 4)


def busy_hosts_promise_nothing(grid):
    grid.type("infinity submit --name wide --host elm -n 2 /bin/sleep 1h")
    await_peer(grid, "slots-free", 0)
    assert "You can switch off" not in submit(grid, "alone")
    plan = json.loads(grid.type("infinity submit --json --dry-run --array 1-2 ./alone"))["plan"]
    expect(plan.get("unattended-us", 0), 0)
    grid.type("infinity job cancel alone-1 wide-1")


def limited_array_moves_to_a_later_host(grid):
    await_peer(grid, "slots-free", 2)
    set_paused(grid, True)
    submit(grid, "serial", "1-4%1")
    first = grid.await_held(1, "oak")
    set_paused(grid, False)
    await_peer(grid, "slots-free", 2)
    grid.release(first)
    grid.await_held(1, "elm")
    grid.finish("serial-1")
    expect(grid.read("rows"), "1\n2\n3\n4\n")


if __name__ == "__main__":
    run_cases({"all": [others_get_the_backlog, own_slots_take_from_the_end, later_host_takes_the_backlog,
                       other_hosts_come_first, limited_array_moves_to_a_later_host, busy_hosts_promise_nothing]}, n_hosts=2)
