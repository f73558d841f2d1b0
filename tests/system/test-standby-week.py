#!/usr/bin/env python3
"""Plays seven nights of random faults in which oak, the submitter, relies on its standby.

Each evening, oak submits jobs that append a row to one file, and then leaves. Meanwhile, hosts and
the standby are killed, cut off and paused. Each morning, the faults end and the results are checked.

The seed fixes the jobs and the plan of each night. The timing of the faults relative to the jobs
differs between runs. Set SEED to try another week, and NIGHTS to play only some nights, as in "2 5".

usage: test-standby-week.py BUILD-DIR"""

import collections
import os
import random
import sys
import time

sys.dont_write_bytecode = True
from array_grid import await_value, expect, numbers
from dht_grid import STATE_DIR, poll
from lab_grid import SUBMITTER
from standby_grid import HOSTS, STANDBY, await_peers, check_rows, describe, end_night, run, set_paused

SEED = int(os.environ.get("SEED", "7848"))
NIGHTS = list(map(int, os.environ.get("NIGHTS", "").split())) or numbers(1, 7)
NIGHT_S = 20
# Both are scaled by INFINITY_TIMEOUT_SCALE.
TAKEOVER_S = 9
STANDBY_WAIT_S = 6
# A job that starts at once is copied after ten seconds, so some must outlast that.
DURATIONS_S = (0, 0, 1, 2, 4, 12)
LIMITS = "--retries 10 --time-limit 2m"

# Stands for the node that oak has last named as its standby.
CURRENT_STANDBY = "standby"

Event = collections.namedtuple("Event", "time_s action node")


class Jobs:
    """The jobs of one evening. Each saves the rows that it has seen, and appends its own."""

    def __init__(self, grid, rng):
        self.grid = grid
        self.rng = rng
        self.rows = {}  # by job name
        self.ancestors = {}
        self.max_costs = {}

    def submit(self, kind, options, arguments, rows, parents=()):
        name = f"{kind}-1"
        after = "".join(f" --after {parent}" for parent in parents)
        print(f"# submit {name} {options}{after}: {arguments}", flush=True)
        self.grid.type(f"infinity submit --name {kind} {LIMITS} {options}{after} ./append {arguments}")
        self.rows[name] = rows
        self.ancestors[name] = set(parents).union(*(self.ancestors[parent] for parent in parents))
        self.max_costs[name] = self.grid.query(f"job show {name}")["worst-case"]

    def submit_mix(self, prefix):
        self.grid.script("append", "sleep $2\nmkdir -p seen\ncp rows seen/$1\necho $1 >>rows")
        self.grid.write("rows", "")
        kinds = ["plain"] * self.rng.randint(2, 7) + ["array"] * self.rng.randint(0, 1)
        kinds += ["after"] * self.rng.randint(1, 4)
        self.rng.shuffle(kinds)
        for number, kind in enumerate(["plain", *kinds]):
            label = f"{prefix}{kind}{number}"
            if kind == "array":
                size = self.rng.randint(4, 12)
                self.submit(label, f"--array 1-{size}", f"{label}.{{}} {self.rng.randint(0, 2)}",
                            [f"{label}.{index}" for index in numbers(1, size)])
            elif kind == "after":
                self.submit(label, "", f"{label} {self.rng.randint(0, 2)}", [label], self.draw_parents())
            else:
                self.submit(label, "", f"{label} {self.rng.choice(DURATIONS_S)}", [label])

    def draw_parents(self):
        """Returns the last job, which makes chains likely, or any of the jobs."""
        names = list(self.rows)
        return self.rng.choice([names[-1:], self.rng.sample(names, self.rng.randint(1, len(names)))])

    def list_views(self):
        return [view for view in self.grid.query("jobs --all") if view["name"] in self.rows]

    def await_done(self):
        def list_unfinished():
            views = [(view["state"], view["name"], view["reason"]) for view in self.list_views()]
            assert not any(state == "failed" for state, *_ in views), views
            return [view for view in views if view[0] != "done"]

        poll(lambda: not list_unfinished(), lambda: (list_unfinished(), describe(self.grid)))

    def check_outputs(self):
        all_rows = [row for rows in self.rows.values() for row in rows]
        check_rows(self.grid, all_rows)
        expect(sorted(self.grid.read_all("seen/*")), sorted(f"seen/{row}" for row in all_rows))
        for name, rows in self.rows.items():
            needed = {row for ancestor in self.ancestors[name] for row in self.rows[ancestor]}
            for row in rows:
                seen = self.grid.read(f"seen/{row}").split()
                assert needed <= set(seen), f"{name} has not seen {needed - set(seen)}"
                assert len(seen) == len(set(seen)) and row not in seen, f"{name} has seen {seen}"

    def check_costs(self):
        for view in self.list_views():
            assert view["spent"] <= self.max_costs[view["name"]], view


def plan_absences(rng):
    """oak leaves, and may return briefly. A second departure may be of another kind."""
    events = []
    time_s = rng.uniform(0, 3)
    while time_s < NIGHT_S:
        leave, come_back = rng.choice([("kill", "boot"), ("shut_down", "boot"), ("cut", "heal")])
        if rng.random() < (0.3 if events else 0.7):
            events.append(Event(time_s, "await_ready", SUBMITTER))
        events.append(Event(time_s, leave, SUBMITTER))
        time_s += rng.choice([rng.uniform(1, TAKEOVER_S), rng.uniform(TAKEOVER_S, NIGHT_S), NIGHT_S])
        events.append(Event(time_s, come_back, SUBMITTER))
        time_s += rng.uniform(0, 3)
    return events


def plan_fault(rng):
    host = rng.choice(HOSTS)
    begin, end, node, duration_s = rng.choice([
        ("kill", "boot", host, rng.uniform(0, 8)),
        ("pause", "resume", host, rng.uniform(1, 8)),
        ("kill", "boot", CURRENT_STANDBY, rng.uniform(0, 8)),
        ("cut", "heal", CURRENT_STANDBY, STANDBY_WAIT_S + rng.uniform(2, 8))])
    time_s = rng.uniform(0, NIGHT_S)
    return [Event(time_s, begin, node), Event(time_s + duration_s, end, node)]


def plan_night(rng, paused):
    events = plan_absences(rng) + [Event(rng.uniform(0, 6), "resume", host) for host in paused]
    for _ in range(rng.randint(1, 4)):
        events += plan_fault(rng)
    return sorted((event for event in events if event.time_s < NIGHT_S), key=lambda event: event.time_s)


class Faults:
    """Each public method is the action of an event. Faults may overlap, also on one node."""

    def __init__(self, grid):
        self.grid = grid
        self.standby = STANDBY
        self.off = set()
        self.cut_off = set()
        self.has_failed = False

    def play(self, events):
        began = time.monotonic()
        last_s = 0
        for event in events:
            # These sleeps are the durations of the faults, not waits for a condition.
            time.sleep(event.time_s - last_s)
            last_s = event.time_s
            state = self._poll_standby()
            node = self.standby if event.node == CURRENT_STANDBY else event.node
            print(f"# {time.monotonic() - began:4.1f} s: {event.action} {node} ({state}, {self.standby})", flush=True)
            getattr(self, event.action)(node)
        time.sleep(NIGHT_S - last_s)

    def end(self, rng):
        for node in rng.sample(self.grid.hosts, len(self.grid.hosts)):
            self.heal(node)
            self.boot(node)
        set_paused(self.grid, False)

    def _poll_standby(self):
        if SUBMITTER in self.off:
            return "off"
        view = describe(self.grid)
        # The end of a fault must reach the same node as its beginning.
        if self.standby not in self.off | self.cut_off:
            self.standby = view["name"] or self.standby
        return view["state"]

    def await_ready(self, _):
        """After a fault, there may be no standby to wait for, so the user gives up."""
        deadline = time.monotonic() + TAKEOVER_S
        poll(lambda: self._poll_standby() in ("ready", "idle") or (self.has_failed and time.monotonic() > deadline),
             lambda: describe(self.grid))

    def kill(self, node):
        if node not in self.off:
            check_log(self.grid, node)
            self.grid.control("kill", node)
            self.off.add(node)
            self.has_failed = True

    def shut_down(self, node):
        self.grid.type("infinity daemon stop", node)
        self.kill(node)

    def boot(self, node):
        if node in self.off:
            self.grid.control("boot", node)
            self.off.remove(node)
            # A cut may have begun or ended while the node was off.
            self.grid.control("cut" if node in self.cut_off else "heal", node)
            self.grid.type("infinity daemon start", node)

    def cut(self, node):
        self.cut_off.add(node)
        self.has_failed = True
        if node not in self.off:
            self.grid.control("cut", node)

    def heal(self, node):
        if node in self.cut_off - self.off:
            self.grid.control("heal", node)
        self.cut_off.discard(node)

    def pause(self, node):
        if node not in self.off:
            set_paused(self.grid, True, [node])

    def resume(self, node):
        if node not in self.off:
            set_paused(self.grid, False, [node])


def check_log(grid, node):
    expect(grid.type(f"grep -a CRITICAL {STATE_DIR}/daemon.log || true", node), "")


def check_credits(grid):
    """The ledgers must agree with the published accounts."""
    def list_mismatches():
        audit = {account["name"]: account["balance"] for account in grid.query("credits audit")}
        figures = {node: (grid.query("credits", node)["balance"], audit[node]) for node in grid.hosts}
        return {node: pair for node, pair in figures.items() if pair[0] != pair[1]}

    await_value(list_mismatches, {})
    # The jobs may show less, because a run that is dropped before its end has no bill yet.
    paid, shown = grid.query("credits")["paid"], sum(view["spent"] for view in grid.query("jobs --all"))
    print(f"# oak has paid {paid} microcredits, of which its jobs show {shown}")
    assert shown <= paid


def play_night(grid, number):
    rng = random.Random(f"{SEED} {number}")
    setting = rng.choice(["auto", STANDBY])
    paused = rng.sample(HOSTS, rng.randint(1, len(HOSTS)))
    print(f"# seed {SEED}, night {number}: standby {setting}; paused: {' '.join(paused)}", flush=True)
    grid.type(f"infinity host set --standby {setting}")
    set_paused(grid, True, paused)
    await_peers(grid, set(HOSTS) - set(paused))
    jobs = Jobs(grid, rng)
    jobs.submit_mix(f"n{number}")

    faults = Faults(grid)
    try:
        faults.play(plan_night(rng, paused))
    finally:
        faults.end(rng)

    jobs.await_done()
    end_night(grid)
    jobs.check_outputs()
    await_value(lambda: [lease for host in HOSTS for lease in grid.query("host leases", host)], [])
    check_credits(grid)
    jobs.check_costs()
    for node in grid.hosts:
        check_log(grid, node)
    view = describe(grid)
    print(f"# {view['away-done']} of {len(jobs.rows)} jobs were reported as finished while oak was away")


def make_case(number):
    def case(grid):
        play_night(grid, number)

    case.__name__ = f"night_{number}"
    return case


if __name__ == "__main__":
    run({"week": [make_case(number) for number in NIGHTS]})
