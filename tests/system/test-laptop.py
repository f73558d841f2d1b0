#!/usr/bin/env python3
"""Checks a laptop's default settings, with a fake battery and a fake logind.

usage: test-laptop.py INFINITY"""

import json
import os
import select
import subprocess
import sys
import tempfile
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "host-app"))
from desktop import Steps, wait_for  # noqa: E402  (the path comes first)
from gi.repository import Gio, GLib  # noqa: E402
from machines import Lab, Machines  # noqa: E402

SUPPLIES = "/sys/class/power_supply"
MANAGER = """<node><interface name="org.freedesktop.login1.Manager"><method name="Inhibit">
<arg type="s"/><arg type="s"/><arg type="s"/><arg type="s"/><arg type="h" direction="out"/>
</method></interface></node>"""


class Logind:
    """Hands out inhibitor locks on the session bus, which stands in for the system bus."""

    def __init__(self):
        os.environ["DBUS_SYSTEM_BUS_ADDRESS"] = os.environ["DBUS_SESSION_BUS_ADDRESS"]
        self.locks = []
        self.refuses = False
        self.bus = Gio.bus_get_sync(Gio.BusType.SESSION)
        self.bus.register_object("/org/freedesktop/login1", Gio.DBusNodeInfo.new_for_xml(MANAGER).interfaces[0],
                                 self.inhibit)
        self.bus.call_sync("org.freedesktop.DBus", "/", "org.freedesktop.DBus", "RequestName",
                           GLib.Variant("(su)", ("org.freedesktop.login1", 0)), None, 0, -1, None)
        threading.Thread(target=GLib.MainLoop().run, daemon=True).start()

    def inhibit(self, *call):
        arguments, invocation = call[-2:]
        if self.refuses:
            invocation.return_dbus_error("org.freedesktop.DBus.Error.AccessDenied", "Permission denied")
            return
        ours, theirs = os.pipe()
        if "idle" in arguments[0]:
            self.locks.append(ours)
        invocation.return_value_with_unix_fd_list(GLib.Variant("(h)", (0,)), Gio.UnixFDList.new_from_array([theirs]))

    def announce_sleep(self, sleeps):
        self.bus.emit_signal(None, "/org/freedesktop/login1", "org.freedesktop.login1.Manager", "PrepareForSleep",
                             GLib.Variant("(b)", (sleeps,)))

    def is_inhibited(self):
        return any(not select.select([lock], [], [], 0)[0] for lock in self.locks)


def set_battery(status):
    subprocess.run(f"mkdir -p BAT0 && echo Battery >BAT0/type && echo {status} >BAT0/status",
                   shell=True, cwd=SUPPLIES, check=True)


def drive(infinity):
    def get_reason():
        return json.loads(lab.infinity_on("oak", "status", "--json"))["sharing"].get("reason")

    def list_acting():
        return [held["acting"] for held in json.loads(lab.infinity_on("elm", "host", "show", "--json"))["held-jobs"]]

    if not os.path.ismount(SUPPLIES):
        print("1..0 # SKIP the kernel lists no power supplies")
        return 0
    os.chdir(tempfile.mkdtemp())
    steps, lab, logind = Steps(), Machines(infinity, "oak"), Logind()
    set_battery("Discharging")
    with steps.step("runs its own job on battery power while it is alone and not shared"):
        lab.infinity_on("oak", "host", "stop")
        lab.infinity_on("oak", "run", "true")
        lab.infinity_on("oak", "host", "start")
    with steps.step("pauses when another node joins"):
        lab.infinity_on("elm", "grid", "join", lab.infinity_on("oak", "grid", "invite").split()[0])
        wait_for("a pause", lambda: get_reason() == "on-battery")
    with steps.step("still runs its own job"):
        lab.infinity_on("oak", "run", "--host", "oak", "true")
    with steps.step("stays awake for a job on mains power"):
        set_battery("Charging")
        wait_for("the end of the pause", lambda: not get_reason())
        lab.infinity_on("elm", "submit", "--host", "oak", "sleep", "1000")
        wait_for("a lock", logind.is_inhibited)
    with steps.step("may suspend once it is unplugged"):
        set_battery("Discharging")
        wait_for("no lock", lambda: not logind.is_inhibited())
        wait_for("a suspended job", lambda: "suspended (on battery)" in lab.infinity_on("oak", "host", "leases"))
    with steps.step("stays awake again when the job resumes"):
        set_battery("Charging")
        wait_for("a lock", logind.is_inhibited)
    with steps.step("may suspend while its job is frozen"):
        lab.infinity_on("oak", "host", "pause")
        wait_for("no lock", lambda: not logind.is_inhibited())
    with steps.step("suspends its job for sleep"):
        lab.infinity_on("oak", "host", "resume")
        logind.announce_sleep(True)
        wait_for("a suspended job", lambda: "suspended (asleep)" in lab.infinity_on("oak", "host", "leases"))
        logind.announce_sleep(False)
        wait_for("a running job", lambda: "running" in lab.infinity_on("oak", "host", "leases"))
    with steps.step("hands its queue to a standby for sleep, and takes it back"):
        lab.infinity_on("elm", "host", "pause")
        lab.infinity_on("oak", "host", "set", "--standby", "elm")
        lab.infinity_on("oak", "submit", "--name", "queued", "--host", "elm", "true")
        wait_for("a copy", lambda: "You can switch off" in lab.infinity_on("oak", "status"))
        logind.announce_sleep(True)
        wait_for("the takeover", lambda: list_acting() == [True])
        logind.announce_sleep(False)
        wait_for("the handback", lambda: list_acting() == [False] and "You can switch off" in lab.infinity_on("oak", "status"))
    with steps.step("reports that logind refuses the lock"):
        lab.infinity_on("oak", "host", "pause")
        logind.refuses = True
        lab.infinity_on("oak", "host", "resume")
        wait_for("a warning", lambda: "inhibit-refused" in lab.infinity_on("oak", "status", "--json"))
    print(f"1..{steps.number}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(drive(sys.argv[2]) if sys.argv[1] == "--inside"
             else Lab(sys.argv[1], "laptop", ["oak", "elm"]).drive(__file__, sys.argv[1:]))
