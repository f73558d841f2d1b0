#!/usr/bin/env python3
"""Demo: runs two MPI jobs on a grid of five virtual nodes and verifies the results.

The demo uses only ordinary commands. `infinity lab` creates the nodes, and `infinity` on each
node creates or joins the grid, runs the jobs and shows the credits. A program that shares no
code with the tasks then recomputes the sum and the product.

With --apps, it opens the two desktop apps on that grid instead, and the user runs the jobs."""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import time

HOSTS = 5
NODES = 4
INTEGERS = 1_000_000
SEEDS = {"add": 20, "mult": 21}
SUBMITTER = "oak"
SHOWN_HOST = "elm"
JOIN_TIMEOUT_S = 30
EXAMPLES = os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", "tasks", "examples")
# The client app's form for each example.
PROJECTS = {"sweep": {"command": "python3 julia.py {}", "run": "array", "array": "1-48"},
            "magnet": {"command": "python3 ising.py {}", "run": "array", "array": "600-1500:25"},
            "heat": {"command": "./heat 4000", "run": "mpi", "ranks": "4"},
            "slurm": {"command": "./job.sh"}}
APP_ENV = ("env", "GSETTINGS_BACKEND=keyfile")


class DemoError(Exception):
    """A fatal error, with a message for the user."""


class Lab:
    """Starts a lab and runs `infinity` commands on its hosts."""

    def __init__(self, infinity, name, *shared):
        self.infinity = infinity
        self.name = name
        # Each host has a private /tmp and /run, so paths there must be shared.
        sharing = [word for path in shared if path.startswith(("/tmp/", "/run/")) for word in ("--share", path)]
        # This process stops the lab when its input closes, so also if the demo is killed.
        self.stopper = subprocess.Popen(["sh", "-c", 'read -r _; exec "$0" lab stop --name "$1"', infinity, name],
                                        stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                                        text=True, start_new_session=True)
        self.call("start", "--hosts", str(HOSTS), *sharing)
        status = json.loads(self.call("status", "--json"))
        self.hosts = [host["name"] for host in (status["hosts"] if isinstance(status, dict) else status)]

    def call(self, verb, *args):
        return run([self.infinity, "lab", verb, "--name", self.name, *args])

    def program(self, host, *command):
        return [self.infinity, "lab", "exec", "--name", self.name, host, "--", *command]

    def command(self, host, *args):
        return self.program(host, self.infinity, *args)

    def on(self, host, *args):
        return run(self.command(host, *args))

    def json_on(self, host, *args):
        return json.loads(self.on(host, *args, "--json"))

    def stop(self):
        _, errors = self.stopper.communicate()
        if self.stopper.returncode != 0:
            raise DemoError(f"cannot stop lab '{self.name}': {errors.strip()}")


def run(command):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        raise DemoError(f"{' '.join(command)}: exit status {done.returncode}\n{done.stderr.strip()}")
    return done.stdout


def show(text):
    print(text, flush=True)


def alive(peers):
    return [peer["name"] for peer in peers if peer["state"] in ("self", "alive")]


def make_grid(lab):
    lab.on(SUBMITTER, "grid", "create", "Demo", "--node-name", SUBMITTER)
    lab.on(SUBMITTER, "host", "stop")
    for host in lab.hosts:
        if host != SUBMITTER:
            token = lab.on(SUBMITTER, "grid", "invite").strip().splitlines()[0]
            lab.on(host, "grid", "join", token, "--node-name", host)
    deadline = time.monotonic() + JOIN_TIMEOUT_S
    while True:
        peers = lab.json_on(SUBMITTER, "peers")
        hosting = [peer["name"] for peer in peers if peer["hosting"] and peer["state"] == "alive"]
        if len(alive(peers)) == len(lab.hosts) and len(hosting) >= NODES:
            return
        if time.monotonic() > deadline:
            raise DemoError(f"the grid is not ready after {JOIN_TIMEOUT_S} s: online {alive(peers)}, hosting {hosting}")
        time.sleep(0.05)


def credits_of(lab):
    return {host: lab.json_on(host, "credits") for host in lab.hosts}


def make_numbers(build, seed, numbers):
    """Writes random integers to the file `numbers`. taskadd also sums them; the sum is
    discarded."""
    unused = numbers + ".sum"
    run([os.path.join(build, "tasks", "taskadd"), "--generate", str(INTEGERS), "--seed", str(seed),
         "--write-input", numbers, "--output", unused])
    os.unlink(unused)


def run_job(lab, task, numbers, out):
    started = time.monotonic()
    job = json.loads(run(lab.command(SUBMITTER, "run", "--nodes", str(NODES), "--to", out, "--json",
                                     task, "--input", numbers)))
    return job, time.monotonic() - started


def check(build, kind, numbers, result):
    """Recomputes the result with the reference program and compares every byte."""
    expected = result + ".expected"
    run([os.path.join(build, "tests", "bench", "reference-sum-product"), kind, numbers, expected])
    with open(expected, "rb") as left, open(result, "rb") as right:
        same = left.read().strip() == right.read().strip()
    os.unlink(expected)
    if not same:
        raise DemoError(f"{result} differs from the reference result")


def demonstrate(lab, build, out):
    show(f"Started {len(lab.hosts)} virtual nodes: {', '.join(lab.hosts)}")
    make_grid(lab)
    show(f"Created grid 'Demo': {SUBMITTER} submits jobs, the other {len(lab.hosts) - 1} nodes run them")
    before = credits_of(lab)
    jobs = []
    for kind, task, result_name in (("add", "taskadd", "sum.txt"), ("mult", "taskmult", "product.txt")):
        numbers = os.path.join(out, f"numbers-{kind}.txt")
        result = os.path.join(out, result_name)
        make_numbers(build, SEEDS[kind], numbers)
        job, seconds = run_job(lab, task, numbers, out)
        check(build, "sum" if kind == "add" else "product", numbers, result)
        show(f"{task}: {INTEGERS:,} integers on {', '.join(job['hosts'])} in {seconds:.2f} s\n"
            f"  {job['summary']}\n  verified by an independent program")
        jobs.append({"task": task, "numbers": numbers, "result": result, "hosts": job["hosts"],
                     "seconds": round(seconds, 3), "spent_ucredits": job["spent"],
                     "summary": job["summary"], "steps": job["steps"], "checked": True})
    show(f"\nPeers of {SUBMITTER}:")
    print(lab.on(SUBMITTER, "peers", "--columns", "name,address,cores,memory,free,state,neighbors"), end="")
    return before, credits_of(lab), jobs


def report(out, lab, before, after, jobs, seconds):
    show("\nCredits:\nNODE        BEFORE         AFTER          CHANGE")
    for host in lab.hosts:
        was, now = before[host]["balance"], after[host]["balance"]
        show(f"{host:<10}  {was / 1e6:<13,.1f}  {now / 1e6:<13,.1f}  {(now - was) / 1e6:+,.1f}")
    paid = sum(job["spent_ucredits"] for job in jobs)
    earned = sum(after[host]["balance"] - before[host]["balance"] for host in lab.hosts if host != SUBMITTER)
    if paid != earned:
        raise DemoError(f"{SUBMITTER} paid {paid} microcredits, but the hosts earned {earned}")
    path = os.path.join(out, "report.json")
    with open(path, "w", encoding="utf-8") as file:
        json.dump({"hosts": lab.hosts, "submitter": SUBMITTER, "jobs": jobs, "seconds": round(seconds, 3),
                   "credits_before": before, "credits_after": after}, file, indent=2)
        file.write("\n")
    show(f"\n{SUBMITTER} paid {paid / 1e6:,.1f} credits, and the hosts earned the same amount")
    show(f"Results: {jobs[0]['result']}\n         {jobs[1]['result']}\n         {path}")
    show(f"Finished in {seconds:.1f} s")


def prepare_downloads(lab, out):
    """Makes `out` the Downloads folder of the apps, because a lab's home directories are deleted
    when it stops."""
    escaped = out.replace("\\", "\\\\").replace('"', '\\"')
    script = 'mkdir -p ~/.config && printf "%s\\n" "$1" >~/.config/user-dirs.dirs'
    for host in (SUBMITTER, SHOWN_HOST):
        run(lab.program(host, "sh", "-c", script, "sh", f'XDG_DOWNLOAD_DIR="{escaped}"'))


def prepare_projects(lab, out):
    """Makes copies of the examples the client app's recent projects. Edited copies are kept."""
    projects = [{"folder": os.path.join(out, "examples", name), **form} for name, form in PROJECTS.items()]
    for name, project in zip(PROJECTS, projects):
        if not os.path.exists(project["folder"]):
            shutil.copytree(os.path.join(EXAMPLES, name), project["folder"])
    heat = os.path.join(out, "examples", "heat", "heat")
    if not os.path.exists(heat):
        run(["mpicc", "-O2", "-o", heat, f"{heat}.c", "-lm"])
    script = 'mkdir -p ~/.config/glib-2.0/settings && printf "%s\\n" "$@" >~/.config/glib-2.0/settings/keyfile'
    run(lab.program(SUBMITTER, "sh", "-c", script, "sh", "[org/infinitygrid/Client]",
                    f"recent-projects={json.dumps(projects, ensure_ascii=False)}"))


def prepare_apps(lab, out):
    """Creates the grid and an example input, and returns the input's path."""
    make_grid(lab)
    # Jobs go to the cheapest hosts, so one on three nodes always includes the host app's node.
    lab.on(lab.hosts[-1], "host", "set", "--price", "2")
    prepare_downloads(lab, out)
    prepare_projects(lab, out)
    numbers = os.path.join(out, "numbers.txt")
    with open(numbers, "w", encoding="ascii") as file:
        file.writelines(f"{number}\n" for number in range(1, INTEGERS + 1))
    return numbers


def run_apps(lab, build, out):
    """Opens both apps and returns when both have exited."""
    numbers = prepare_apps(lab, out)
    show(f"Started a grid of {len(lab.hosts)} virtual nodes: {', '.join(lab.hosts)}\n"
         f"Infinity Client runs on {SUBMITTER}, and Infinity Host on {SHOWN_HOST}. Press Run in the client.\n"
         f"The numbers 1 to {INTEGERS:,} are in {numbers}\n"
         f"The recent projects are in {os.path.join(out, 'examples')}\n"
         f"For a shell on a node: ./dev run infinity lab exec --name {lab.name} ash -- bash\n"
         "Close both windows to stop the demo.")
    commands = [lab.program(SHOWN_HOST, os.path.join(build, "host-app", "infinity-host")),
                lab.program(SUBMITTER, *APP_ENV, os.path.join(build, "client-app", "infinity-client"))]
    apps = [subprocess.Popen(command, stdin=subprocess.DEVNULL, cwd=out) for command in commands]
    try:
        failed = [os.path.basename(app.args[-1]) for app in apps if app.wait() != 0]
    finally:
        for app in apps:
            app.terminate()
            app.wait()
    if failed:
        raise DemoError(f"{' and '.join(failed)} failed")


class Terminated(BaseException):
    """Like KeyboardInterrupt, for SIGTERM."""


def terminate(*_):
    raise Terminated


def die_of(number):
    """An exit status would not end a shell loop."""
    sys.stdout.flush()
    signal.signal(number, signal.SIG_DFL)
    signal.raise_signal(number)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build-dir", required=True)
    parser.add_argument("--out", required=True)
    parser.add_argument("--apps", action="store_true")
    args = parser.parse_args()
    build, out = os.path.realpath(args.build_dir), os.path.realpath(args.out)
    os.makedirs(out, exist_ok=True)
    signal.signal(signal.SIGTERM, terminate)
    started = time.monotonic()
    lab = Lab(os.path.join(build, "cli", "infinity"), f"demo-{os.getpid()}", out)
    try:
        if args.apps:
            run_apps(lab, build, out)
            return
        before, after, jobs = demonstrate(lab, build, out)
        report(out, lab, before, after, jobs, time.monotonic() - started)
    finally:
        lab.stop()


if __name__ == "__main__":
    try:
        main()
    except DemoError as error:
        sys.exit(f"demo: {error}")
    except KeyboardInterrupt:
        die_of(signal.SIGINT)
    except Terminated:
        die_of(signal.SIGTERM)
