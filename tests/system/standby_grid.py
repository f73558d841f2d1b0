"""Steps for tests in which oak, the submitter, is switched off and elm is its standby."""

import os

from array_grid import await_value, expect, run_cases
from dht_grid import STATE_DIR, poll

HOSTS = ["elm", "ash", "fir"]
STANDBY = "elm"


def describe(grid):
    return grid.query("status")["standby"]


def await_state(grid, state):
    poll(lambda: describe(grid)["state"] == state, lambda: f"not {state}: {describe(grid)}")
    return describe(grid)


def set_paused(grid, is_paused, hosts=HOSTS):
    for host in hosts:
        grid.type(f"infinity host {'pause' if is_paused else 'resume'}", host)


def await_peers(grid, hosting):
    """Waits until oak sees that exactly these hosts accept jobs."""
    await_value(lambda: {peer["name"] for peer in grid.query("peers") if peer["hosting"] and peer["state"] == "alive"},
                set(hosting))


def begin_evening(grid, standby=STANDBY):
    """Pauses all hosts, so that the jobs that oak submits have to wait."""
    grid.type(f"infinity host set --standby {standby}")
    set_paused(grid, True)
    await_peers(grid, [])


def switch_off(grid):
    await_state(grid, "ready")
    grid.control("kill", "oak")


def switch_on(grid):
    grid.control("boot", "oak")
    grid.type("infinity jobs")


def list_hosted(grid, hosts=HOSTS):
    """Returns the names of the jobs that have ended on these hosts."""
    return [row.get("job-name") for host in hosts for row in grid.query("host history", host)]


def list_leased(grid, hosts=HOSTS):
    return {lease.get("job-name") for host in hosts for lease in grid.query("host leases", host)}


def await_hosted(grid, *names, hosts=HOSTS):
    """Waits until these jobs have run, and the standby has their outputs."""
    poll(lambda: set(names) <= set(list_hosted(grid, hosts)) and not set(names) & list_leased(grid, hosts),
         lambda: f"{names} have not ended: {list_hosted(grid, hosts)}\n{read_log(grid, STANDBY)}")


def read_log(grid, host):
    return grid.type(f"tail -20 {STATE_DIR}/daemon.log", host)


def wake_to_paused_hosts(grid, hosts=HOSTS):
    """A job can then only finish with what has run while oak was off."""
    set_paused(grid, True, hosts)
    switch_on(grid)


def await_states(grid, expected):
    await_value(lambda: {job["name"]: job["state"] for job in grid.query("jobs --all") if job["name"] in expected}, expected)


def check_rows(grid, expected, name="rows"):
    expect(sorted(grid.read(name).split()), sorted(map(str, expected)))


def end_night(grid):
    """Checks that the standby has nothing left, and that the credits add up."""
    set_paused(grid, False)
    await_state(grid, "idle")
    for host in HOSTS:
        await_value(lambda host=host: grid.query("host show", host)["held-jobs"], [])
    grid.await_settled()
    await_peers(grid, HOSTS)


def run(groups):
    os.environ.pop("INFINITY_NO_STANDBY", None)
    os.environ["INFINITY_TIMEOUT_SCALE"] = "0.1"
    run_cases(groups, n_hosts=len(HOSTS) + 1, bare=True)
