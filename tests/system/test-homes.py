#!/usr/bin/env python3
"""Checks grids whose nodes are behind routers.

usage: test-homes.py BUILD-DIR LAB [CASE…]"""

import contextlib
import sys
import time

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, numbers, run_cases
from dht_grid import STATE_DIR, at_once, poll
from lab_grid import skip_without_routers

LOCAL_INVITE = "only on this network"


def find_peer(grid, host, name):
    return next((peer for peer in grid.query("peers", host) if peer["name"] == name), {})


def await_success(grid, line, host):
    await_value(lambda: grid.type(f"output=$({line} 2>&1) || echo \"failed: $output\"", host), "")


def get_relay(grid, host, name):
    """Opens a link first, because only a link has a route."""
    await_success(grid, f"infinity files list {name}", host)
    return find_peer(grid, host, name).get("via") or None


def share(grid, host, name, size):
    grid.type(f"head -c {size} /dev/urandom >{name}; infinity files add {name}", host)


def download(grid, host, name):
    # "files add" returns before the supernode has the name.
    await_success(grid, f"infinity files search {name} | grep {name}", host)
    grid.type(f"(cd /tmp; infinity files get {name}); cmp {name} /tmp/{name}", host)


def check_job(grid, submitter, host):
    expect(grid.type(f"infinity run -q --wait --host {host} printenv INFINITY_HOST", submitter), f"{host}\n")


@contextlib.contextmanager
def stream(grid, submitter, host):
    """Runs a job that prints numbers throughout the block, and checks that each arrives once."""
    script = f"{HOLD} & while kill -0 $! 2>/dev/null; do echo $((i += 1)); sleep 0.05; done"
    grid.write("count", "")
    grid.write("status", "")
    grid.type(f"(set +e; infinity run -q --wait --retries 0 --host {host} sh -c 'SLURM_ARRAY_TASK_ID=1; {script}' >count;"
              "echo $?) >status 2>&1 &", submitter)
    poll(lambda: grid.read("count"), lambda: grid.read("status"))
    yield
    grid.release(grid.await_held(1, host))
    await_value(lambda: grid.read("status"), "0\n")
    count = [int(line) for line in grid.read("count").split()]
    expect(count, numbers(1, len(count)))


def routes(grid):
    grid.await_agreement()
    expect([get_relay(grid, "elm", name) for name in ("oak", "ash", "fir")], [None, "oak", "oak"])
    await_value(lambda: get_relay(grid, "elm", "yew"), None)
    assert "via oak" in grid.type("infinity peers", "elm")
    assert LOCAL_INVITE not in grid.type("infinity grid invite 2>&1")


def services(grid):
    grid.await_agreement()
    grid.type("infinity chat serve", "elm")
    for one, other in (("elm", "ash"), ("ash", "fir"), ("fir", "elm")):
        check_job(grid, one, other)
        share(grid, one, f"from-{one}", "4M")
        download(grid, other, f"from-{one}")
        grid.type(f"infinity put key {one}", one)
        expect(grid.type("infinity get key", other), one)
        grid.type(f"echo greetings-{one} | infinity chat lobby", one)
        await_success(grid, f"infinity chat </dev/null | grep greetings-{one}", "elm")
    grid.type("infinity run --wait --host elm,ash,fir taskadd --generate 1000")


def warns_of_distance(grid, hosts):
    output = grid.type(f"infinity run --wait --host {hosts} true 2>&1")
    return "round trip" in output and ("--separate-folders" in output or not grid.shares_folders())


def place_on_idle_hosts(grid):
    """A host that still seems busy with the previous job would be avoided for the wrong reason."""
    await_value(lambda: [find_peer(grid, "oak", name)["slots-free"] for name in ("elm", "fir", "ash")], [2, 2, 3])
    return set(grid.type("infinity run -q --wait -n 4 printenv INFINITY_HOST").split())


def near_hosts(grid):
    """The far host has the most slots, but the job fits into one home."""
    grid.control("delay", "ash", "20")
    grid.type("infinity host set --slots 3", "ash")
    for host in ("elm", "fir"):
        poll(lambda: warns_of_distance(grid, f"{host},ash"), lambda: f"no warning for {host}:\n{grid.query('peers')}")
    await_value(lambda: place_on_idle_hosts(grid), {"elm", "fir"})
    grid.control("delay", "ash", "0")


def limits(grid):
    share(grid, "elm", "slow", "4M")
    grid.type("infinity host set --upload-rate 1M")
    began = time.monotonic()
    download(grid, "ash", "slow")
    assert time.monotonic() - began > 2, "the relay exceeded its rate"
    # Only the relayed file can have used up this limit.
    grid.type("infinity host set --upload-rate 0 --monthly-limit 4M")
    await_success(grid, "! infinity run -q --retries 0 --host elm true", "ash")
    grid.type("infinity host set --monthly-limit 0")
    check_job(grid, "ash", "elm")


def relaying_off(grid):
    grid.await_agreement()
    share(grid, "elm", "mesh", "1M")
    await_success(grid, "infinity files search mesh | grep elm", "ash")
    grid.type("infinity host set --relay no")
    for message in at_once(lambda command: grid.type(f"cd /tmp; ! infinity {command[1]} 2>&1", command[0]),
                           [("ash", "files get mesh"), ("ash", "run --host elm true"),
                            ("oak", "run --retries 0 --host elm,ash taskadd --generate 1000")]):
        assert "router or firewall" in message, message
    grid.type("infinity host set --relay yes")
    expect(get_relay(grid, "ash", "elm"), "oak")


def absence(grid):
    grid.await_agreement()
    grid.control("kill", "oak")
    await_value(lambda: [find_peer(grid, *pair)["state"] for pair in (("elm", "ash"), ("ash", "elm"))], ["dead"] * 2)
    grid.control("boot", "oak")
    grid.type("infinity daemon start")
    grid.await_agreement()
    check_job(grid, "elm", "ash")


def move_to_direct(grid):
    """The submitter's firewall opens, so the host must dial back."""
    grid.await_agreement()
    with stream(grid, "ash", "elm"):
        expect(get_relay(grid, "ash", "elm"), "oak")
        grid.control("router", "public", "ash")
        await_value(lambda: [get_relay(grid, "ash", "elm"), get_relay(grid, "elm", "ash")], [None, None])
        grid.control("cut", "oak")
    grid.control("heal", "oak")


def forwarded_port(grid):
    """elm shares oak's home, and ash is the first friend elsewhere."""
    printed = grid.type("infinity grid invite 2>&1")
    assert LOCAL_INVITE in printed
    code = printed.split("grid join ")[1].split("'")[0]
    grid.type("infinity host set --address 203.0.113.1")
    assert LOCAL_INVITE not in grid.type("infinity grid invite 2>&1")
    grid.join("ash")
    grid.await_agreement()
    expect(get_relay(grid, "ash", "elm"), "oak")
    check_job(grid, "ash", "elm")
    # This invite lacks the public address, so the one after the code must be used.
    grid.type(f"export INFINITY_HOME=/tmp/second; infinity grid join {code}@203.0.113.1; infinity daemon stop", "ash")


def direct_over_ipv6(grid):
    grid.type("infinity host set --relay no")
    grid.await_agreement()
    check_job(grid, "elm", "ash")
    expect(get_relay(grid, "elm", "ash"), None)
    grid.type("infinity run --wait --host elm,ash taskadd --generate 1000")


def lose_a_relay(grid):
    """Kills the relay that carries most of the submitter's links. No task may run twice."""
    submitter, far_hosts = "ash", grid.hosts[4:]
    grid.await_agreement()
    for host in ("elm", submitter):
        grid.set_hosting(host, False)
    await_value(lambda: sum(peer["hosting"] for peer in grid.query("peers", submitter)), 5)
    for relay in ("oak", "elm"):
        await_success(grid, f"grep 'is now a relay' {STATE_DIR}/daemon.log", relay)
    grid.script("task", f"[ $1 -gt 10 ] || {HOLD}; echo $1 | tee out-$1")
    grid.type("infinity submit --array 1-100 ./task {}", submitter)
    held = grid.await_held(10)
    relays = [get_relay(grid, submitter, host) for host in far_hosts]
    victim = max(("oak", "elm"), key=relays.count)
    assert victim in relays, relays
    grid.control("kill", victim)
    grid.release(held)  # A repeated task would wait forever.
    grid.type("infinity job wait task-1", submitter)
    expect(grid.read_all("out-*"), {f"out-{i}": f"{i}\n" for i in numbers(1, 100)})
    grid.hosts.remove(victim)


def firewalls_at_one_site(grid):
    expect(get_relay(grid, "ash", "elm"), "oak")
    check_job(grid, "ash", "elm")


# Each lab has its number of initial members, its routers and its cases.
LABS = {
    "kinds": (5, ["public oak", "nat elm yew", "random-nat ash", "firewall fir"], [routes, services]),
    "near": (4, ["public oak", "nat elm fir", "public ash"], [near_hosts]),
    "owner": (3, ["public oak", "nat elm", "nat ash"], [limits, relaying_off]),
    "changes": (3, ["public oak", "random-nat elm", "firewall ash"], [absence, move_to_direct]),
    "forward": (2, ["forward oak elm", "nat ash"], [forwarded_port]),
    "campus": (3, ["public oak", "firewall elm", "firewall ash"], [firewalls_at_one_site]),
    "ipv6": (3, ["ipv6 oak", "ipv6 elm", "ipv6 ash"], [direct_over_ipv6]),
    "two-relays": (8, ["public oak", "public elm", "nat ash fir", "random-nat h5 h6", "firewall h7", "nat h8"],
                   [lose_a_relay]),
}

if __name__ == "__main__":
    skip_without_routers(sys.argv[1])
    n_hosts, routers, cases = LABS[sys.argv.pop(2)]
    run_cases({"all": cases}, n_hosts, routers)
