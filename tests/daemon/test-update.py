#!/usr/bin/env python3
"""When its executable is replaced, a node restarts in the same process and stays in its grid.

usage: test-update.py INFINITYD INFINITY"""

import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time

TIMEOUT_S = 60


def wait_for(what, condition):
    end = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < end, f"never came true: {what}"
        time.sleep(0.05)


def test(infinityd, infinity, work):
    program = os.path.join(work, "infinityd")
    environment = dict(os.environ, INFINITY_HOME=os.path.join(work, "state"))
    helpers = os.path.join(os.environ["INFINITY_TEST_ROOT"], "grid")
    environment.update(INFINITY_LIBEXEC_DIR=helpers, INFINITY_DATA_DIR=os.environ["INFINITY_TEST_ROOT"])

    def call(*arguments):
        return subprocess.run([infinity, *arguments], env=environment, stdout=subprocess.PIPE, check=False, timeout=TIMEOUT_S)

    def status():
        answer = call("status", "--json")
        return json.loads(answer.stdout) if answer.returncode == 0 else {}

    shutil.copy(infinityd, program)
    with subprocess.Popen([program], env=environment, stdin=subprocess.DEVNULL) as node:
        try:
            wait_for("the node responds", lambda: os.path.exists(os.path.join(work, "state", "bus")))
            assert call("grid", "create", "lab").returncode == 0
            before = status()
            shutil.copy(infinityd, program + ".new")
            new = os.stat(program + ".new").st_ino
            os.replace(program + ".new", program)
            wait_for("the new program runs", lambda: os.stat(f"/proc/{node.pid}/exe").st_ino == new)
            wait_for("it is in its grid", lambda: status().get("grid") == "lab")
            assert status()["id"] == before["id"]
        finally:
            node.send_signal(signal.SIGTERM)
        assert node.wait(TIMEOUT_S) == 0


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        test(sys.argv[1], sys.argv[2], directory)
