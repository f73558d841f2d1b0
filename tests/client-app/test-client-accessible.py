#!/usr/bin/env python3
"""Checks that every control of infinity-client has an accessible name, that every sign-in step
works by typing alone, and that a finished job causes a notification.

usage: test-client-accessible.py INFINITY-CLIENT CLIENT-NODE"""

import os
import signal
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "host-app"))
from desktop import AccessibleReport, App, Atspi, role_of, serve_contract, wait_for  # noqa: E402  (the path comes first)
from notifications import Notifications  # noqa: E402

SCREENS = (("My Jobs", "lattice-24"), ("Credits", "Transaction history"), ("Files", "numbers.txt"),
           ("Grid", "oak"), ("Chat", "lobby"))


def walk_screens(app, report):
    """Visits each page from the sidebar."""
    app.wait_shows("Runs on ash")
    report.check(app, "submit")
    for screen, text in SCREENS:
        app.select("Pages", screen)
        app.wait_shows(text)
        assert not app.shows("disconnected from the grid"), screen
        report.check(app, screen)
    app.press("Main Menu")
    report.check(app, "menu")


def unlock(app, node, report):
    """Locks the identity, and signs in on the second attempt."""
    app.wait_shows("Physics Lab")
    node.send_signal(signal.SIGUSR2)
    app.wait_shows("Enter your passphrase")
    app.enter("wrong")
    app.wait_shows("Incorrect passphrase")
    report.check(app, "unlock")
    app.enter("secret")
    app.wait("the focus in the sidebar", lambda: role_of(app.focused()) == Atspi.Role.LIST_ITEM)


def extend(app, node, notices, report):
    """Opens the Extend dialog from the notification about the time limit."""
    title = "heat-flow is near its time limit"
    node.send_signal(signal.SIGHUP)
    wait_for("a notification about the time limit", lambda: notices.find(title))
    notices.press(notices.find(title), "Extend…")
    app.wait_shows("Minutes to Add")
    report.check(app, "extend")


def main():
    infinity_client, client_node = sys.argv[1:]
    report = AccessibleReport()
    with tempfile.TemporaryDirectory(prefix="inf-a11y-") as home, Notifications() as notices:
        environment = {"INFINITY_HOME": home, "LC_ALL": "C.UTF-8"}
        # This marker means that the user stopped infinityd, so the app does not start it.
        with open(os.path.join(home, "stopped"), "w", encoding="utf-8"):
            pass
        with App([infinity_client, "infinity:abc"], environment) as app:
            app.wait_shows("Infinity Is Not Running")
            with open(f"/proc/{app.process.pid}/cmdline", "rb") as words:
                assert b"infinity:abc" not in words.read(), "other users can see the invite"
            report.check(app, "service down")
            with serve_contract(client_node, home, "--sign-in") as node:
                app.wait_shows("Welcome to Infinity")
                report.check(app, "register")
                app.enter("password")
                app.enter("password")
                app.wait_shows("Join a Grid")
                report.check(app, "join")
                app.enter("")
                app.wait_shows("Invited by oak")
                report.check(app, "share")
                app.enter("")
                unlock(app, node, report)
                walk_screens(app, report)
                extend(app, node, notices, report)
                node.send_signal(signal.SIGUSR1)
                wait_for("a notification that the job is done", lambda: notices.find("heat-flow finished"))
    print(f"1..{report.number}")
    return 1 if report.failed else 0


if __name__ == "__main__":
    sys.exit(main())
