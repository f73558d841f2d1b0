#!/usr/bin/python3
"""Regenerates the README's pictures: both apps of `./dev demo --apps`, while real jobs run.

usage: ./dev build && docs/screenshots.py [BUILD-DIR]"""

import os
import sys
import time

DOCS = os.path.dirname(os.path.realpath(__file__))
sys.path.insert(0, os.path.join(DOCS, "..", "tests", "client-app"))
from demo_apps import enter_session, get_folder, open_apps, run  # noqa: E402  (the path comes first)

INTEGERS = 4_000_000_000 * os.cpu_count()  # about a minute of work
PLOT_S = 25  # the time for the plots to fill
N_IMAGES = 12  # the least for the gallery
REDRAW_S = 3


def take_picture(app, name):
    app.bring_to_front()
    time.sleep(REDRAW_S)
    run("maim", "--hidecursor", "--window", app.window, os.path.join(DOCS, name))


def show_gallery(lab, client):
    """Runs the sweep on eight cores. Later tasks are slowed down, so that the gallery is still filling."""
    for node in lab.hosts[1:]:
        lab.on(node, "host", "set", "--slots", "2")
    with open(os.path.join(get_folder(), "examples", "sweep", "julia.py"), "a", encoding="utf-8") as script:
        script.write("import time; time.sleep((number - 1) // 8 * 8)\n")
    client.press("sweep")
    client.wait_shows("Sends ")
    client.press("Run")
    client.wait_shows("Results · ")
    client.wait("more images", lambda: len(lab.json_on("oak", "job", "ls", "julia.py-1")) >= N_IMAGES)
    take_picture(client, "client-app.png")
    lab.on("oak", "job", "cancel", "julia.py-1")


def main():
    enter_session()
    build = os.path.abspath(sys.argv[1] if len(sys.argv) > 1 else os.path.join(DOCS, "..", "build"))
    with open_apps(build) as (lab, client, host):
        show_gallery(lab, client)
        client.select("Pages", "New Job")
        client.press("Add Integers")
        client.type("Random Integers", str(INTEGERS))
        client.wait_shows("Runs on ")
        client.press("Run")
        host.wait_shows("Running 1 Job")
        time.sleep(PLOT_S)
        take_picture(host, "host-app.png")


if __name__ == "__main__":
    main()
