#!/usr/bin/env python3
"""Plays a week in a lab whose owners take their machines back every morning. On every other day,
they only pause them, so that the jobs are suspended until the evening.

oak, elm and ash submit jobs. oak upgrades a package on Wednesday, and ash is away for nine days.
One of the three hosts is unplugged on Tuesday night, and never returns.

The daemons' clocks skip six hours at a time. The jobs sleep for six hours in each step, and the
test ends those sleeps early. A skip also breaks the links, like a network outage.

usage: test-week.py BUILD-DIR"""

import collections
import contextlib
import hashlib
import json
import pathlib
import struct
import sys

sys.dont_write_bytecode = True
import lab_packages
from dht_grid import STATE_DIR, Lab, at_once, poll, preload, run

SUBMITTERS = ("oak", "elm", "ash")
STEP_H = 6
SLOTS = 4
CREDIT = 1_000_000
GRANT = 200_000  # less than the longest time limit costs, so that job is topped up
LAST_DAY = 20

SIMULATE = """
step=0 value=$SLURM_JOB_NAME
[ ! -e state ] || read step value <state
save () { echo $step $value >state.new; mv state.new state; }
trap 'save; exit 1' TERM
while [ $step -lt $steps ]; do
  sleep 6h &
  wait $! || [ $(kill -l $?) = ALRM ] || exit 1
  value=$(echo $value | sha256sum | cut -c-64) step=$((step + 1))
  save
  echo @infinity checkpoint
done
echo $value >answer
"""
LIST_SLEEPS = r"""for pid in $(pgrep -fx 'sleep 6h'); do
  tr '\0' '\n' </proc/$pid/environ | sed -n "s/^SLURM_JOB_NAME=/$pid /p"
done"""
CHECKPOINTED = "#INFINITY --checkpoint-files state"

Job = collections.namedtuple("Job", "submitter id steps max_cost")


class Week(Lab):
    def __init__(self):
        super().__init__(sys.argv[1], n_hosts=6)
        self.hours = 0  # since Monday evening
        self.jobs = {}
        self.steps_done = collections.Counter()
        self.off = set()

    def _prepare(self):
        self.clock = pathlib.Path(self.directory, "clock")
        self.clock.write_bytes(struct.pack("3q", 0, 0, 0))
        at_once(self.start_node, self.hosts)
        self.type("oak", f"infinity grid create lab --node-name oak --grant {GRANT}")
        for node in self.hosts:
            self.type(node, "infinity host stop" if node in SUBMITTERS else f"infinity host set --slots {SLOTS}")
            if node != "oak":
                token = self.type("oak", "infinity grid invite").split()[0]
                self.type(node, f"infinity grid join {token} --node-name {node}")
        self.await_peers()

    def __exit__(self, kind=None, *rest):
        for node in self.online(getattr(self, "hosts", ())) if kind else ():
            with contextlib.suppress(SystemExit):
                print(f"--- {node}\n" + self.type(node, f"tail -30 {STATE_DIR}/daemon.log; infinity jobs --all; "
                                                        "infinity host leases; infinity credits"), file=sys.stderr)
        super().__exit__()

    def type(self, node, line):
        return self.on(node, "sh", "-ec", f'PATH=${{0%/*}}:$PATH; cd; {line}', self.infinity)

    def query(self, node, command):
        return json.loads(self.on(node, self.infinity, *command.split(), "--json"))

    def online(self, nodes):
        return [node for node in nodes if node not in self.off]

    def sharing(self):
        return self.online(self.hosts[len(SUBMITTERS):])

    def start_node(self, node):
        module = pathlib.Path(self.infinity).parents[1] / "tests/system/grid-clock.so"
        self.on(node, "env", "ASAN_OPTIONS=verify_asan_link_order=0", *preload(module),
                f"GRID_CLOCK_FILE={self.clock}", self.infinity, "daemon", "start")
        self.off.discard(node)

    def unplug(self, node):
        run([self.infinity, "lab", "kill", "--name", self.name, node])
        self.off.add(node)

    def await_peers(self):
        self.await_agreement(self.online(self.hosts))

    def skip(self, hours):
        self.hours += hours
        with self.clock.open("r+b") as file:
            file.write(struct.pack("3q", *[self.hours * 3600] * 3))
        self.await_peers()

    def submit(self, node, name, hours, limit_h, lines=""):
        steps = hours // STEP_H
        script = f"#!/bin/sh\n#SBATCH -J {name} --time={limit_h}:00:00\n{lines}\nsteps={steps}{SIMULATE}"
        self.type(node, f"mkdir {name}; cd {name}; cat >job.sh <<'END'\n{script}END\ninfinity submit job.sh")
        view = self.query(node, f"job show {name}-1")
        self.jobs[name] = Job(node, view["id"], steps, view["worst-case"])

    def views(self):
        """Returns the jobs of the submitters that are online. None may have failed or cost too much."""
        listed = {view["id"]: view for node in self.online(SUBMITTERS) for view in self.query(node, "jobs --all")}
        views = {name: listed[job.id] for name, job in self.jobs.items() if job.submitter not in self.off}
        for name, view in views.items():
            assert view["state"] != "failed", f"{name}, attempt {view['attempt']}: {view['reason']}"
            assert view["spent"] <= self.jobs[name].max_cost, view
        return views

    def sleeps(self):
        """Maps each job that is in a step to its host and the process of that step."""
        return {name: (host, pid) for host in self.sharing()
                for pid, name in map(str.split, self.on(host, "sh", "-c", LIST_SLEEPS).splitlines())}

    def await_steady(self, is_night):
        """Waits until nothing more can happen unless time passes."""
        def is_steady(name, view, is_in_step):
            code = view["cause"].get("code")
            if view["state"] == "queued":
                return not is_night or code == "too-few-credits"
            if code == "suspended":
                return not is_night
            if code == "host-silent":
                # A submitter that was online gives up a dead host within seconds.
                return view["cause"]["host"] in self.off and self.jobs[name].submitter == "ash"
            return view["state"] == "done" or (view["state"] == "running" and is_night and is_in_step)

        def list_unsteady():
            views, sleeps = self.views(), self.sleeps()
            return {name: (view["state"], view["reason"], view["progress-text"])
                    for name, view in views.items() if not is_steady(name, view, name in sleeps)}
        await_none(list_unsteady)

    def work(self):
        self.await_steady(is_night=True)
        started = self.sleeps()
        self.skip(STEP_H)
        self.await_steady(is_night=True)
        for name, (host, pid) in self.sleeps().items():
            if name in started:
                self.on(host, "sh", "-c", f"kill -ALRM {pid}; tail --pid={pid} -s 0.05 -f /dev/null")
                self.steps_done[name] += 1
        self.await_steady(is_night=True)

    def morning(self):
        if self.hours // 24 % 2 == 0:
            at_once(lambda host: self.type(host, "infinity host pause"), self.sharing())
        else:
            at_once(lambda host: self.type(host, "infinity host pause --stop"), self.sharing())
            await_none(self.sleeps)
        self.await_steady(is_night=False)
        active = [f"{name} (attempt {view['attempt']}, {self.steps_done[name]} steps)"
                  for name, view in self.views().items() if view["state"] != "done"]
        print(f"# day {self.hours // 24 + 1}: {', '.join(active) or 'no jobs'}", flush=True)

    def evening(self):
        self.skip(24 - self.hours % 24)
        at_once(lambda host: self.type(host, "infinity host resume"), self.sharing())

    def is_busy(self):
        return any(view["state"] != "done" for view in self.views().values())


def await_none(list_problems):
    poll(lambda: not list_problems(), list_problems)


def every_job_finishes(week):
    lab_packages.make_private(week, "oak")
    lab_packages.install(week, "oak", 1)
    week.submit("oak", "long", 66, 240, CHECKPOINTED + "\nlabtool || exit")
    week.submit("elm", "requeued", 30, 40, "#SBATCH --requeue")
    week.submit("elm", "parallel", 24, 30, f"#SBATCH -N 2\n{CHECKPOINTED}\nsrun hostname || exit")
    week.submit("ash", "finished", 6, 8)
    week.submit("ash", "stopped", 18, 24, CHECKPOINTED)
    week.await_steady(is_night=True)
    keeper = week.sleeps()["finished"][0]
    week.type("ash", "infinity daemon stop")
    week.off.add("ash")

    for day in range(LAST_DAY):
        if day == 9:
            week.start_node("ash")
        if week.is_busy():
            week.work()
            if day == 1:
                busy = [host for view in week.views().values() if view["state"] == "running" for host in view["hosts"]]
                week.unplug(next(host for host in busy if host != keeper))
            if day == 3:
                week.submit("elm", "late", 12, 13)
            week.work()
        elif day > 9:
            return
        week.morning()
        if day == 1:
            # No host has seen this version, so the queued job cannot get it after the upgrade.
            lab_packages.install(week, "oak", 2)
            week.submit("oak", "upgraded", 6, 8, "labtool >version")
            lab_packages.install(week, "oak", 3)
        elif day < 5:
            week.submit(SUBMITTERS[day % 2], f"plain{day}", 6, 8)
        week.evening()
    sys.exit("some jobs have not finished")


def results_are_right(week):
    for name, job in week.jobs.items():
        value = name
        for _ in range(job.steps):
            value = hashlib.sha256(f"{value}\n".encode()).hexdigest()
        assert week.type(job.submitter, f"cat {name}/answer") == f"{value}\n", name
        week.type(job.submitter, f"infinity results --verify {job.id}")
    assert week.type("oak", "cat upgraded/version") == "tool 3 library 3 data 3\n"
    attempts = {name: view["attempt"] for name, view in week.views().items()}
    assert attempts["finished"] == 1 and attempts["long"] > 2 and attempts["late"] > 1, attempts


def credits_add_up(week):
    def list_mismatches():
        nodes = week.online(week.hosts)
        ledgers = {node: week.query(node, "credits") for node in nodes}
        views = week.views()
        figures = {}
        for node, ledger in ledgers.items():
            spent = sum(views[name]["spent"] for name, job in week.jobs.items() if job.submitter == node)
            figures[node, "reserved"] = ledger["escrowed"], 0
            figures[node, "cost of jobs"] = ledger["paid"], spent
            figures[node, "balance"] = ledger["balance"], granted + ledger["earned"] - spent
            audit = {account["name"]: account for account in week.query(node, "credits audit")}
            figures[node, "total"] = sum(each["balance"] for each in audit.values()), granted * len(week.hosts)
            for other in nodes:
                figures[node, "audit", other] = audit[other]["balance"], ledgers[other]["balance"]
        return {key: pair for key, pair in figures.items() if pair[0] != pair[1]}

    # The lost host's reservations end a week after its leases.
    week.skip(LAST_DAY * 24 + STEP_H - week.hours)
    granted = GRANT * CREDIT * (1 + LAST_DAY)
    await_none(list_mismatches)
    for name, view in week.views().items():
        # The lost host had not published all of the time that it served.
        if all(each["host"] not in week.off for each in view["host-spent"]):
            assert view["spent"] >= week.jobs[name].steps * STEP_H * 3600 * CREDIT // SLOTS, view
    await_none(lambda: [lease for host in week.sharing() for lease in week.query(host, "host leases")])


def main():
    cases = [every_job_finishes, results_are_right, credits_add_up]
    print(f"1..{len(cases)}")
    with Week() as week:
        for number, case in enumerate(cases, 1):
            case(week)
            print(f"ok {number} {case.__name__}", flush=True)


if __name__ == "__main__":
    main()
