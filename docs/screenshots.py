#!/usr/bin/python3
"""Regenerates the README's pictures: both apps of `./dev demo --apps`, while a real job runs.

usage: ./dev build && docs/screenshots.py [BUILD-DIR]"""

import os
import sys
import time

DOCS = os.path.dirname(os.path.realpath(__file__))
sys.path.insert(0, os.path.join(DOCS, "..", "tests", "client-app"))
from demo_apps import enter_session, open_apps, run  # noqa: E402  (the path comes first)

INTEGERS = 4_000_000_000 * os.cpu_count()  # about a minute of work
PLOT_S = 25  # the time for the plots to fill
REDRAW_S = 1


def take_picture(app, name):
    app.bring_to_front()
    time.sleep(REDRAW_S)
    run("maim", "--hidecursor", "--window", app.window, os.path.join(DOCS, name))


def main():
    enter_session()
    build = os.path.abspath(sys.argv[1] if len(sys.argv) > 1 else os.path.join(DOCS, "..", "build"))
    with open_apps(build) as (_, client, host):
        client.type("Random Integers", str(INTEGERS))
        client.wait_shows("Runs on ")
        client.press("Run")
        host.wait_shows("Running 1 Job")
        time.sleep(PLOT_S)
        take_picture(client, "client-app.png")
        take_picture(host, "host-app.png")


if __name__ == "__main__":
    main()
