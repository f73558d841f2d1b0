#!/usr/bin/env python3
"""Drives the client app through AT-SPI on a grid of five nodes.

Submits jobs with input files, saves their results, survives being killed, cancels a job, sees
one refused, and downloads a file from another node. The host app runs on the same node.

usage: test-client-work.py INFINITY-CLIENT INFINITY-HOST INFINITY TASKADD REFERENCE PAYLOAD"""

import hashlib
import json
import os
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "host-app"))
from desktop import App, KEY_RETURN, Steps, wait_for  # noqa: E402  (the path comes first)
from machines import Lab, Machines  # noqa: E402

PASSPHRASE = "correct horse battery"
HOSTS = ["oak", "elm", "ash", "fir", "yew"]
OTHERS = HOSTS[1:]
N_INTEGERS = 300000
N_CHANGES = 4
MOST_BEHIND_S = 1
ROUNDED = 0.05  # credits
ENGLISH = {"LC_ALL": "C.UTF-8"}


def balance(app):
    """Returns the balance shown in the header bar."""
    for text in app.texts():
        if text.startswith("Balance: "):
            return float(text.split()[1].replace(",", ""))
    return None


class Grid:
    """Controls and inspects the five nodes without the app."""

    def __init__(self, infinity, taskadd, reference):
        self.machines = Machines(infinity, "oak")
        self.taskadd = taskadd
        self.reference = reference

    def on_oak(self, *arguments):
        return self.machines.infinity_on("oak", *arguments)

    def jobs(self):
        return json.loads(self.on_oak("jobs", "--json"))

    def job(self, name):
        return json.loads(self.on_oak("job", "show", name, "--json"))

    def left(self):
        return json.loads(self.on_oak("credits", "--json"))["balance"] / 1e6

    def set_price(self, price):
        for host in OTHERS:
            self.machines.infinity_on(host, "host", "set", "--price", price)

    def add_others(self):
        for host in OTHERS:
            token = self.on_oak("grid", "invite").split()[0]
            self.machines.infinity_on(host, "grid", "join", token)
        self.on_oak("host", "stop")

    def make_integers(self, path, seed):
        self.machines.on("oak", self.taskadd, "--generate", str(N_INTEGERS), "--seed", str(seed),
                         "--write-input", path, "--output", path + ".unused")

    def is_right(self, kind, numbers, result):
        """Returns whether the result exists and matches the reference program's output."""
        if not os.path.exists(result):
            return False
        expected = result + ".expected"
        self.machines.on("oak", self.reference, kind, numbers, expected)
        with open(expected, encoding="ascii") as left, open(result, encoding="ascii") as right:
            return left.read().strip() == right.read().strip()


def choose_file(app, title, path):
    app.press(f"Select {title}")
    app.type_location(title, path)
    app.press("Select")
    app.wait_shows(os.path.basename(path))


def submit_task(app, task, numbers, name):
    """Fills in the form, waits for a plan with four nodes, and runs the job."""
    app.select("Pages", "Submit")
    app.choose("Task", task)
    choose_file(app, "Input File", numbers)
    app.set_number("Nodes", 4)
    app.type("Job Name", name)
    app.wait_shows("Runs on 4 nodes")
    app.press("Run")
    app.wait_shows("Steps")


def sign_in(app, grid, steps):
    with steps.step("signs in and creates a grid"):
        app.wait_shows("Welcome to Infinity")
        app.register(PASSPHRASE)
        app.create_grid()
        app.press("Share")
        app.wait_shows("Number of nodes to run the job on")
        # GTK 4.8 also exposes collapsed rows. Expand them now, because without a window manager the
        # window does not regain focus later.
        if not app.find("Job Name"):
            app.tab_to("Advanced")
            app.key(KEY_RETURN)
    with steps.step("shows four other nodes joining"):
        grid.add_others()
        app.select("Pages", "Grid")
        for host in OTHERS:
            app.wait_shows(host)


def run_tasks(app, grid, steps):
    with steps.step("adds the integers of a file on four nodes"):
        submit_task(app, "Add Integers", "/tmp/add.txt", "sum")
        app.wait_shows(f"added {N_INTEGERS} integers on 4 ranks")
        app.wait_shows("Show Results")
        for host in OTHERS:
            assert app.shows(host), host
        assert app.shows("Collect Results, done")
    with steps.step("saves the correct sum"):
        app.press("Show Results")
        save_all(app, "/tmp/saved-sum")
        wait_for("the right sum", lambda: grid.is_right("sum", "/tmp/add.txt", "/tmp/saved-sum/sum-1/sum.txt"))
    with steps.step("multiplies the integers of a file on four nodes"):
        submit_task(app, "Multiply Integers", "/tmp/mult.txt", "product")
        app.wait_shows("Show Results")
        app.press("Show Results")
        save_all(app, "/tmp/saved-product")
        wait_for("the right product",
                 lambda: grid.is_right("product", "/tmp/mult.txt", "/tmp/saved-product/product-1/product.txt"))


def save_all(app, directory):
    os.mkdir(directory)
    app.wait_shows("Verified")
    app.press("Save All…")
    app.type_location("Select Destination Folder", directory)
    app.press("Save")


def submit_custom_program(app, program, name):
    """Submits a custom program that runs until it is stopped."""
    app.select("Pages", "Submit")
    app.choose("Task", "Custom Program")
    choose_file(app, "Program", program)
    app.type("Arguments", "wait")
    app.set_number("Nodes", 4)
    app.set_number("Time Limit in Minutes", 10)
    app.type("Job Name", name)
    app.wait_shows("Runs on 4 nodes")
    app.press("Run")
    app.wait_shows("Steps")


def check_ledger_updates(app, grid):
    """Returns the worst observed lag of the displayed balance behind the ledger, in seconds."""
    ledger, behind_s = [], 0.0

    def has_changed_enough():
        nonlocal behind_s
        left = grid.left()
        ledger.append((time.monotonic(), left))
        before = time.monotonic()
        shown = balance(app)
        if shown is not None:
            since = next((when for when, left in ledger if left < shown - ROUNDED), before)
            behind_s = max(behind_s, before - since)
        return len({left for _, left in ledger}) > N_CHANGES

    app.wait("changes of the ledger", has_changed_enough)
    return behind_s


def outlive_the_app(app, client, grid, steps, payload):
    """Kills the app while a job runs and continues with a new instance."""
    with steps.step("counts down while a job runs"):
        submit_custom_program(app, payload, "waiter")
        app.wait_shows("of 2 cores busy")
        app.select("Pages", "Credits")
        before = app.wait("a balance", lambda: balance(app))
        app.wait("less than before", lambda: balance(app) < before)
        behind_s = check_ledger_updates(app, grid)
        print(f"# the balance is {behind_s:.2f} s behind the ledger", flush=True)
        assert behind_s <= MOST_BEHIND_S
    with steps.step("is killed, and finds its jobs again"):
        app.process.kill()
        app.process.wait()
    with App([client], ENGLISH) as again:
        with steps.step("shows all jobs when it is started again"):
            again.select("Pages", "Jobs")
            for name in ("sum", "product", "waiter"):
                again.wait_shows(name)
            assert [job["state"] for job in grid.jobs()].count("running") == 1
        finish(again, grid, steps)


def finish(app, grid, steps):
    with steps.step("cancels a job"):
        app.go_to("waiter-1")
        app.key(KEY_RETURN)
        app.press("Cancel…")
        app.press("Cancel Job")
        wait_for("an end", lambda: grid.job("waiter-1")["state"] == "cancelled")
        app.wait_shows("Run Again")
    with steps.step("cannot submit a job that costs more than the balance"):
        grid.set_price("50000")
        app.select("Pages", "Submit")
        app.wait_shows("credits")
        app.set_number("Nodes", 4)
        app.wait_shows("The job cannot run now")
        app.wait_shows("credits available")
    with steps.step("downloads a file from another node"):
        content = b"a file of elm's\n"
        grid.machines.on("elm", "sh", "-c", "printf 'a file of elm\\047s\\n' > /tmp/note.txt")
        grid.machines.infinity_on("elm", "files", "add", "/tmp/note.txt")
        app.select("Pages", "Files")
        app.press("Download…")
        app.type("SHA-256", hashlib.sha256(content).hexdigest())
        app.press("Download")
        app.wait_shows(f"Downloaded {len(content)} bytes from elm")
        grid.on_oak("files", "save", "note.txt", "/tmp/note.txt")
        with open("/tmp/note.txt", "rb") as file:
            assert file.read() == content


def drive(client, host, infinity, taskadd, reference, payload):
    """Runs the test on oak."""
    steps = Steps()
    grid = Grid(infinity, taskadd, reference)
    grid.make_integers("/tmp/add.txt", 20)
    grid.make_integers("/tmp/mult.txt", 21)
    with App([client], ENGLISH) as app:
        sign_in(app, grid, steps)
        with steps.step("signs in to the host app, too"), App([host], ENGLISH) as other:
            other.wait_shows("Sharing Is Off")
        run_tasks(app, grid, steps)
        outlive_the_app(app, client, grid, steps, payload)
    print(f"1..{steps.number}", flush=True)
    return 0


def main():
    if sys.argv[1] == "--inside":
        return drive(*sys.argv[2:])
    programs = [os.path.abspath(program) for program in sys.argv[1:]]
    return Lab(programs[2], "client-work", HOSTS).drive(__file__, programs)

if __name__ == "__main__":
    sys.exit(main())
