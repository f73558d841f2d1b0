#!/usr/bin/env python3
"""Checks that every method in org.infinitygrid.xml has a handler with the right signature.

The tables in daemon/api/bus cast their functions with G_CALLBACK, so the compiler checks neither. The
signatures are described in daemon/api/bus/inf-bus-method.h.
"""
import re
import sys
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[4]
C_TYPES = {"s": "const char *", "as": "const char *const *", "b": "gboolean", "u": "guint",
           "x": "gint64", "t": "guint64"}


def read_functions(text):
    """Maps the name of each function in TEXT to its return type and parameter types."""
    return {name: (result, [re.sub(r" ?\w+$", "", " ".join(p.split())) for p in params.split(",")])
            for result, name, params
            in re.findall(r"^(?:static )?(\w.*)\n(\w+) \(([^{;]*)\)\n\{", text, re.M)}


def read_handlers():
    """Maps each "Interface1.Method" to its kind and the signature of its function."""
    public, handlers = {}, {}
    for path in (ROOT / "daemon").rglob("*.c"):
        public.update(read_functions(path.read_text()))
    for path in (ROOT / "daemon/api/bus").glob("*.c"):
        text = path.read_text()
        functions = public | read_functions(text)
        for method, name, kind in re.findall(r'\{ "(\w+)", G_CALLBACK \((\w+)\),?\s*(\w*) ?\}', text):
            key = re.search(r"InfDBus([A-Z][a-z]+1)", text)[1] + "." + method
            assert key not in handlers, f"{key} has two handlers"
            handlers[key] = (kind or "INF_BUS_SYNC", functions[name])
    return handlers


def list_signatures(method, kind):
    """Returns the signatures that a handler of METHOD may have."""
    has_fds = any(a.get("name").endswith("UnixFD") for a in method.findall("annotation"))
    has_result = any(arg.get("direction") == "out" for arg in method.findall("arg"))
    params = ["GUnixFDList *"] if has_fds else []
    params += [C_TYPES.get(arg.get("type"), "GVariant *")
               for arg in method.findall("arg") if arg.get("direction") != "out"]
    if kind != "INF_BUS_SYNC":
        return [("void", ["InfOp *", *params, "GError **"])]
    result = "GVariant *" if has_result else "gboolean"
    return [(result, ["InfNode *", *params, "GError **"]), (result, ["InfNode *", *params])]


def main():
    handlers, problems = read_handlers(), []
    for interface in ElementTree.parse(ROOT / "assets/org.infinitygrid.xml").findall("interface"):
        for method in interface.findall("method"):
            key = interface.get("name").split(".")[-1] + "." + method.get("name")
            if key not in handlers:
                problems.append(f"{key} has no handler")
                continue
            kind, signature = handlers.pop(key)
            expected = list_signatures(method, kind)
            if signature not in expected:
                problems.append(f"{key} needs {expected[0]}, not {signature}")
    problems += [f"{key} is not in the XML" for key in handlers]
    sys.exit("\n".join(problems) or 0)


main()
