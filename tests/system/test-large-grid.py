#!/usr/bin/env python3
"""A grid with enough nodes for the DHT's hellos in datagrams, and for accountants."""

import os
import signal
import time

from array_grid import HOLD, await_value, expect, numbers, run_cases
from dht_grid import N_COPIES, STATE_DIR, poll
from lab_grid import PORT, SUBMITTER

N_NODES = 24
NEWCOMER = "palm"
DEBTOR = "elm"
STALL_S = 6
# The starting credits, and the allowance that hosts accept a day early
SPENDABLE_UCREDITS = 2 * 10**12
RUN_SQL = "import sqlite3, sys; db = sqlite3.connect(sys.argv[1]); db.execute(sys.argv[2]); db.commit(); db.close()"


def is_current(grid, host):
    stats = grid.query("dht stats", host)
    return stats["nodes"] == len(grid.hosts) and stats["current-shards"] == stats["shards"]


def newcomer_needs_few_links(grid):
    """It shares shards with every node, but none of them has keys."""
    grid.join(NEWCOMER)
    poll(lambda: is_current(grid, NEWCOMER), lambda: grid.query("dht stats", NEWCOMER))
    n_links = grid.count_links(NEWCOMER)
    assert n_links < N_NODES / 2, f"{n_links} links"


def peers_are_sorted(grid):
    first, *others = [peer["name"] for peer in grid.query("peers")]
    expect((first, others), (SUBMITTER, sorted(others)))


def lost_replica_is_replaced(grid):
    grid.type("infinity put color green")
    victim = next(node["name"] for node in grid.query("dht stats color") if node["name"] not in (SUBMITTER, DEBTOR))
    grid.control("kill", victim)
    grid.hosts.remove(victim)
    await_value(lambda: sum(grid.query("dht stats", host)["keys"] for host in grid.hosts), N_COPIES)
    expect(grid.type("infinity get color", grid.hosts[-1]).strip(), "green")


def stall_repeats_nothing(grid):
    """The submitter stalls, as on an overloaded machine, and does not announce that to the grid."""
    n_tasks = len(grid.hosts)
    grid.type(f"infinity submit --name stalled --array 1-{n_tasks} sh -c '{HOLD}'")
    held = grid.await_held(n_tasks)
    pid = grid.daemon_pid(SUBMITTER)
    os.kill(pid, signal.SIGSTOP)
    try:
        time.sleep(STALL_S)
    finally:
        os.kill(pid, signal.SIGCONT)
    expect([task.index for task in held], numbers(1, n_tasks))
    grid.finish("stalled")
    expect(grid.count("stalled", "discarded"), 0)
    log = grid.type(f"cat {STATE_DIR}/daemon.log")
    assert "resumed" not in log, log


def firewall(action, chain):
    return "; ".join(f"{program} {action} {chain} -p tcp --dport {PORT} -j REJECT"
                     for program in ("iptables", "ip6tables"))


def firewalled_host_runs_jobs(grid):
    """Nobody can dial the host, and the grid has no relay."""
    host = grid.hosts[-1]
    grid.type(f"infinity daemon stop; {firewall('-A', 'INPUT')}; infinity daemon start", host)
    poll(lambda: grid.count_links(host) >= len(grid.hosts) - 1, lambda: f"{grid.count_links(host)} links")
    for submitter in grid.hosts[:3]:
        grid.type(f"infinity run --host {host} true", submitter)
    grid.type(firewall("-D", "INPUT"), host)


def edit_ledger(grid, statement):
    grid.type(f"infinity daemon stop; python3 -c '{RUN_SQL}' {STATE_DIR}/ledger-*.db '{statement}'; infinity daemon start", DEBTOR)


def hosts_refuse_a_debtor(grid):
    """Only five hosts read the records themselves, so at least one of the six others asks the accountants."""
    creditor, *others = [host for host in grid.hosts if host not in (SUBMITTER, DEBTOR)][:7]
    edit_ledger(grid, "INSERT INTO transactions VALUES (999, zeroblob(16), 3, 1, 1, 1e13, zeroblob(32))")
    grid.type("infinity host set --price 1000000", creditor)
    grid.await_agreement()
    grid.type(f"infinity run --host {creditor} --slots all --max-price 1000000 --time-limit 1m sleep 1h", DEBTOR, status=125)
    poll(lambda: next(row for row in grid.query("credits audit") if row["name"] == DEBTOR)["paid"] > SPENDABLE_UCREDITS,
         lambda: grid.type("infinity credits audit"))
    for host in others:
        printed = grid.type(f"! infinity run --host {host} true 2>&1", DEBTOR)
        assert "the grid's records show a balance of -" in printed, printed
    edit_ledger(grid, "DELETE FROM transactions WHERE number = 999")


run_cases({"all": [newcomer_needs_few_links, peers_are_sorted, lost_replica_is_replaced, stall_repeats_nothing,
                   firewalled_host_runs_jobs, hosts_refuse_a_debtor]}, N_NODES)
