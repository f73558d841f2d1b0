"""Runs GUI tests inside a lab and lets them run commands on the other lab machines."""

import json
import os
import re
import subprocess
import sys

ASKED = re.compile(r"^@(\w+) (.*)$")
SESSION = [os.path.join(os.path.dirname(os.path.realpath(__file__)), "session.sh")]


class Lab:
    """The outer side of a lab test. The app runs on one of `hosts` and requests commands on
    other machines through its standard output."""

    def __init__(self, infinity, name, hosts):
        self.infinity = os.path.abspath(infinity)
        self.name = f"{name}-{os.getpid()}"
        self.hosts = hosts

    def _lab(self, *arguments):
        return subprocess.run([self.infinity, "lab", *arguments], stdout=subprocess.PIPE,
                              stdin=subprocess.DEVNULL, text=True, check=True).stdout

    def __enter__(self):
        # Lab hosts have a private /tmp and /home, which may hide the source tree.
        tests = os.path.dirname(os.path.dirname(os.path.realpath(__file__)))
        self._lab("start", "--name", self.name, "--hosts", str(len(self.hosts)), "--share", tests)
        return self

    def __exit__(self, *_):
        self._lab("stop", "--name", self.name)

    def command(self, host, *command):
        return [self.infinity, "lab", "exec", "--name", self.name, host, "--", *command]

    def carry(self, path, source, target):
        """Copies a file from one machine to another."""
        content = subprocess.run(self.command(source, "cat", path), check=True, stdin=subprocess.DEVNULL,
                                 stdout=subprocess.PIPE).stdout
        subprocess.run(self.command(target, "tee", path), check=True, input=content, stdout=subprocess.DEVNULL)

    def serve(self, process):
        """Forwards the inner test's output and runs the commands that it requests."""
        for line in process.stdout:
            asked = ASKED.match(line)
            if not asked:
                print(line, end="", flush=True)
                continue
            done = subprocess.run(self.command(asked[1], *json.loads(asked[2])), check=True,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
            process.stdin.write(json.dumps(done.stdout) + "\n")
            process.stdin.flush()
        return process.wait()

    def drive(self, test, arguments):
        """Starts the lab and reruns `test` on the first machine with --inside and the program
        paths in `arguments`."""
        with self:
            return self.drive_on(self.hosts[0], test, "--inside", arguments)

    def drive_on(self, host, test, option, arguments):
        """Runs `test` on `host` in a lab that is already started."""
        # Use the same interpreter, which has the GObject bindings.
        inside = [*SESSION, sys.executable, os.path.abspath(test), option,
                  *[os.path.abspath(argument) for argument in arguments]]
        with subprocess.Popen(self.command(host, *inside), stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as process:
            return self.serve(process)


class Machines:
    """The inner side of a lab test, running on the machine `here`."""

    def __init__(self, infinity, here):
        self.infinity = infinity
        self.here = here

    def on(self, host, *command):
        if host == self.here:
            return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  text=True, check=True).stdout
        print(f"@{host} {json.dumps(command)}", flush=True)
        return json.loads(sys.stdin.readline())

    def infinity_on(self, host, *arguments):
        return self.on(host, self.infinity, *arguments)
