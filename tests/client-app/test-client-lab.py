#!/usr/bin/env python3
"""Drives the client app through AT-SPI on a grid of four nodes.

Registers and runs a job alone. Then invites a node, whose host app joins with nothing but the code.
Runs a job file on the other three nodes, checks the notification and the result, approves a
script's repository, and checks that the jobs are still listed after the app is killed.

usage: test-client-lab.py INFINITY-CLIENT INFINITY INFINITY-HOST"""

import json
import os
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "host-app"))
from desktop import App, Steps, wait_for  # noqa: E402  (the path comes first)
from machines import SESSION, Lab, Machines  # noqa: E402
from notifications import Notifications  # noqa: E402

PASSPHRASE = "correct horse battery"
HOSTS = ["oak", "elm", "ash", "fir"]
NUMBERS = [7919 * n - 10**20 for n in range(20000)]


def write_job(folder):
    """Writes a job file and its input, and returns the job file's path."""
    with open(os.path.join(folder, "numbers.txt"), "w", encoding="utf-8") as file:
        file.write("\n".join(str(number) for number in NUMBERS) + "\n")
    path = os.path.join(folder, "sum.infinity-job")
    with open(path, "w", encoding="utf-8") as file:
        file.write("[Infinity Job]\nVersion=1\nProgram=taskadd\nArguments=--input;numbers.txt;\nName=my-sum\n"
                   "Nodes=3\n[Input 1]\nPath=numbers.txt\n")
    return path


def read_sum(lab, name):
    """Reads the sum from the job's result folder."""
    results = json.loads(lab.infinity_on("oak", "results", "--json"))
    results = results if isinstance(results, list) else results["results"]
    mine = next(result for result in results if result["name"].startswith(name))
    with open(os.path.join(mine["directory"], "sum.txt"), encoding="utf-8") as file:
        return int(file.read())


def join(infinity_host, code):
    """Runs on elm."""
    with App([infinity_host], {"LC_ALL": "C.UTF-8"}) as app:
        app.press("Register")
        app.wait_shows("solo · 1 node")
        app.press("Main Menu")
        app.press("Join a Grid…")
        app.type("Invite Code", code.upper())
        app.press("Join")
        app.wait_shows("Join “my-grid”, Invited by oak?")
        app.press("Join and Share")
        app.wait_shows("my-grid · 2 nodes")
    return 0


def form_grid(app, lab, infinity_host):
    wait_for("the end of the lease", lambda: not json.loads(lab.infinity_on("oak", "host", "leases", "--json")))
    code = app.create_grid(is_shared=False)
    assert not json.loads(lab.infinity_on("oak", "status", "--json"))["hosting"]
    lab.on("elm", *SESSION, sys.executable, os.path.abspath(__file__), "--join", infinity_host, code)
    app.wait_shows("elm has joined")
    app.close_invite()
    app.select("Pages", "New Job")
    app.wait("a plan without oak", lambda: app.find("Runs on elm"))


def add_a_million(app, folder):
    path = os.path.join(folder, "million.txt")
    with open(path, "w", encoding="utf-8-sig") as file:
        file.writelines(f"{number}\n" for number in range(1, 1000001))
    app.press("Choose File…")
    app.type_location("Input File", path)
    app.press("Select")
    app.wait_shows("million.txt")
    app.wait_shows(" lines · 6.6")
    app.wait("a plan without oak", lambda: app.find("Runs on elm"))
    app.press("Run")


def run_in_repository(app, infinity_client, folder):
    """Runs a job file whose script reads a file of the repository above it."""
    run = pathlib.Path(folder, "thesis", "run")
    run.mkdir(parents=True)
    (run.parent / ".git").mkdir()
    (run.parent / "data.txt").write_text("42\n")
    (run / "copy.sh").write_text("#!/bin/sh\n#SBATCH -t 1\nread x <../data.txt\necho $x >copy.txt\n")
    (run / "copy.sh").chmod(0o755)
    (run / "copy.infinity-job").write_text("[Infinity Job]\nVersion=1\nProgram=./copy.sh\nArguments=../../numbers.txt;\n")
    subprocess.run([infinity_client, run / "copy.infinity-job"], check=True, timeout=30)
    app.wait_shows("Sends 1 file, ")
    app.press("Run")
    app.wait_shows("later jobs of this job file")
    # The user has not typed a job file's arguments.
    app.wait_shows("Named in the command")
    app.press("Send")
    copy = run / "copy.txt"
    wait_for("the script's output", lambda: copy.exists() and copy.read_text() == "42\n")


def drive(infinity_client, infinity, infinity_host):
    """Runs the test on oak."""
    steps = Steps()
    lab = Machines(infinity, "oak")
    with Notifications() as notices, tempfile.TemporaryDirectory() as folder:
        with App([infinity_client], {"LC_ALL": "C.UTF-8"}) as app:
            with steps.step("runs a job right after registering"):
                app.wait_shows("Welcome to Infinity")
                app.register(PASSPHRASE)
                app.wait_shows("Runs on oak")
                app.press("Run")
                wait_for("a notification", lambda: notices.find("taskadd-1 finished"))
            with steps.step("forms a grid with the host app, by a code"):
                form_grid(app, lab, infinity_host)
            with steps.step("adds the integers of a chosen file"):
                add_a_million(app, folder)
                wait_for("a notification", lambda: notices.find("taskadd-2"))
                assert read_sum(lab, "taskadd-2") == 500000500000
            with steps.step("opens a job file and plans it"):
                for host in HOSTS[2:]:
                    lab.infinity_on(host, "grid", "join", lab.infinity_on("oak", "grid", "invite").split()[0])
                # The second instance passes the file to the first and exits.
                subprocess.run([infinity_client, write_job(folder)], check=True, timeout=30)
                # The toast can expire while a busy machine reads the window. The job's name stays.
                app.wait_shows("1 other setting")
                app.wait_shows("· 3 cores")
            with steps.step("runs the job and notifies when it is done"):
                app.press("Run")
                wait_for("a notification", lambda: notices.find("my-sum"))
                assert "finished" in notices.shown[notices.find("my-sum")].summary
            with steps.step("has the right sum"):
                assert read_sum(lab, "my-sum") == sum(NUMBERS)
            with steps.step("shows the result"):
                app.select("Pages", "My Jobs")
                app.wait_shows("my-sum")
            with steps.step("asks about the files outside a job file's folder"):
                run_in_repository(app, infinity_client, folder)
            with steps.step("is killed"):
                app.process.kill()
                app.process.wait()
        with steps.step("finds its jobs again"), App([infinity_client], {"LC_ALL": "C.UTF-8"}) as app:
            app.select("Pages", "My Jobs")
            app.wait_shows("my-sum")
    print(f"1..{steps.number}", flush=True)
    return 0


def main():
    if sys.argv[1] == "--join":
        return join(*sys.argv[2:])
    if sys.argv[1] == "--inside":
        return drive(*sys.argv[2:])
    return Lab(sys.argv[2], "client-app", HOSTS).drive(__file__, sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
