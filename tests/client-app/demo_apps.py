"""Opens both apps on the grid of `./dev demo --apps`, on a private display, for use through AT-SPI."""

import contextlib
import os
import re
import subprocess
import sys
import tempfile

SOURCE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
sys.path[:0] = [os.path.join(SOURCE, "tests", "lab"), os.path.join(SOURCE, "tests", "host-app")]
import demo  # noqa: E402  (the path comes first)
from desktop import App, Atspi, children, name_of, wait_for  # noqa: E402

WINDOW_SIZE = (1000, 720)


def enter_session():
    """Runs this script again with a private display and session bus, and returns in that copy.

    Programs in a lab see themselves as root, so a bus accepts them only if it does too. The
    accessibility bus has its socket in the demo's folder, which lab hosts can see."""
    if "INFINITY_DEMO_DIR" in os.environ:
        return
    with tempfile.TemporaryDirectory(prefix="infinity-demo-") as folder:
        environment = {**os.environ, "INFINITY_DEMO_DIR": f"{folder}/demo", "XDG_RUNTIME_DIR": f"{folder}/demo/.run",
                       "INFINITY_LAB_DIR": f"{folder}/lab", "LC_ALL": "C.UTF-8", "LANGUAGE": "", "G_DEBUG": "",
                       "GSETTINGS_BACKEND": "memory"}
        environment.pop("WAYLAND_DISPLAY", None)
        os.makedirs(environment["XDG_RUNTIME_DIR"], mode=0o700)
        as_root = [] if os.getuid() == 0 else ["unshare", "--map-root-user"]
        session = os.path.join(SOURCE, "tests", "host-app", "session.sh")
        status = subprocess.run([*as_root, session, sys.executable, *sys.argv], env=environment, check=False).returncode
    sys.exit(status)


def get_folder():
    """Returns the temporary folder that has the example input and receives downloads."""
    return os.environ["INFINITY_DEMO_DIR"]


def run(*command):
    return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                          check=True).stdout.strip()


def find_window(title):
    """Waits for a window and returns its X11 id."""
    return wait_for(f"the window “{title}”", lambda: subprocess.run(
        ["xdotool", "search", "--onlyvisible", "--name", title], stdout=subprocess.PIPE, text=True,
        check=False).stdout.strip())


def bring_to_front(window):
    """Does the job of a window manager, which the private display lacks."""
    run("xdotool", "windowraise", window, "windowfocus", "--sync", window)


def show_job(job_id):
    """Opens a job's page in the client app, as a click on its notification does."""
    run("gdbus", "call", "--session", "--dest", "org.infinitygrid.Client", "--object-path", "/org/infinitygrid/Client/window/1",
        "--method", "org.gtk.Actions.Activate", "show-job", f"[<'{job_id}'>]", "{}")


class LabApp(App):
    """An app on a lab node. `title` is the title of its window."""

    def __init__(self, lab, node, program, title):
        bus = f"DBUS_SESSION_BUS_ADDRESS={os.environ['DBUS_SESSION_BUS_ADDRESS']}"
        super().__init__(lab.program(node, *demo.APP_ENV, bus, program), {})
        self.title = title
        self.window = None

    def await_window(self):
        super().await_window()
        self.window = find_window(self.title)
        run("xdotool", "windowsize", self.window, *map(str, WINDOW_SIZE))

    def find_root(self):
        return next((app for app in children(Atspi.get_desktop(0))
                     if self.title in map(name_of, children(app))), None)

    def bring_to_front(self):
        bring_to_front(self.window)

    def balance(self):
        """Returns the credits shown in the header bar."""
        text = self.wait("the balance", lambda: next((text for text in self.texts() if text.startswith("Balance: ")), None))
        return float(text.split()[1].replace(",", ""))


@contextlib.contextmanager
def open_apps(build):
    """Starts the demo's grid. Yields the lab, the client app on oak and the host app on elm.

    Unlike in the demo, the apps get the session bus, which AT-SPI needs."""
    bus_socket = re.search(r"path=([^,]+)", os.environ["DBUS_SESSION_BUS_ADDRESS"])[1]
    lab = demo.Lab(os.path.join(build, "cli", "infinity"), "apps", get_folder(), bus_socket)
    try:
        demo.prepare_apps(lab, get_folder())
        with (LabApp(lab, "elm", os.path.join(build, "host-app", "infinity-host"), "Infinity Host") as host,
              LabApp(lab, "oak", os.path.join(build, "client-app", "infinity-client"), "Infinity Client") as client):
            yield lab, client, host
    finally:
        lab.stop()
