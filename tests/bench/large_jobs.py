"""One node with large jobs, and what its commands cost."""

import contextlib
import dataclasses
import http.client
import os
import pathlib
import socket
import sqlite3
import struct
import subprocess
import tempfile
import urllib.parse
from collections.abc import Callable, Iterator

from lab_grid import core_seconds, run

WRITER = """#include <stdio.h>
#include <stdlib.h>
int main (int argc, char **argv)
{
  char name[32];
  for (int i = 0; i < atoi (argv[1]); i++)
    {
      sprintf (name, "out-%d.txt", i);
      FILE *file = fopen (name, "w");
      fprintf (file, "%2000d\\n", i);
      fclose (file);
    }
}
"""
# The start of InfTaskRow: run_us, position, batch, the log's start and end, attempt, host, exit status, state, stop.
TASK_ROW = struct.Struct("=qIIIIHHhBB")
TASK_DONE = 2
TASKS_PER_COMMIT = 1000


@dataclasses.dataclass
class Cost:
    cpu_s: float  # of the client and the daemon
    client_mib: float  # at its peak
    daemon_mib: float  # at its peak, above the start


class Node:
    def __init__(self, build_dir: str, folder: str) -> None:
        self.program = os.path.abspath(os.path.join(build_dir, "cli", "infinity"))
        self.folder = pathlib.Path(folder)
        self.home = self.folder / "home"
        self.environment = dict(os.environ, INFINITY_HOME=str(self.home))

    def run(self, *words: str, project: str = "") -> str:
        return run([self.program, *words], cwd=self.folder / project, env=self.environment).strip()

    def restart(self) -> None:
        self.run("daemon", "stop")
        self.run("daemon", "start")

    def find_daemon(self) -> int:
        with socket.socket(socket.AF_UNIX) as bus:
            bus.connect(str(self.home / "bus"))
            return struct.unpack("3i", bus.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]

    def add_project(self, name: str) -> pathlib.Path:
        project = self.folder / name
        project.mkdir()
        subprocess.run(["cc", "-x", "c", "-static", "-s", "-o", project / "write", "-"], input=WRITER, text=True,
                       check=True)
        return project

    def write_outputs(self, name: str, n_outputs: int, overwrites: bool = False) -> None:
        """Runs the job `name` in a new project."""
        project = self.add_project(name)
        if overwrites:
            for i in range(n_outputs):
                (project / f"out-{i}.txt").write_text("old\n")
        self.run("run", "--name", name, "--input", ".", "./write", str(n_outputs), project=name)
        assert int((project / f"out-{n_outputs - 1}.txt").read_text()) == n_outputs - 1

    def add_finished_array(self, name: str, n_tasks: int) -> None:
        """Cancels an array, and then writes an answer for each task to its journal. Running a
        million tasks would take a quarter of an hour."""
        self.add_project(name)
        self.run("submit", "--name", name, "--sweep", "gamma=1-100", "--sweep", f"omega=1-{n_tasks // 100}",
                 "./write", "0", "{gamma}", "{omega}", project=name)
        self.run("job", "cancel", name)
        self.run("daemon", "stop")
        with contextlib.closing(sqlite3.connect(self.home / "jobs.db")) as db, db:
            (job,) = db.execute("SELECT id FROM jobs WHERE name LIKE ?", [name + "%"]).fetchone()
            for first in range(0, n_tasks, TASKS_PER_COMMIT):
                positions = range(first, min(first + TASKS_PER_COMMIT, n_tasks))
                record = b"".join(TASK_ROW.pack(5000, i, 0, 0, 0, 1, 0, 0, TASK_DONE, 0) for i in positions)
                lines = "".join(f"amplitude = {i / 8} power = {i} W\0" for i in positions).encode()
                db.execute("INSERT INTO tasks VALUES (NULL, ?, ?, ?)", [job, record, lines])
        self.run("daemon", "start")

    def open_web(self) -> Callable[[str], bytes]:
        """Returns a function that gets a path."""
        address = urllib.parse.urlsplit(self.run("web", "address")).netloc
        headers = {"Authorization": "Bearer " + self.run("web", "token")}

        def get(path: str) -> bytes:
            with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
                connection.request("GET", path, headers=headers)
                response = connection.getresponse()
                assert response.status == 200, response.read()
                return response.read()

        return get

    def measure(self, work: Callable[[], tuple[float, float]]) -> Cost:
        """`work` returns the client's processor time and peak memory."""
        pid = self.find_daemon()
        pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")
        before_mib, before_s = read_memory_mib(pid, "VmRSS"), core_seconds(pid)
        client_s, client_mib = work()
        return Cost(client_s + core_seconds(pid) - before_s, client_mib, read_memory_mib(pid, "VmHWM") - before_mib)

    def measure_command(self, *words: str, project: str = "", on_line: Callable[[bytes], None] = len) -> Cost:
        """A child of Python would inherit its peak memory, so GNU time starts the command."""
        def work() -> tuple[float, float]:
            report = self.folder / "time.txt"
            with subprocess.Popen(["time", "-f", "%M", "-o", report, self.program, *words], cwd=self.folder / project,
                                  env=self.environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL) as command:
                for line in command.stdout:
                    on_line(line)
                _, status, usage = os.wait4(command.pid, 0)
            assert status == 0, words
            return usage.ru_utime + usage.ru_stime, int(report.read_text()) / 1024

        return self.measure(work)


def read_memory_mib(pid: int, field: str) -> float:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(field + ":")) / 1024


@contextlib.contextmanager
def start_node(build_dir: str) -> Iterator[Node]:
    with tempfile.TemporaryDirectory(prefix="inf-large-") as folder:
        node = Node(build_dir, folder)
        node.home.mkdir()
        (node.home / "settings.ini").write_text("[node]\nport=0\n[web]\nport=0\n")
        node.run("daemon", "start")
        try:
            yield node
        finally:
            node.run("daemon", "stop")
