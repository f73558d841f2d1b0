#!/usr/bin/python3
"""Tests idle detection with real display servers.

usage: test-idle.py CLASS
"""

import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest

try:
    from gi.repository import Gio, GLib
except ImportError:
    sys.exit(77)

BUILD = os.environ["INFINITY_TEST_ROOT"]
TIMEOUT_S = 60
SESSION = "/org/freedesktop/login1/session/one"
TYPES = {str: "s", bool: "b", int: "t", list: "as"}


class Fixture(unittest.TestCase):
    def setUp(self):
        self.dir = self.enterContext(tempfile.TemporaryDirectory())
        self.address = f"unix:path={self.dir}/bus"
        self.env = dict(PATH=os.environ["PATH"], HOME=self.dir, XDG_RUNTIME_DIR=self.dir, GSETTINGS_BACKEND="memory",
                        DBUS_SYSTEM_BUS_ADDRESS=self.address, INFINITY_HOME=f"{self.dir}/state")

    def start(self, *argv, **variables):
        if not shutil.which(argv[0]):
            self.skipTest(f"{argv[0]} is not installed")
        process = self.enterContext(subprocess.Popen(argv, env=self.env | variables, stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.send_signal, signal.SIGCONT)
        self.addCleanup(process.terminate)
        return process

    def start_bus(self):
        """Starts a bus that serves as both the user's and the system's, and activates nothing."""
        with open(f"{self.dir}/bus.conf", "w") as file:
            file.write(f"<busconfig><listen>{self.address}</listen><policy context='default'><allow own='*'/>"
                       "<allow send_destination='*'/><allow receive_sender='*'/></policy></busconfig>")
        self.start("dbus-daemon", "--config-file", file.name, "--print-address").stdout.readline()

    def start_x11(self, *options):
        server = self.start("Xvfb", "-displayfd", "1", "-noreset", *options)
        self.display = ":" + server.stdout.readline().strip()
        return server

    def start_helper(self, **variables):
        self.helper = self.start(f"{BUILD}/daemon/infinity-idle", **variables)

    def serve(self, name, path, interface, properties):
        """Simulates a systemd service. Changes to `properties` take effect at once."""
        flags = Gio.DBusConnectionFlags
        bus = Gio.DBusConnection.new_for_address_sync(self.address, flags.AUTHENTICATION_CLIENT | flags.MESSAGE_BUS_CONNECTION)
        self.addCleanup(bus.close_sync)

        def export(path, interface, members):
            info = Gio.DBusNodeInfo.new_for_xml(f"<node><interface name='{name}.{interface}'>{members}</interface></node>")
            sessions = GLib.Variant("(a(susso))", ([("one", os.getuid(), "user", "seat0", SESSION)],))
            bus.register_object(path, info.interfaces[0], lambda *call: call[-1].return_value(sessions),
                                lambda *call: GLib.Variant(TYPES[type(properties[call[4]])], properties[call[4]]))

        export(path, interface, "".join(f"<property name='{key}' type='{TYPES[type(value)]}' access='read'/>"
                                        for key, value in properties.items()))
        export("/org/freedesktop/login1", "Manager", "<method name='ListSessions'><arg type='a(susso)' direction='out'/></method>")
        bus.call_sync("org.freedesktop.DBus", "/", "org.freedesktop.DBus", "RequestName", GLib.Variant("(su)", (name, 0)), None, 0, -1)

    def serve_session_without_hint(self):
        session = dict(Type="x11", Class="user", State="active", LockedHint=False, IdleHint=False, IdleSinceHintMonotonic=0)
        self.serve("org.freedesktop.login1", SESSION, "Session", session)
        return session

    def wait_for(self, condition):
        end = time.monotonic() + TIMEOUT_S
        while not condition():
            self.assertLess(time.monotonic(), end)
            time.sleep(0.1)

    def read(self):
        source, input_us = self.helper.stdout.readline().split()
        self.input_s = int(input_us) / 1e6
        return source if self.input_s >= 0 else "unknown"

    def expect(self, source):
        self.wait_for(lambda: self.read() == source)

    def expect_idle(self, source):
        def is_unchanged():
            before_s = self.input_s
            return self.read() == source and abs(self.input_s - before_s) < 0.5
        self.expect(source)
        self.wait_for(is_unchanged)

    def check_follows_input(self, source):
        self.expect_idle(source)
        start_s = time.monotonic()
        self.start("xdotool", "mousemove", "100", "100", "click", "1", DISPLAY=self.display).wait()
        self.wait_for(lambda: self.read() == source and self.input_s > start_s - 1)

    def infinity(self, *arguments):
        return subprocess.run([f"{BUILD}/cli/infinity", *arguments], env=self.env, text=True, timeout=TIMEOUT_S,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False).stdout

    def start_node(self):
        self.start(f"{BUILD}/daemon/infinityd", DISPLAY=self.display)
        self.wait_for(lambda: "Accepts jobs" in self.infinity("status"))


class Basic(Fixture):
    def test_x11_desktop_starts_later_and_sets_no_hint(self):
        self.start_helper()
        self.expect("terminals")
        self.start_bus()
        self.serve_session_without_hint()
        self.start_x11()
        self.serve("org.freedesktop.systemd1", "/org/freedesktop/systemd1", "Manager", {"Environment": [f"DISPLAY={self.display}"]})
        self.check_follows_input("x11")

    def test_xwayland_does_not_prove_idleness(self):
        self.start_x11()
        compositor = self.enterContext(socket.create_server(f"{self.dir}/wayland-0", family=socket.AF_UNIX))
        self.start_helper(DISPLAY=self.display)
        compositor.accept()[0].close()
        self.assertEqual(self.read(), "unknown")

    def test_commands_report_that_detection_fails(self):
        self.start_x11("-extension", "MIT-SCREEN-SAVER")
        self.start_node()
        self.assertIn("cannot detect", self.infinity("host", "set", "--idle-minutes", "5"))
        self.assertIn("cannot detect", self.infinity("status"))
        self.assertEqual("", self.infinity("host", "set", "--idle-minutes", "0"))


class Slow(Fixture):
    def test_logind(self):
        self.start_bus()
        session = self.serve_session_without_hint()
        self.start_helper()
        for change in ({"LockedHint": True}, {"Class": "greeter"}, {"IdleHint": True, "IdleSinceHintMonotonic": 1}):
            before = dict(session)
            self.expect("unknown")
            session.update(change)
            self.expect_idle("logind")
            session.update(before)

    def test_node_survives_a_hung_server(self):
        server = self.start_x11()
        self.start_node()
        self.assertNotIn("cannot detect", self.infinity("host", "set", "--idle-minutes", "5"))
        server.send_signal(signal.SIGSTOP)
        self.wait_for(lambda: "cannot detect" in self.infinity("status"))
        server.send_signal(signal.SIGCONT)
        self.wait_for(lambda: "cannot detect" not in self.infinity("status"))

    def check_compositor(self, source, *argv):
        """The compositor is a window on an X server, of which the helper knows nothing."""
        self.start_bus()
        self.start_x11()
        compositor = self.start(*argv, DISPLAY=self.display, KWIN_COMPOSE="Q")
        self.wait_for(lambda: os.path.exists(f"{self.dir}/wayland-0"))
        self.start_helper()
        self.check_follows_input(source)
        compositor.kill()
        self.expect("terminals")

    def test_kwin(self):
        if not shutil.which("kwin_wayland"):
            self.skipTest("KWin is not installed")
        # A copy has no file capabilities, which containers refuse.
        self.check_compositor("wayland", shutil.copy(shutil.which("kwin_wayland"), self.dir), "--no-lockscreen")

    def test_mutter(self):
        self.check_compositor("gnome", "mutter", "--wayland", "--nested", "--no-x11", "--sm-disable")


threading.Thread(target=GLib.MainLoop().run, daemon=True).start()
unittest.main(verbosity=2)
