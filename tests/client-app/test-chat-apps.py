#!/usr/bin/env python3
"""Chats between the client app and the host app on two lab machines, driven through AT-SPI.

Checks that a room is discovered, messages arrive, and unread messages cause a notification.

usage: test-chat-apps.py INFINITY-CLIENT INFINITY-HOST INFINITY"""

import concurrent.futures
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "host-app"))
from desktop import App, Steps, wait_for  # noqa: E402  (the path comes first)
from machines import Lab  # noqa: E402
from notifications import Notifications  # noqa: E402

ENGLISH = {"LC_ALL": "C.UTF-8"}
GREETING = "Grüße aus der Eiche 👋"
ANSWER = "And from the elm: <b>hello</b> & https://example.org/"
AWAY = "I am away for a moment"
CALL = "Are you still there?"
BACK = "Back again"


def say(app, text):
    app.type("Message", text)
    app.press("Send")
    # GTK activates a button 250 ms after it is pressed.
    app.wait("the message to go", lambda: app.read("Message") == "")


def in_client_app(infinity_client):
    """Runs on oak and opens the room."""
    steps = Steps()
    with App([infinity_client], ENGLISH) as app:
        with steps.step("opens a room in the client app"):
            app.select("Pages", "Chat")
            app.wait_shows("No Rooms")
            app.press("Create Room")
            app.wait("the room", lambda: app.shows("No other members") or app.shows("With elm"))
        with steps.step("shows a member joining"):
            app.wait_shows("With elm")
        with steps.step("sends a message to all members"):
            say(app, GREETING)
            app.wait_shows("Delivered")
        with steps.step("shows the reply verbatim"):
            app.wait_shows(ANSWER)
        with steps.step("notifies a user on another page, and gets a reply"):
            app.wait_shows(AWAY)
            say(app, CALL)
            app.wait_shows(BACK)
    print(f"1..{steps.number}", flush=True)
    return 0


def in_host_app(infinity_host, infinity):
    """Runs on elm and joins the room. The two sides synchronize only through chat messages."""
    with Notifications() as notices, App([infinity_host], ENGLISH) as app:
        app.select("Pages", "Chat")
        app.wait_shows("lobby")
        app.activate_row("lobby")
        app.wait_shows(GREETING)
        say(app, ANSWER)
        app.wait_shows("Delivered")
        app.select("Pages", "Overview")
        app.wait("another page", lambda: not app.shows(GREETING))
        # Send from the CLI, so that the app stays on another page.
        subprocess.run([infinity, "chat"], input=AWAY + "\n", text=True, check=True, stdout=subprocess.DEVNULL)
        number = wait_for("a notification", lambda: notices.find("oak in lobby"))
        assert notices.shown[number].body == CALL
        app.select("Pages", "Chat")
        app.wait_shows(CALL)
        wait_for("the notification to go", lambda: not notices.find("oak in lobby"))
        say(app, BACK)
        app.wait_shows(BACK)
        app.wait("the message to be taken", lambda: not app.shows("Sending"))
    return 0


def make_grid(lab, infinity):
    def run(host, *arguments):
        return subprocess.run(lab.command(host, infinity, *arguments), stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, text=True, check=True).stdout
    run("oak", "grid", "create", "wood", "--node-name", "oak")
    run("elm", "grid", "join", run("oak", "grid", "invite").split()[0], "--node-name", "elm")


def main():
    if sys.argv[1] == "--client":
        return in_client_app(sys.argv[2])
    if sys.argv[1] == "--host":
        return in_host_app(*sys.argv[2:])
    client, host, infinity = (os.path.abspath(program) for program in sys.argv[1:])
    with Lab(infinity, "chat-apps", ["oak", "elm"]) as lab, concurrent.futures.ThreadPoolExecutor() as people:
        make_grid(lab, infinity)
        both = [people.submit(lab.drive_on, "oak", __file__, "--client", [client]),
                people.submit(lab.drive_on, "elm", __file__, "--host", [host, infinity])]
        return max(person.result() for person in both)


if __name__ == "__main__":
    sys.exit(main())
