#!/usr/bin/env python3
"""Drives both apps of `./dev demo --apps` through AT-SPI, as their two users would.

usage: test-demo-apps.py BUILD-DIR"""

import os
import pathlib
import subprocess
import sys

from demo_apps import SOURCE, bring_to_front, enter_session, find_window, get_folder, open_apps, run
from desktop import TIMEOUT_S, Steps, wait_for

GRANT = 1_000_000
ROUNDING = 0.051  # the header bar shows one decimal
ADDRESSES = {"elm": "10.99.0.2", "ash": "10.99.0.3", "fir": "10.99.0.4"}


def show_job(job_id):
    """Opens a job's page in the client app, as a click on its notification does."""
    run("gdbus", "call", "--session", "--dest", "org.infinitygrid.Client", "--object-path", "/org/infinitygrid/Client/window/1",
        "--method", "org.gtk.Actions.Activate", "show-job", f"[<'{job_id}'>]", "{}")


def wait_for_same_balance(lab, app, node):
    """Waits until the app shows the same balance as the command line, and returns it."""
    app.wait(f"the balance of {node}",
             lambda: abs(app.balance() - lab.json_on(node, "credits")["balance"] / 1e6) < ROUNDING)
    return lab.json_on(node, "credits")["balance"] / 1e6


def add_numbers(lab, client, host, steps):
    with steps.step("both apps are signed in and show the welcome grant"):
        assert (client.balance(), host.balance()) == (GRANT, GRANT)
    with steps.step("the owner disconnects and connects"):
        host.press("Disconnect")
        host.wait_shows("Disconnected")
        host.press("Connect")
        host.wait_shows("Ready for Jobs")
    with steps.step("the submitter runs a file on three nodes"):
        client.bring_to_front()
        client.press("Choose File…")
        client.type_location("Input File", os.path.join(get_folder(), "numbers.txt"))
        client.press("Select")
        client.wait_shows("1,000,000 lines")
        client.set_number("Number of Nodes", 3)
        # The fourth host costs more, so this price means that elm is back.
        client.wait_shows("3 credits per second")
        client.press("Run")
    with steps.step("the job's page shows the sum and its nodes"):
        # Jobs have the lowest priority, so on a busy machine they can outlast a wait for the window.
        client.wait_shows("taskadd-1")
        lab.on("oak", "job", "wait", "taskadd-1")
        client.wait_shows("500,000,500,000")
        for address in ADDRESSES.values():
            client.wait_shows(address)
        assert sorted(lab.json_on("oak", "job", "show", "taskadd-1")["hosts"]) == sorted(ADDRESSES)
    with steps.step("one balance has fallen and the other has risen"):
        assert wait_for_same_balance(lab, client, "oak") < GRANT < wait_for_same_balance(lab, host, "elm")
    with steps.step("the submitter downloads the sum"):
        saved = pathlib.Path(get_folder(), "saved")
        saved.mkdir()
        client.bring_to_front()
        client.press("Download")
        client.type_location("Select Destination Folder", str(saved))
        client.press("Save")
        wait_for("the sum", lambda: [path.read_text() for path in saved.rglob("sum.txt")] == ["500000500000\n"])


def watch_a_running_job(lab, client, host, steps):
    with steps.step("a job waits for the owner's approval, and says so"):
        lab.on("elm", "host", "set", "--submitters", "ask")
        script = pathlib.Path(get_folder(), "wait.sh")
        script.write_text("#!/bin/sh\necho '@infinity progress 0.25 waiting'\nexec sleep 600\n")
        script.chmod(0o755)
        lab.on("oak", "submit", "--host", "elm,ash", "--name", "waiter", str(script))
        show_job(lab.json_on("oak", "job", "show", "waiter-1")["id"])
        client.wait_shows("The owner of elm has not accepted")
        host.press("Accept")
    with steps.step("both balances move while the job runs"):
        for app, sign in ((client, -1), (host, 1)):
            for _ in range(2):
                before = app.balance()
                app.wait("another balance", lambda: (app.balance() - before) * sign > 0)
        client.wait_shows("25 %")
        host.wait_shows("Running 1 Job")
    with steps.step("the owner stops the job, and the client names the owner"):
        host.press("Stop")
        client.wait_shows("elm stopped the job")
        client.wait_shows("the owner stopped it")
    with steps.step("a job that costs more than the balance cannot run"):
        for node in ("ash", "fir", "yew"):
            lab.on(node, "host", "set", "--price", "500000")
        client.select("Pages", "New Job")
        client.wait_shows("Not enough credits: ")
        client.wait("a disabled Run button", lambda: client.is_disabled("Run"))


def open_and_close_the_demo(build):
    environment = {name: value for name, value in os.environ.items() if name != "GSETTINGS_BACKEND"}
    with subprocess.Popen([sys.executable, os.path.join(SOURCE, "lab", "demo.py"), "--apps", "--build-dir", build,
                           "--out", get_folder()], env=environment, stdout=subprocess.DEVNULL,
                          stderr=subprocess.PIPE, text=True) as demo:
        try:
            for window in [find_window("Infinity Client"), find_window("Infinity Host")]:
                bring_to_front(window)
                run("xdotool", "key", "ctrl+w")
            _, errors = demo.communicate(timeout=TIMEOUT_S)
        finally:
            demo.terminate()
    assert (demo.returncode, errors) == (0, ""), errors
    assert run(os.path.join(build, "cli", "infinity"), "lab", "list") == ""


def main():
    enter_session()
    build, steps = os.path.abspath(sys.argv[1]), Steps()
    with open_apps(build) as (lab, client, host):
        add_numbers(lab, client, host, steps)
        watch_a_running_job(lab, client, host, steps)
    with steps.step("the demo opens both apps without warnings, and ends when their windows are closed"):
        open_and_close_the_demo(build)
    print(f"1..{steps.number}", flush=True)


if __name__ == "__main__":
    main()
