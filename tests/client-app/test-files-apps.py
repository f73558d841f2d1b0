#!/usr/bin/env python3
"""Shares, downloads and sends files between the two apps in a lab, driven through AT-SPI.

usage: test-files-apps.py INFINITY-CLIENT INFINITY-HOST INFINITY"""

import concurrent.futures
import os
import pathlib
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "host-app"))
from desktop import App, Steps, wait_for  # noqa: E402  (the path comes first)
from machines import Lab  # noqa: E402
from notifications import Notifications  # noqa: E402

HOME = pathlib.Path("/tmp/user")
ENVIRONMENT = {"LC_ALL": "C.UTF-8", "HOME": str(HOME)}
NOTE = b"a file in a shared folder\n"
LARGE = bytes(range(1, 256)) * 65793  # 16 MiB, which is sent in chunks


def set_upload_rate(infinity, rate):
    subprocess.run([infinity, "host", "set", "--upload-rate", rate], check=True, stdout=subprocess.DEVNULL)


def in_client_app(client, infinity):
    """Runs on oak. The two sides synchronize only through the files."""
    steps = Steps()
    HOME.mkdir()
    (HOME / "note.txt").write_bytes(b"an older file")
    (HOME / "large.bin").write_bytes(LARGE)
    with Notifications(), App([client], ENVIRONMENT) as app:
        app.select("Pages", "Files")
        with steps.step("lists the folder that another node shares"):
            app.wait("the file", lambda: app.shows("on elm") or app.press("Refresh"))
        with steps.step("downloads a file without overwriting one"):
            app.press("Download")
            app.wait_shows("Saved as")
            app.wait_shows("on this node")
            assert (HOME / "note (2).txt").read_bytes() == NOTE
        with steps.step("saves a copy of a stored file"):
            app.press("Save a Copy")
            app.type("Name:", str(HOME / "copy.txt"))
            app.press("Save")
            app.wait("the copy", lambda: (HOME / "copy.txt").exists())
            assert (HOME / "copy.txt").read_bytes() == NOTE
        with steps.step("sends a file, with progress"):
            set_upload_rate(infinity, "200K")
            app.press("Send File…")
            app.press("Choose File…")
            app.type_location("Send to elm", str(HOME / "large.bin"))
            app.press("Send")
            app.wait_shows("MiB to elm")
            set_upload_rate(infinity, "100M")
            app.wait_shows("Sent to elm")
    print(f"1..{steps.number}", flush=True)
    return 0


def in_host_app(host, infinity):
    """Runs on elm."""
    (HOME / "sets").mkdir(parents=True)
    (HOME / "sets" / "note.txt").write_bytes(NOTE)
    subprocess.run([infinity, "files", "add", HOME / "sets"], check=True, stdout=subprocess.DEVNULL)
    with Notifications() as notices, App([host], ENVIRONMENT) as app:
        app.select("Pages", "Files")
        app.wait_shows("Sharing 1 file")
        app.press("Send File…")  # a dialog, so that the main window is inactive
        # The steps on oak can take longer than one wait of the app.
        deadline = time.monotonic() + 120
        while time.monotonic() < deadline and b"offered" not in subprocess.check_output(
                [infinity, "files", "transfers", "--json"]):
            time.sleep(0.5)
        wait_for("a notification", lambda: notices.find("oak wants to send you “large.bin”"))
        assert app.unnamed() == [], app.unnamed()
        app.press("Cancel")
        app.press("Accept")
        app.wait_shows("Saved as")
        assert (HOME / "large.bin").read_bytes() == LARGE
        app.press("Stop Sharing")
        app.wait("the folder to disappear", lambda: not app.shows("/sets"))
    return 0


def main():
    if sys.argv[1] == "--client":
        return in_client_app(*sys.argv[2:])
    if sys.argv[1] == "--host":
        return in_host_app(*sys.argv[2:])
    client, host, infinity = (os.path.abspath(program) for program in sys.argv[1:])
    with Lab(infinity, "files-apps", ["oak", "elm"]) as lab, concurrent.futures.ThreadPoolExecutor() as people:
        def run(node, *arguments):
            return subprocess.check_output(lab.command(node, infinity, *arguments), stdin=subprocess.DEVNULL, text=True)
        run("oak", "grid", "create", "wood", "--node-name", "oak")
        run("elm", "grid", "join", run("oak", "grid", "invite").split()[0], "--node-name", "elm")
        both = [people.submit(lab.drive_on, "oak", __file__, "--client", [client, infinity]),
                people.submit(lab.drive_on, "elm", __file__, "--host", [host, infinity])]
        return max(person.result() for person in both)


if __name__ == "__main__":
    sys.exit(main())
