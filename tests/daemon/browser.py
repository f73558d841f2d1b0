"""Drives a headless Chromium through chromedriver (W3C WebDriver and DevTools commands)."""

import base64
import contextlib
import json
import os
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

TIMEOUT_S = 60


def is_there():
    return shutil.which("chromedriver") is not None and shutil.which("chromium") is not None


class Browser:
    def __init__(self):
        self.profile = tempfile.mkdtemp(prefix="infinity-browser-")
        # Without IPv6, chromedriver does not report the port that it chose, so reserve one for it.
        with socket.socket() as reserved:
            reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            reserved.bind(("127.0.0.1", 0))
            port = reserved.getsockname()[1]
            self.driver = subprocess.Popen(["chromedriver", f"--port={port}"], stdout=subprocess.PIPE,
                                           stderr=subprocess.DEVNULL, text=True, env={**os.environ, "HOME": self.profile})
            assert any("started successfully" in line for line in self.driver.stdout)
        self.address = f"http://127.0.0.1:{port}/session"
        arguments = ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
                     "--ignore-certificate-errors", f"--user-data-dir={self.profile}/data"]
        options = {"args": arguments, "binary": shutil.which("chromium")}
        answer = self.call("", capabilities={"alwaysMatch": {
            "goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL"}}})
        self.address += "/" + answer["sessionId"]

    def call(self, path, method="POST", **arguments):
        data = json.dumps(arguments).encode() if method == "POST" else None
        request = urllib.request.Request(self.address + path, data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.urlopen(request, timeout=TIMEOUT_S) as answer:
            return json.load(answer)["value"]

    def command(self, name, **parameters):
        return self.call("/goog/cdp/execute", cmd=name, params=parameters)

    def open(self, address):
        self.call("/url", url=address)

    def run(self, script):
        return self.call("/execute/sync", script=script, args=[])

    def wait_for(self, script):
        """Polls until the script returns a true value, and returns that value."""
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            with contextlib.suppress(urllib.error.HTTPError):  # between two pages
                if found := self.run(script):
                    return found
            assert time.monotonic() < deadline, f"never: {script}\n{self.run('return document.body.innerText')}"
            time.sleep(0.02)

    def look(self, width, height, scheme):
        self.command("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1,
                     mobile=width < 600)
        self.command("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def save_picture(self, path):
        with open(path, "wb") as file:
            file.write(base64.b64decode(self.command("Page.captureScreenshot", captureBeyondViewport=True)["data"]))

    def read_complaints(self):
        return [entry["message"] for entry in self.call("/se/log", type="browser")
                if entry["level"] in ("SEVERE", "WARNING")]

    def close(self):
        try:
            self.call("", method="DELETE")
        finally:
            self.driver.terminate()
            self.driver.wait(TIMEOUT_S)
            self.driver.stdout.close()
            shutil.rmtree(self.profile, ignore_errors=True)
