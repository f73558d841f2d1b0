#!/usr/bin/python3
"""Regenerates the README's pictures: both apps of `./dev demo --apps`, with real jobs.

usage: ./dev build && docs/screenshots.py [BUILD-DIR]"""

import os
import sys
import time

DOCS = os.path.dirname(os.path.realpath(__file__))
sys.path.insert(0, os.path.join(DOCS, "..", "tests", "client-app"))
from demo_apps import enter_session, open_apps, run  # noqa: E402  (the path comes first)

INTEGERS = 10_000_000_000 * os.cpu_count()  # for the first attempt
PLOT_S = 25  # the time for the plots to fill
REDRAW_S = 3
PROJECT_POSITION = ("900", "140")  # of the first heading in My Jobs
OSCILLATOR = """import math, sys
gamma, omega = map(float, sys.argv[1:])
amplitude = 1 / math.hypot(1 - omega ** 2, gamma * omega)
print(f"amplitude = {amplitude:.2f} power = {gamma * (omega * amplitude) ** 2 / 2:.2f} W")
"""
JOBS = """mkdir ~/oscillator; cd ~/oscillator; echo "$1" >sim.py; PATH=/usr/bin
"$0" run -q --name sweep --sweep gamma=0.1,0.2,0.4 --sweep omega=0.5-1.5:0.02 python3 sim.py {gamma} {omega}
echo >>sim.py
for gamma in 0.1 0.2; do "$0" run -q --name night python3 sim.py $gamma 0.99; done"""


def take_picture(app, name):
    app.bring_to_front()
    time.sleep(REDRAW_S)
    run("maim", "--hidecursor", "--window", app.window, os.path.join(DOCS, name))


def picture_the_client(lab, client):
    """Runs a sweep and two single jobs, and opens their project."""
    run(*lab.program("oak", "sh", "-ec", JOBS, lab.infinity, OSCILLATOR))
    client.select("Pages", "My Jobs")
    client.wait_shows("Table and Plot")
    run("xdotool", "mousemove", "--window", client.window, *PROJECT_POSITION, "click", "1", "mousemove", "0", "0")
    client.wait("the plot", lambda: client.find("Plot"))
    take_picture(client, "client-app.png")


def picture_the_host(lab, host):
    """Repeats the job with more integers until it outlasts the picture."""
    n_integers = INTEGERS
    while True:
        lab.on("oak", "submit", "--host", "elm,ash", "taskadd", "--generate", str(n_integers))
        host.wait_shows("Running 1 Job")
        time.sleep(PLOT_S)
        take_picture(host, "host-app.png")
        state = lab.json_on("oak", "job", "show")["state"]
        if state == "running":
            return
        assert state != "failed", "the job failed"
        n_integers *= 4


def main():
    enter_session()
    build = os.path.abspath(sys.argv[1] if len(sys.argv) > 1 else os.path.join(DOCS, "..", "build"))
    with open_apps(build) as (lab, client, host):
        picture_the_client(lab, client)
        picture_the_host(lab, host)


if __name__ == "__main__":
    main()
