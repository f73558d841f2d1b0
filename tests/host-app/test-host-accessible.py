#!/usr/bin/env python3
"""Checks that every control of infinity-host has an accessible name.

usage: test-host-accessible.py INFINITY-HOST HOST-NODE"""

import os
import sys
import tempfile

from desktop import AccessibleReport, App, serve_contract


def main():
    infinity_host, host_node = sys.argv[1:]
    report = AccessibleReport()
    with tempfile.TemporaryDirectory(prefix="inf-a11y-") as home:
        environment = {"INFINITY_HOME": home, "LC_ALL": "C.UTF-8"}
        # This marker means that the user stopped infinityd, so the app does not start it.
        with open(os.path.join(home, "stopped"), "w", encoding="utf-8"):
            pass
        with App([infinity_host], environment) as app:
            app.wait_shows("Infinity Is Not Running")
            report.check(app, "service down")
            with serve_contract(host_node, home, "--sign-in"):
                app.wait_shows("Welcome to Infinity")
                report.check(app, "register")
                app.register("correct horse")
                report.check(app, "join")
                app.create_grid()
                app.wait_shows("Running 2 Jobs")
                report.check(app, "home")
                for screen, text in (("Jobs", "taskmult for elm"), ("Earnings", "Last 7 Days"),
                                     ("Nodes", "hazel"), ("Sharing", "Share This Node")):
                    app.press(screen)
                    app.wait_shows(text)
                    report.check(app, screen)
                app.press("Jobs")
                app.press("Past")
                app.wait_shows("heat-flow")
                report.check(app, "past jobs")
                app.press("Nodes")
                app.press("Neighbors")
                report.check(app, "neighbors")
                app.press("Main Menu")
                report.check(app, "menu")
    print(f"1..{report.number}")
    return 1 if report.failed else 0


if __name__ == "__main__":
    sys.exit(main())
