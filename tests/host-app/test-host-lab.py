#!/usr/bin/env python3
"""Drives the host app through AT-SPI on a real node.

Registers, creates a grid, reboots, hosts and stops a job, disconnects, and survives a
daemon crash.

usage: test-host-lab.py INFINITY-HOST INFINITY PAYLOAD"""

import json
import os
import re
import subprocess
import sys

from desktop import App, KEY_ESCAPE, Steps, autostart_command
from machines import Lab, Machines

PASSPHRASE = "correct horse battery"


def earned(app):
    """Returns the amount shown for “Earned Today”."""
    for text in app.texts():
        if text.endswith(" credits") and text.split()[0].replace(".", "").isdigit():
            return float(text.split()[0])
    return 0.0


def kill_service(lab):
    lab.on("oak", "kill", "-9", lab.on("oak", "pgrep", "-x", "infinityd").strip())


def list_rows(lab, host, *command):
    return json.loads(lab.infinity_on(host, *command, "--json"))


def get_core_time(lab, host):
    """Returns the given and the used time of the last week, in seconds."""
    reply = lab.on(host, "sh", "-c", "dbus-send --peer=unix:path=$INFINITY_HOME/bus --print-reply /org/infinitygrid "
                   "org.infinitygrid.Credits1.GetCoreTime uint32:7")
    return [int(re.search(rf'"{key}"\s+variant\s+int64 (\d+)', reply)[1]) / 1e6 for key in ("given-us", "used-us")]


def stop_array(app, lab):
    lab.infinity_on("oak", "host", "set", "--slots", "2")
    lab.infinity_on("elm", "submit", "--name", "endless", "--array", "1000-1009", "sleep", "{}")
    app.wait("one row", lambda: [(row["slots"], row["state"]) for row
                                 in list_rows(lab, "oak", "host", "leases")] == [(2, "running")])
    app.wait_shows("Running 1 Job")
    app.press("Stop")
    app.wait_shows("left to other nodes")
    app.press("Stop Job")
    app.wait_shows("No jobs are running")
    lab.infinity_on("elm", "job", "cancel", "endless")


def host_array_twice(app, lab):
    def get_amounts(key, *listing):
        return [row[key] for row in list_rows(lab, *listing) if row["job"] == job]

    def has_failed():
        return list_rows(lab, "elm", "jobs", "--all")[0]["state"] == "failed"

    lab.infinity_on("elm", "submit", "--name", "twice", "--array", "1-4", "false")
    job = list_rows(lab, "elm", "jobs", "--all")[0]["id"]
    app.wait("the failure", has_failed)
    first, = app.wait("the history", lambda: get_amounts("earned", "oak", "host", "history"))
    lab.infinity_on("elm", "job", "retry", "twice")
    app.wait("the second failure", has_failed)
    total, = app.wait("the history", lambda: get_amounts("earned", "oak", "host", "history"))
    assert total > first > 0
    assert get_amounts("amount", "oak", "credits", "history") == [total]
    assert get_amounts("amount", "elm", "credits", "history") == [-total]


def drive(infinity_host, infinity, payload):
    """Runs the test on oak."""
    steps = Steps()
    lab = Machines(infinity, "oak")
    with App([infinity_host], {"LC_ALL": "C.UTF-8"}) as app:
        with steps.step("starts the service"):
            app.wait_shows("Welcome to Infinity")
        with steps.step("registers"):
            app.press("Register")
        with steps.step("creates a grid"):
            app.create_grid()
            app.close_invite()
            app.wait_shows("Ready for Jobs")
        with steps.step("shows another node joining"):
            token = lab.infinity_on("oak", "grid", "invite").split()[0]
            lab.infinity_on("elm", "grid", "join", token)
            lab.infinity_on("elm", "host", "stop")
            app.wait_shows("my-grid · 2 nodes")
    kill_service(lab)
    login = autostart_command(os.environ["HOME"])
    with App(login, {"LC_ALL": "C.UTF-8"}, is_hidden=True) as app:
        with steps.step("hosts a job after a reboot, with nothing but Start at Login"):
            # Unlike other commands, status does not start the service.
            app.wait("the service", lambda: b'"connected"' in subprocess.run(
                [infinity, "status", "--json"], capture_output=True, check=False).stdout)
            lab.infinity_on("elm", "submit", "--name", "first", "--host", "oak", "true")
            lab.infinity_on("elm", "job", "wait", "first")
            lab.on("oak", infinity_host)
            app.await_window()
        with steps.step("shows the job of an allowed submitter"):
            lab.infinity_on("oak", "host", "set", "--submitters", "listed", "--allow", "elm")
            lab.infinity_on("elm", "submit", "--no-requeue", "--name", "visit", "--nodes", "1", "--no-project",
                            payload, "wait")
            app.wait_shows("Running 1 Job")
            app.wait_shows("visit-1")
            app.wait_shows("for elm")
        with steps.step("earns credits"):
            before = earned(app)
            app.wait("more credits", lambda: earned(app) > before)
        with steps.step("says whom it helps while the job runs"):
            app.select("Pages", "History")
            app.wait_shows("for elm’s visit")
            app.select("Pages", "Overview")
        with steps.step("says why the job is suspended, until it is resumed"):
            lab.infinity_on("oak", "host", "pause")
            app.wait_shows("Suspended (paused)")
            assert not app.is_disabled("Stop")
            app.press("Resume")
            app.wait("no suspension", lambda: app.shows("Running 1 Job") and not app.shows("Suspended"))
        with steps.step("shows the job's output"):
            app.activate_row(app.wait("the job", lambda: next(
                (text for text in app.texts() if text.endswith("for elm")), None)))
            app.wait_shows("Output")
            app.wait("the job’s line", lambda: "waiting" in (app.read("Log") or ""))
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
            app.wait_shows("elm will lose up to")
            app.press("Stop Job")
            app.wait_shows("No jobs are running")
            app.wait_shows("Ready for Jobs")
        with steps.step("shows and stops an array as one job"):
            stop_array(app, lab)
        with steps.step("has one row in each history for an array that returns"):
            host_array_twice(app, lab)
        with steps.step("disconnects and connects"):
            app.press("Disconnect")
            app.wait_shows("not visible to the grid")
            app.press("Connect")
            app.wait_shows("Ready for Jobs")
        with steps.step("shares on weeknights and all weekend"):
            app.select("Pages", "Sharing")
            app.press("Only During Set Hours")
            app.wait("the schedule", lambda: "fri 18:00-24:00, sat 0:00-8:00, sat 0:00-24:00"
                     in lab.infinity_on("oak", "host", "show"))
            lab.infinity_on("oak", "host", "set", "--hours", "always")
            app.select("Pages", "Overview")
        with steps.step("survives a crash of the service"):
            subprocess.run([infinity, "identity", "passphrase", "--passphrase-fd", "0"],
                           input=PASSPHRASE, text=True, check=True)
            kill_service(lab)
            app.wait_shows("Infinity Is Not Running")
            lab.infinity_on("oak", "daemon", "start")
            app.wait_shows("Enter your passphrase to sign in.")
        with steps.step("status claims no grid, credits or hosting while locked"):
            status = " ".join(lab.infinity_on("oak", "status").split())
            assert "Grid: unknown" in status and "Accepts jobs: no" in status, status
            assert "Credits" not in status and "Port" not in status, status
            assert "unknown until" in lab.on("oak", "sh", "-c", '! "$0" credits 2>&1', lab.infinity)
            assert not {"grid", "balance"} & set(json.loads(lab.infinity_on("oak", "status", "--json")))
        with steps.step("reports a wrong passphrase"):
            app.type("Passphrase", "wrong horse battery")
            app.press("Sign In")
            app.wait_shows("Incorrect passphrase.")
        with steps.step("signs in"):
            app.type("Passphrase", PASSPHRASE)
            app.press("Sign In")
            app.wait_shows("Ready for Jobs")
        with steps.step("still has the week after the crash"):
            app.select("Pages", "History")
            app.wait_shows("for elm’s visit")
            app.wait_shows("visit-1 for elm")
            app.select("Pages", "Overview")
        with steps.step("both sides count the core time"):
            given_s, used_s = get_core_time(lab, "oak")
            assert given_s > 0 and used_s == 0
            # A lease that ends without a bill counts as its host last reported it.
            app.wait("elm’s time", lambda: given_s / 2 < get_core_time(lab, "elm")[1] < given_s + 1)
        with steps.step("offers Start at Login when sharing is turned on later"):
            os.remove(os.path.expanduser("~/.config/autostart/org.infinitygrid.Host.desktop"))
            lab.infinity_on("oak", "host", "stop")
            app.press("Start Sharing")
            app.press("Start at Login")
            assert autostart_command(os.environ["HOME"]) == login
    print(f"1..{steps.number}", flush=True)
    return 0


def main():
    if sys.argv[1] == "--inside":
        return drive(*sys.argv[2:])
    return Lab(sys.argv[2], "host-app", ["oak", "elm"]).drive(__file__, sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
