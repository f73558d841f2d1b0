"""The programs that growth-functions.sh runs in a lab host: `growth_client.py FUNCTION ARGUMENT…`."""

import importlib
import os
import sys
from xml.etree import ElementTree

import bare_bus
from gi.repository import GLib
from growth_coverage import DBUS_XML


def call(name: str, *words: str) -> None:
    """Calls a D-Bus method and prints a short reply. Arguments other than strings are in GVariant's
    text format."""
    interface, method = name.split(".")
    arguments = ElementTree.parse(DBUS_XML).findall(
        f"interface[@name='org.infinitygrid.{interface}']/method[@name='{method}']/arg[@direction='in']")
    values = [GLib.Variant("s", word) if argument.get("type") == "s" else GLib.Variant.parse(GLib.VariantType(argument.get("type")), word)
              for argument, word in zip(arguments, words, strict=True)]
    reply = bare_bus.Connection().call(bare_bus.encode(interface, method, GLib.Variant.new_tuple(*values)))
    # Unpacking a long reply would take seconds. Errors are short.
    if len(reply) < 4096:
        print(*bare_bus.decode(reply))


def copy_jobs(count: str) -> None:
    importlib.import_module("bench-job-list").multiply(os.environ["INFINITY_HOME"], int(count))


if __name__ == "__main__":
    {"call": call, "copy_jobs": copy_jobs}[sys.argv[1]](*sys.argv[2:])
