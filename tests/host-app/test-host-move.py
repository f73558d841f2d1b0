#!/usr/bin/env python3
"""Moves an identity to a new machine with the host app, driven through AT-SPI.

The new machine must continue as the same member of the same grid.

usage: test-host-move.py INFINITY-HOST INFINITY"""

import json
import os
import sys

from desktop import App, Steps
from machines import Lab, Machines

PASSPHRASE = "correct horse battery"
OLD, NEW, OTHER = "oak", "elm", "ash"
# The exported identity, which is copied from the old machine to the new one.
FILE = "/home/owner/mine.infinity-identity"
# The peer ID that the new machine must end up with.
ID_FILE = "/home/owner/peer-id"
OLD_STEPS, NEW_STEPS = 5, 4


def identity(lab, host):
    return json.loads(lab.infinity_on(host, "status", "--json"))


def leave(infinity_host, infinity):
    """Runs on the old machine."""
    steps = Steps()
    lab = Machines(infinity, OLD)
    with App([infinity_host], {"LC_ALL": "C.UTF-8"}) as app:
        with steps.step("registers"):
            app.wait_shows("Welcome to Infinity")
            app.register(PASSPHRASE)
        with steps.step("creates a grid"):
            app.create_grid()
            app.close_invite()
            app.wait_shows("Ready for Jobs")
        with steps.step("shows another node joining"):
            lab.infinity_on(OTHER, "grid", "join", lab.infinity_on(OLD, "grid", "invite").split()[0])
            app.wait_shows("my-grid · 2 nodes")
        with steps.step("exports the identity to move it"):
            with open(ID_FILE, "w", encoding="utf-8") as file:
                file.write(identity(lab, OLD)["id"])
            app.press("Main Menu")
            app.press("Preferences")
            app.activate_row("Move Identity…")
            app.type("Passphrase", PASSPHRASE)
            app.press("Move")
            app.type("Name:", FILE)
            app.press("Save")
            app.wait("the file", lambda: os.path.exists(FILE) and os.path.getsize(FILE) > 0)
        with steps.step("reports that the identity has moved"):
            app.wait_shows("This identity was moved to another node.")
    assert steps.number == OLD_STEPS
    return 0


def arrive(infinity_host, infinity):
    """Runs on the new machine."""
    steps = Steps(OLD_STEPS)
    lab = Machines(infinity, NEW)
    with App([infinity_host], {"LC_ALL": "C.UTF-8"}) as app:
        with steps.step("reports a wrong passphrase on the new machine"):
            app.wait_shows("Welcome to Infinity")
            import_with(app, "wrong horse battery")
            app.wait_shows("Incorrect passphrase.")
        with steps.step("imports the identity, and is in the grid"):
            import_with(app, PASSPHRASE)
            app.wait_shows("Ready for Jobs")
        with steps.step("has the peer ID of the old machine"):
            with open(ID_FILE, encoding="utf-8") as file:
                assert identity(lab, NEW)["id"] == file.read()
        with steps.step("reconnects to the other node from its new address"):
            app.wait_shows("my-grid · 2 nodes")
            peer = identity(lab, NEW)["id"]
            address = lab.on(NEW, "hostname", "-I").split()[0]
            app.wait("its new address", lambda: any(
                known["id"] == peer and address in json.dumps(known)
                for known in json.loads(lab.infinity_on(OTHER, "peers", "--json"))))
    assert steps.number == OLD_STEPS + NEW_STEPS
    return 0


def import_with(app, passphrase):
    app.press("Import Identity…")
    app.type_location("Import Identity", FILE)
    app.press("Open")
    app.wait_shows("Enter Passphrase")
    app.type("Passphrase", passphrase)
    app.press("Import")
    app.press("Share")


def main():
    if sys.argv[1] == "--leave":
        return leave(*sys.argv[2:])
    if sys.argv[1] == "--arrive":
        return arrive(*sys.argv[2:])
    with Lab(sys.argv[2], "host-move", [OLD, NEW, OTHER]) as lab:
        print(f"1..{OLD_STEPS + NEW_STEPS}", flush=True)
        status = lab.drive_on(OLD, __file__, "--leave", sys.argv[1:])
        if status == 0:
            for path in (FILE, ID_FILE):
                lab.carry(path, OLD, NEW)
            status = lab.drive_on(NEW, __file__, "--arrive", sys.argv[1:])
    return status


if __name__ == "__main__":
    sys.exit(main())
