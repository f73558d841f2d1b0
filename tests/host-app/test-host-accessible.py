#!/usr/bin/env python3
"""Checks that every control of infinity-host has an accessible name, and that the mouse
wheel changes no setting.

usage: test-host-accessible.py INFINITY-HOST HOST-NODE"""

import os
import sys
import tempfile

from desktop import AccessibleReport, App, Atspi, serve_contract


def check_wheel(app):
    """Turns the wheel over controls of the Sharing page, which must scroll and change nothing."""
    for name, role in (("Price", Atspi.Role.SPIN_BUTTON), ("Memory", Atspi.Role.SLIDER)):
        control = app.wait(name, lambda: app.find(name, {role}))
        value = control.get_current_value()
        before = control.get_extents(Atspi.CoordType.WINDOW)
        Atspi.generate_mouse_event(before.x + 20, before.y + before.height // 2, "b5c")
        app.wait(f"scrolling over {name}",
                 lambda: control.get_extents(Atspi.CoordType.WINDOW).y < before.y)
        assert control.get_current_value() == value


def main():
    infinity_host, host_node = sys.argv[1:]
    report = AccessibleReport()
    with tempfile.TemporaryDirectory(prefix="inf-a11y-") as home:
        environment = {"INFINITY_HOME": home, "XDG_CONFIG_HOME": home, "LC_ALL": "C.UTF-8"}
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
                app.wait_shows("Running 2 Jobs")
                report.check(app, "overview")
                for screen, text in (("History", "for oak’s heat"), ("Grid", "hazel"),
                                     ("Sharing", "Share This Node")):
                    app.select("Pages", screen)
                    app.wait_shows(text)
                    report.check(app, screen)
                check_wheel(app)
                app.press("Main Menu")
                report.check(app, "menu")
    print(f"1..{report.number}")
    return 1 if report.failed else 0


if __name__ == "__main__":
    sys.exit(main())
