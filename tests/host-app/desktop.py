"""Drives an app on a private display through AT-SPI, by accessible roles and names.

Programs that use this module must run under `session.sh`."""

import configparser
import contextlib
import os
import re
import shlex
import socket
import subprocess
import sys
import tempfile
import time

import gi

gi.require_version("Atspi", "2.0")
from gi.repository import Atspi  # noqa: E402  (the version comes first)

TIMEOUT_S = 90
KEY_RETURN = 0xff0d
KEY_TAB = 0xff09
KEY_DOWN = 0xff54
KEY_ESCAPE = 0xff1b
MOST_ROWS = 40
CLASS_NAME = re.compile(r"^(Gtk|Adw|Inf)[A-Z]\w*$")

# Interactive roles, which must have an accessible name.
CONTROLS = {
    Atspi.Role.PUSH_BUTTON, Atspi.Role.TOGGLE_BUTTON, Atspi.Role.CHECK_BOX, Atspi.Role.RADIO_BUTTON,
    Atspi.Role.TEXT, Atspi.Role.ENTRY, Atspi.Role.PASSWORD_TEXT, Atspi.Role.SPIN_BUTTON,
    Atspi.Role.COMBO_BOX, Atspi.Role.MENU_ITEM, Atspi.Role.SLIDER, Atspi.Role.LINK,
    Atspi.Role.PAGE_TAB, Atspi.Role.TABLE, Atspi.Role.TREE_TABLE,
}


def wait_for(what, condition):
    """Polls `condition` and returns its first true value."""
    deadline = time.monotonic() + TIMEOUT_S
    while time.monotonic() < deadline:
        result = condition()
        if result:
            return result
        time.sleep(0.1)
    raise AssertionError(f"never came: {what}")


def autostart_command(home):
    """Returns the command in the autostart file."""
    path = f"{home}/.config/autostart/org.infinitygrid.Host.desktop"
    wait_for("an entry for autostart", lambda: os.path.exists(path))
    subprocess.run(["desktop-file-validate", path], check=True)
    entry = configparser.ConfigParser(interpolation=None)
    entry.optionxform = str
    entry.read(path, encoding="utf-8")
    return shlex.split(entry["Desktop Entry"]["Exec"])


class Steps:
    """Reports each step as a TAP line, continuing from `number`. The first failure ends the
    test."""

    def __init__(self, number=0):
        self.number = number

    @contextlib.contextmanager
    def step(self, name):
        try:
            yield
        except BaseException:
            print(f"not ok {self.number + 1} {name}", flush=True)
            raise
        self.number += 1
        print(f"ok {self.number} {name}", flush=True)


def children(node):
    """Returns the children of an accessible, or none if it has disappeared."""
    try:
        return [child for child in (node.get_child_at_index(i) for i in range(node.get_child_count()))
                if child]
    except gi.repository.GLib.Error:
        return []


def has_state(node, state):
    try:
        return node.get_state_set().contains(state)
    except gi.repository.GLib.Error:
        return False


def is_showing(node):
    try:
        states = node.get_state_set()
        return states.contains(Atspi.StateType.SHOWING) or states.contains(Atspi.StateType.VISIBLE)
    except gi.repository.GLib.Error:
        return False


def walk(node):
    """Iterates over an accessible and its visible descendants."""
    yield node
    for child in children(node):
        if is_showing(child):
            yield from walk(child)


def name_of(node):
    """Returns the accessible name, or "". Removes GTK's duplicate mnemonic label and its
    fallback to the class name."""
    if not node:
        return ""
    try:
        name = (node.get_name() or "").replace("_", "")
        half = len(name) // 2
        if name[half:half + 1] == " " and name[:half] == name[half + 1:]:
            name = name[:half]
        return "" if CLASS_NAME.match(name) else name
    except gi.repository.GLib.Error:
        return ""


def role_of(node):
    if not node:
        return Atspi.Role.INVALID
    try:
        return node.get_role()
    except gi.repository.GLib.Error:
        return Atspi.Role.INVALID


def _wait_for_display():
    """Waits for the X server, because xvfb-run does not always do so."""
    number = os.environ["DISPLAY"].lstrip(":").split(".")[0]
    deadline = time.monotonic() + TIMEOUT_S
    while time.monotonic() < deadline:
        with socket.socket(socket.AF_UNIX) as display:
            if display.connect_ex(f"/tmp/.X11-unix/X{number}") == 0:
                return
        time.sleep(0.1)
    raise AssertionError("there is no display")


class App:
    """A context manager that runs `command`. With `is_hidden`, it does not wait for a window."""

    def __init__(self, command, environment, is_hidden=False):
        self.command = command
        self.is_hidden = is_hidden
        # Check for criticals at exit. If they were fatal, the first would hide the others.
        self.environment = {**os.environ, **environment, "G_DEBUG": ""}
        self.errors = None
        self.process = None
        self.root = None

    def __enter__(self):
        _wait_for_display()
        self.errors = tempfile.TemporaryFile(mode="w+", encoding="utf-8", errors="replace")
        self.process = subprocess.Popen(self.command, env=self.environment, stderr=self.errors)
        if not self.is_hidden:
            self.await_window()
        return self

    def await_window(self):
        self.root = self.wait("the app in the accessible tree", self.find_root)

    def __exit__(self, failure, *_):
        self.process.terminate()
        try:
            self.process.wait(10)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        with self.errors:
            self.errors.seek(0)
            errors = self.errors.read()
        print(errors, end="", file=sys.stderr, flush=True)
        criticals = [line for line in errors.splitlines() if "-CRITICAL **" in line]
        if criticals and not failure:
            raise AssertionError("\n".join(criticals))

    def find_root(self):
        desktop = Atspi.get_desktop(0)
        for app in children(desktop):
            try:
                if app.get_process_id() == self.process.pid:
                    return app
            except gi.repository.GLib.Error:
                pass
        return None

    def clear_cache(self):
        """Skips the root: GTK 4.8 may announce it as its own child, and clearing is recursive."""
        for window in children(self.root) if self.root else []:
            window.clear_cache()

    def wait(self, what, condition):
        """Polls `condition` and returns its first true value."""
        deadline = time.monotonic() + TIMEOUT_S
        is_last = False
        while not is_last:
            # Querying a destroyed object can use up the whole timeout, so always poll once more.
            is_last = time.monotonic() > deadline
            # The AT-SPI cache is not always invalidated when the tree changes.
            self.clear_cache()
            result = condition()
            if result:
                return result
            if self.process.poll() is not None:
                raise AssertionError(f"the app ended with {self.process.returncode}")
            time.sleep(0.1)
        seen = "\n".join(self.describe())
        raise AssertionError(f"never came: {what}; there is\n{seen}")

    def describe(self):
        return [f"  {role_of(node).value_nick}: {name_of(node)}" for node in walk(self.root)
                if name_of(node)] if self.root else []

    def find(self, name, roles=None):
        for node in walk(self.root):
            if name_of(node) == name and (roles is None or role_of(node) in roles):
                return node
        return None

    def texts(self):
        """Returns all visible accessible names."""
        return [name_of(node) for node in walk(self.root) if name_of(node)]

    def shows(self, text):
        return any(text in said for said in self.texts())

    def wait_shows(self, text):
        self.wait(f"“{text}”", lambda: self.shows(text))

    def is_disabled(self, name):
        """Returns whether the named control is visible but insensitive."""
        node = self.find(name, CONTROLS)
        return bool(node) and not node.get_state_set().contains(Atspi.StateType.SENSITIVE)

    def press(self, name):
        """Presses the named button, tab or switch once it is sensitive."""
        def pressed():
            for node in walk(self.root):
                if name_of(node) != name or role_of(node) not in CONTROLS:
                    continue
                action = node.get_action_iface()
                if (action and action.get_n_actions()
                        and node.get_state_set().contains(Atspi.StateType.SENSITIVE)):
                    return action.do_action(0)
            return False
        self.wait(f"a button “{name}”", pressed)

    def activate_row(self, name):
        """Moves to the named list row with the keyboard and activates it."""
        self.wait(f"a row “{name}”", lambda: self.find(name, {Atspi.Role.LIST_ITEM}))
        for _ in range(MOST_ROWS):
            before = self.focused()
            if name_of(before) == name:
                self.key(KEY_RETURN)
                return
            # Use Down within lists and Tab elsewhere. In the sidebar, Down would change the page.
            in_list = (role_of(before) == Atspi.Role.LIST_ITEM
                       and name_of(before.get_parent()) != "Pages")
            self.key(KEY_DOWN if in_list else KEY_TAB)
            self.wait("another focus", lambda: self.focused() != before)
        raise AssertionError(f"the keyboard does not lead to “{name}”")

    def select(self, list_name, name):
        """Selects the named item in a list."""
        def selected():
            node = self.find(list_name, {Atspi.Role.LIST})
            names = [name_of(child) for child in children(node)] if node else []
            return name in names and node.get_selection_iface().select_child(names.index(name))
        self.wait(f"an item “{name}” of “{list_name}”", selected)

    def focused(self):
        """Returns the accessible that has the keyboard focus."""
        windows = [window for window in children(self.root) if has_state(window, Atspi.StateType.ACTIVE)]
        return next((node for window in windows for node in walk(window)
                     if has_state(node, Atspi.StateType.FOCUSED)), None)

    def key(self, keyval):
        """Sends a key press to the focused widget."""
        assert Atspi.generate_keyboard_event(keyval, None, Atspi.KeySynthType.SYM)

    def enter(self, text):
        """Types ASCII text and Enter into the focused widget, as real key events."""
        for keyval in (*text.encode("ascii"), KEY_RETURN):
            self.key(keyval)

    def read(self, name):
        """Returns the text of the named entry."""
        for node in walk(self.root):
            if name_of(node) != name:
                continue
            for inner in walk(node):
                text = self.read_entry(inner)
                if text is not None:
                    return text
        return None

    def register(self, passphrase, remember=False):
        """Registers an identity on the welcome page of either app."""
        self.type("Passphrase (Optional)", passphrase)
        self.type("Confirm Passphrase", passphrase)
        if remember:
            self.press("Remember Passphrase")
        self.press("Register")
        self.wait_signed_in()

    def wait_signed_in(self):
        self.wait("the sidebar", lambda: self.find("Pages"))

    def create_grid(self, is_shared=True):
        """Creates the first invite, and so a grid with the default name. Returns the invite's code."""
        self.wait_shows("solo · 1 node")
        self.press("Main Menu")
        self.press("Invite Nodes")
        if not is_shared:
            self.press("Run Other People’s Jobs")
        self.press("Create Invite")
        self.press("I Saved the Key")
        if is_shared:
            self.press("Start at Login")
        return self.wait("the code", lambda: next(
            (text for text in self.texts() if re.fullmatch(r"\w{4}-\w{4}-\w{4}", text)), None))

    def close_invite(self):
        window = self.wait("the Invite dialog", lambda: next(
            (window for window in children(self.root) if name_of(window) == "Invite Nodes"), None))
        close = self.wait("its Close button", lambda: next(
            (node for node in walk(window) if name_of(node) == "Close" and role_of(node) in CONTROLS), None))
        close.get_action_iface().do_action(0)
        self.wait("no Invite dialog", lambda: not self.find("Copy Link"))

    def type_location(self, title, path):
        """Enters a path in the named file chooser. Typing "/" opens its location entry."""
        dialog = self.wait(f"a dialog “{title}” with the focus", lambda: next(
            (window for window in children(self.root) if name_of(window) == title
             and any(has_state(node, Atspi.StateType.FOCUSED) for node in walk(window))), None))
        self.key(ord("/"))
        entry = self.wait("an entry with a slash", lambda: next(
            (node for node in walk(dialog) if self.read_entry(node) == "/"), None))
        entry.get_editable_text_iface().set_text_contents(path)

    @staticmethod
    def read_entry(node):
        text = node.get_text_iface()
        return Atspi.Text.get_text(text, 0, text.get_character_count()) if text and node.get_editable_text_iface() else None

    def choose(self, name, item):
        """Selects `item` in the named drop-down row."""
        self.press(name)
        self.wait(f"“{item}” to choose", lambda: self.find(item))
        self.go_to(item)
        # With GTK 4.18, the focused item is not always the selected one.
        row = self.focused()
        selection = row.get_parent().get_selection_iface() if role_of(row) == Atspi.Role.LIST_ITEM else None
        if selection and not has_state(row, Atspi.StateType.SELECTED):
            selection.select_child(row.get_index_in_parent())
        self.key(KEY_RETURN)

    def go_to(self, text):
        """Moves the focus to the widget that shows `text`, using Down and Tab."""
        onward = KEY_DOWN
        for _ in range(MOST_ROWS):
            before = self.focused()
            if role_of(before) == Atspi.Role.SCROLL_PANE:
                onward = KEY_TAB  # With GTK 4.18, Down does not enter a table.
            elif before and text in [name_of(node) for node in walk(before)]:
                return
            self.key(onward)
            if not self.has_moved(before):
                self.key(KEY_TAB)
                self.wait("another focus", lambda: self.focused() != before)
        raise AssertionError(f"the keyboard does not lead to “{text}”")

    def tab_to(self, name):
        """Moves the focus with Tab only, because arrow keys would change spin buttons."""
        for _ in range(MOST_ROWS):
            before = self.focused()
            if name_of(before) == name:
                return
            self.key(KEY_TAB)
            self.has_moved(before)
        raise AssertionError(f"Tab does not lead to “{name}”")

    def has_moved(self, before):
        """Returns whether the focus leaves `before` within a second."""
        deadline = time.monotonic() + 1
        while time.monotonic() < deadline:
            if self.focused() != before:
                return True
            time.sleep(0.1)
        return False

    def set_number(self, name, value):
        """Sets the value of the named spin button."""
        node = self.wait(f"a number “{name}”", lambda: self.find(name, {Atspi.Role.SPIN_BUTTON}))
        assert node.get_value_iface().set_current_value(value)

    def type(self, name, text):
        """Fills in the named entry, preferring the newest window."""
        def typed():
            for node in (node for window in reversed(children(self.root)) for node in walk(window)):
                if name_of(node) != name:
                    continue
                for inner in walk(node):
                    editable = inner.get_editable_text_iface()
                    if editable:
                        return editable.set_text_contents(text)
            return False
        self.wait(f"an entry “{name}”", typed)

    def ask_for_closed_window(self):
        """Requests a window index past the end, as a screen reader does when a dialog has just
        closed."""
        self.clear_cache()
        self.root.get_child_at_index(self.root.get_child_count())
        assert self.process.poll() is None, f"the app ended with {self.process.returncode}"

    def unnamed(self):
        """Lists the controls that have no accessible name."""
        self.clear_cache()
        return [f"{role_of(node).value_nick} below “{name_of(node.get_parent())}”"
                for node in walk(self.root)
                if role_of(node) in CONTROLS and not name_of(node).strip()]


@contextlib.contextmanager
def serve_contract(program, home, *options):
    """Runs a mock infinityd in `home` and yields its process."""
    process = subprocess.Popen([program, *options], env={**os.environ, "INFINITY_HOME": home})
    try:
        yield process
    finally:
        process.terminate()
        process.wait()


class AccessibleReport:
    """Prints a TAP line per page, which fails if a control is unnamed or the app crashes."""

    def __init__(self):
        self.number = 0
        self.failed = False

    def check(self, app, screen):
        self.number += 1
        app.ask_for_closed_window()
        unnamed = app.unnamed()
        print(f"{'not ok' if unnamed else 'ok'} {self.number} {screen}", flush=True)
        for line in unnamed:
            print(f"# {line}")
        self.failed |= bool(unnamed)
