"""Helpers for the app benchmarks: a virtual display, and ways to run and measure programs on it."""

import contextlib
import hashlib
import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

import rows
from lab_grid import HOME, SUBMITTER, core_seconds

# The pointer starts in the center, which must be outside the window, or a tooltip may open.
SCREEN = "2048x832x24"
REFERENCE = "gnome-text-editor"
SETTLED_S = 0.5  # the frame is complete once the screen is unchanged for this long
START_TIMEOUT_S = 60
CPU_S = 10
DONE_S = 2  # time for an action to finish before CPU use is measured
LIVE_LIMIT = "<= 15"  # CPU use with the live graph on screen, in percent of a core


class Display:
    """Runs Xvfb, with its framebuffer in a file, and a session bus.

    `bus_prefix` is a command prefix for the bus and its clients."""

    def __init__(self, bus_prefix=()):
        self.bus_prefix = bus_prefix

    def __enter__(self):
        self.directory = tempfile.mkdtemp(prefix="infinity-bench-")
        # A blinking cursor would keep the screen changing forever.
        os.mkdir(os.path.join(self.directory, "gtk-4.0"))
        with open(os.path.join(self.directory, "gtk-4.0", "settings.ini"), "w", encoding="utf-8") as settings:
            settings.write("[Settings]\ngtk-cursor-blink=0\n")
        read_end, write_end = os.pipe()
        self.server = subprocess.Popen(
            ["Xvfb", "-displayfd", str(write_end), "-screen", "0", SCREEN, "-nolisten", "tcp",
             "-noreset", "-fbdir", self.directory],
            pass_fds=[write_end], stderr=subprocess.DEVNULL)
        os.close(write_end)
        with os.fdopen(read_end) as numbers:
            number = numbers.readline().strip()
        self.bus = subprocess.Popen(
            [*self.bus_prefix, "dbus-daemon", "--session", "--nofork", "--print-address"],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.environment = {
            **os.environ, "DISPLAY": f":{number}", "GDK_BACKEND": "x11", "GSK_RENDERER": "cairo",
            "GSETTINGS_BACKEND": "memory", "GTK_A11Y": "none", "ADW_DISABLE_PORTAL": "1",
            "DBUS_SESSION_BUS_ADDRESS": self.bus.stdout.readline().strip(), "HOME": self.directory,
            "XDG_CONFIG_HOME": self.directory, "XDG_DATA_HOME": self.directory,
            "XDG_STATE_HOME": self.directory, "XDG_CACHE_HOME": self.directory}
        return self

    def __exit__(self, *_):
        for process in (self.bus, self.server):
            process.terminate()
            process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)

    def picture(self):
        with open(os.path.join(self.directory, "Xvfb_screen0"), "rb") as file:
            return hashlib.blake2b(file.read()).digest()


@contextlib.contextmanager
def running(command, environment):
    process = subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL,
                               stderr=subprocess.DEVNULL)
    try:
        yield process
    finally:
        process.send_signal(signal.SIGTERM)
        try:
            process.wait(10)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


def time_to_frame(display, began):
    """Returns the seconds from `began` until the screen last changed."""
    empty = last = display.picture()
    changed = began
    while time.monotonic() - began < START_TIMEOUT_S:
        now = time.monotonic()
        picture = display.picture()
        if picture != last:
            last, changed = picture, now
        elif last != empty and now - changed > SETTLED_S:
            return changed - began
        time.sleep(0.005)
    sys.exit("timed out waiting for the first frame")


def memory_mib(pid):
    """Returns the proportional set size (PSS)."""
    with open(f"/proc/{pid}/smaps_rollup", encoding="ascii") as file:
        return next(int(line.split()[1]) for line in file if line.startswith("Pss:")) / 1024


def start_once(command, environment=None):
    """Starts an app. Returns the seconds until its first complete frame, and its memory in MiB."""
    with Display() as display:
        began = time.monotonic()
        with running(command, {**display.environment, **(environment or {})}) as process:
            return time_to_frame(display, began), memory_mib(process.pid)


@contextlib.contextmanager
def node(program, *options):
    """Runs a mock infinityd, which has the D-Bus API but no grid."""
    with tempfile.TemporaryDirectory(prefix="infinity-bench-") as home:
        with running([program, *options], {**os.environ, "INFINITY_HOME": home}):
            while not os.path.exists(os.path.join(home, "bus")):
                time.sleep(0.01)
            yield {"INFINITY_HOME": home}


class App:
    """A running app with a timer probe. `name` is "Client" or "Host"."""

    def __init__(self, name, display):
        self.name, self.display, self.pid = name, display, None
        self.wakeups = os.path.join(display.directory, "wakeups")

    def call(self, method, *arguments, check=True):
        command = ["gdbus", "call", "--session", "--dest", f"org.infinitygrid.{self.name}", "--object-path",
                   f"/org/infinitygrid/{self.name}/window/1", "--method", f"org.gtk.Actions.{method}", *arguments]
        return subprocess.run([*self.display.bus_prefix, *command], env=self.display.environment,
                              capture_output=True, text=True, check=check).stdout

    def measure_after(self, action, target=None):
        """Activates a window action. Returns the CPU use in percent of one core, and the number
        of timer wakeups, over the following CPU_S seconds."""
        self.call("Activate", action, f"[<'{target}'>]" if target else "[]", "{}")
        time.sleep(DONE_S)
        cpu_before, n_before, began = core_seconds(self.pid), os.path.getsize(self.wakeups), time.monotonic()
        time.sleep(CPU_S)
        return (100 * (core_seconds(self.pid) - cpu_before) / (time.monotonic() - began),
                os.path.getsize(self.wakeups) - n_before)

    def cpu_row(self, what, limit, action, target=None):
        return rows.Row(f"CPU use, {what}", "% of a core", self.measure_after(action, target)[0], None, None, limit)

    def hidden_rows(self, what, limit):
        """Closes the window. Returns rows for the CPU use and the timer wakeups."""
        cpu, n_wakeups = self.measure_after("close")
        return [rows.Row(f"CPU use, no window, {what}", "% of a core", cpu, None, None, limit),
                rows.Row(f"timer wakeups, no window, {what}", f"in {CPU_S} s", n_wakeups, None, None, "<= 0")]


@contextlib.contextmanager
def shown(build_dir, name, environment, prefix=(), bus_prefix=()):
    """Starts the app called `name`, and yields an App once its pages are shown."""
    program = os.path.join(build_dir, f"{name.lower()}-app", f"infinity-{name.lower()}")
    with Display(bus_prefix) as display:
        app = App(name, display)
        variables = {**environment, "HOME": display.directory, "TIMER_PROBE_FILE": app.wakeups,
                     "LD_LIBRARY_PATH": os.path.join(build_dir, "tests", "bench"), "LD_PRELOAD": "timer-probe.so"}
        command = [*prefix, "env", *(f"{key}={value}" for key, value in variables.items()), program]
        with running(command, display.environment) as process:
            deadline = time.monotonic() + START_TIMEOUT_S
            while "true" not in app.call("Describe", "show-page", check=False):
                if time.monotonic() > deadline:
                    sys.exit(f"timed out waiting for the pages of {program}")
                time.sleep(0.1)
            app.pid = process.pid
            yield app


@contextlib.contextmanager
def shown_in_lab(build_dir, name, lab, host):
    """Like shown(), for a host in a lab. The app stays in this mount namespace to reach the display.
    It enters the host's PID namespace, because infinityd accepts only clients that it can see."""
    environment = {"INFINITY_HOME": f"/proc/{lab.pids[host]}/root{HOME}/infinity"}
    with shown(build_dir, name, environment, lab.enter(host, "--net", "--pid"), lab.enter(host, "--net")) as app:
        app.pid = lab.find_pid(host, f"infinity-{name.lower()}")
        yield app


@contextlib.contextmanager
def lab_job(lab):
    """Runs a job on all hosts that prints a line per second on each. Yields the job's id."""
    def find_job():
        jobs = json.loads(lab.on(SUBMITTER, lab.infinity, "jobs", "--json"))
        return next((job["id"] for job in jobs if job["state"] == "running"), None)

    with running(lab.command(SUBMITTER, lab.infinity, "run", "--nodes", str(lab.n_hosts - 1), "/bin/sh", "-c",
                             "while date; do sleep 1; done"), None) as process:
        while not (job := find_job()):
            if process.poll() is not None:
                sys.exit("the job failed to start")
            time.sleep(0.1)
        yield job
        if not find_job():
            sys.exit("the job ended during the measurement")


def start_rows(app, environment, rounds):
    """Returns rows that compare an app's startup with gnome-text-editor on an empty document."""
    ours, reference = [], []
    for _ in range(rounds):
        ours.append(start_once([app], environment))
        reference.append(start_once([REFERENCE, "--standalone"]))
    frame, frame_reference = (statistics.median(run[0] for run in runs) for runs in (ours, reference))
    memory, memory_reference = (statistics.median(run[1] for run in runs)
                                for runs in (ours, reference))
    return [
        rows.Row("start to first complete frame", "s", frame, frame_reference,
                 frame / frame_reference, "<= 1.3"),
        rows.Row("memory after startup", "MiB", memory, memory_reference,
                 memory / memory_reference, "<= 1.2"),
    ]


def arguments(description):
    """Parses the options of a benchmark that uses start_rows()."""
    options = rows.parser(description)
    options.add_argument("--install", action="store_true", help=f"install {REFERENCE} (as root)")
    given = options.parse_args()
    if given.install:
        subprocess.run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", REFERENCE],
                       check=True, stdout=subprocess.DEVNULL)
    if not shutil.which(REFERENCE):
        sys.exit(f"{REFERENCE} is not installed; use --install to install it")
    return given


def run_probe(command):
    """Runs a probe from tests/APP in the build tree. Returns the numbers on its last line."""
    schemas = os.path.join(os.path.dirname(command[0]), "..", "..", "assets", "apps")
    with Display() as display:
        done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True,
                              env={**display.environment, "GSETTINGS_SCHEMA_DIR": schemas})
    return [float(word) for word in done.stdout.splitlines()[-1].split()]
