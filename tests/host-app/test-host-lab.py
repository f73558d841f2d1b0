#!/usr/bin/env python3
"""Drives the host app through AT-SPI on a real node.

Registers, creates a grid, accepts, hosts and stops a job, disconnects, and survives a daemon
crash.

usage: test-host-lab.py INFINITY-HOST INFINITY PAYLOAD"""

import os
import subprocess
import sys

from desktop import App, KEY_ESCAPE, Steps
from machines import Lab, Machines
from notifications import Notifications

PASSPHRASE = "correct horse battery"


def earned(app):
    """Returns the amount shown for “Earned Today”."""
    for text in app.texts():
        if text.endswith(" credits") and text.split()[0].replace(".", "").isdigit():
            return float(text.split()[0])
    return 0.0


def submit(lab, payload, name):
    lab.infinity_on("elm", "submit", "--name", name, "--nodes", "1", payload, "wait")


def await_request(app, notices):
    """Waits for a job request and returns the ID of its notification."""
    number = app.wait("a notification", lambda: notices.find("elm wants to run"))
    assert "earning up to" in notices.shown[number].body
    assert {"Accept", "Decline"} <= set(notices.shown[number].buttons)
    app.wait_shows("elm wants to run")
    return number


def drive(infinity_host, infinity, payload):
    """Runs the test on oak."""
    steps = Steps()
    lab = Machines(infinity, "oak")
    with Notifications() as notices, App([infinity_host], {"LC_ALL": "C.UTF-8"}) as app:
        with steps.step("starts the service"):
            app.wait_shows("Welcome to Infinity")
        with steps.step("registers"):
            app.register(PASSPHRASE)
        with steps.step("creates a grid"):
            app.create_grid()
            app.press("I Saved the Key")
            app.wait_shows("Ready for Jobs")
        with steps.step("shows another node joining"):
            token = lab.infinity_on("oak", "grid", "invite").split()[0]
            lab.infinity_on("elm", "grid", "join", token)
            lab.infinity_on("elm", "host", "stop")
            app.wait_shows("wood · 2 nodes")
        with steps.step("accepts a request from its notification"):
            lab.infinity_on("oak", "host", "set", "--submitters", "ask")
            submit(lab, payload, "visit")
            notices.press(await_request(app, notices), "Accept")
        with steps.step("shows the job that arrives"):
            app.wait_shows("Running 1 Job")
            app.wait_shows("for elm")
        with steps.step("earns credits"):
            before = earned(app)
            app.wait("more credits", lambda: earned(app) > before)
        with steps.step("plots its earnings"):
            app.select("Pages", "Earnings")
            app.wait("a rate above nothing", lambda: any(
                text.endswith(("credit/s", "credits/s")) and not text.startswith("0 ")
                for text in app.texts()))
        with steps.step("shows the job's output"):
            # Without a window manager, the focus does not return from the recovery key's dialog.
            subprocess.run(["xdotool", "search", "--onlyvisible", "--name", "^Infinity Host$",
                            "windowfocus"], check=True, timeout=30)
            app.select("Pages", "Jobs")
            app.activate_row(app.wait("the job", lambda: next(
                (text for text in app.texts() if text.endswith("for elm")), None)))
            app.wait_shows("Output")
            app.wait("the job’s line", lambda: "waiting" in app.texts())
            app.key(KEY_ESCAPE)
            app.wait("the details gone", lambda: not app.shows("Output"))
        with steps.step("can schedule and cancel a disconnect after the job"):
            app.select("Pages", "Overview")
            app.press("Disconnect")
            app.wait_shows("Disconnect While Jobs Are Running?")
            app.press("Let Jobs Finish")
            app.wait_shows("Disconnecting: Waiting for Jobs to Finish")
            app.wait_shows("1 job is still running.")
            app.press("Connect")
            app.wait_shows("Running 1 Job")
        with steps.step("stops the job"):
            app.press("Stop")
            app.wait_shows("No jobs are running")
            app.wait_shows("Ready for Jobs")
        with steps.step("declines a request, and withdraws its notification"):
            submit(lab, payload, "unwanted")
            await_request(app, notices)
            app.press("Decline")
            app.wait("no notification", lambda: not notices.find("elm wants to run"))
            lab.infinity_on("elm", "job", "cancel", "unwanted")
        with steps.step("disconnects and connects"):
            app.press("Disconnect")
            app.wait_shows("not visible to the grid")
            app.press("Connect")
            app.wait_shows("Ready for Jobs")
        with steps.step("survives a crash of the service"):
            pid = lab.on("oak", "pgrep", "-x", "infinityd").strip()
            lab.on("oak", "kill", "-9", pid)
            app.wait_shows("Infinity Is Not Running")
            lab.infinity_on("oak", "daemon", "start")
            app.wait_shows("Enter your passphrase to sign in.")
        with steps.step("reports a wrong passphrase"):
            app.type("Passphrase", "wrong horse battery")
            app.press("Sign In")
            app.wait_shows("Incorrect passphrase.")
        with steps.step("signs in"):
            app.type("Passphrase", PASSPHRASE)
            app.press("Sign In")
            app.wait_shows("Ready for Jobs")
    print(f"1..{steps.number}", flush=True)
    return 0


def main():
    if sys.argv[1] == "--inside":
        return drive(*sys.argv[2:])
    return Lab(sys.argv[2], "host-app", ["oak", "elm"]).drive(__file__, sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
