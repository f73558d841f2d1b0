"""Helpers that run a task under mpiexec in a temporary directory."""

import atexit
import os
import subprocess
import sys
import tempfile
import time
import unittest

sys.set_int_max_str_digits(0)
BUILD_DIR = os.environ["INFINITY_TEST_ROOT"]
# Use a private TMPDIR. On exit, mpiexec removes a shared directory in /tmp that another test's
# mpiexec may be about to use.
SCRATCH = tempfile.TemporaryDirectory(prefix="inf-mpi-")
atexit.register(SCRATCH.cleanup)
# Open MPI never frees some memory, so leak checks are left to the unit tests.
ENVIRONMENT = dict(os.environ, ASAN_OPTIONS="detect_leaks=0", TMPDIR=SCRATCH.name)
# Without this, mpiexec waits a second after a rank fails before it kills the others.
QUICK_ENVIRONMENT = dict(ENVIRONMENT, OMPI_MCA_odls_base_sigkill_timeout="0")


def command(n_ranks, program, *options):
    as_root = ["--allow-run-as-root"] if os.geteuid() == 0 else []
    path = os.path.join(BUILD_DIR, "tasks", program)
    return ["mpiexec", *as_root, "--oversubscribe", "-np", str(n_ranks), path, *options]


class TaskCase(unittest.TestCase):
    """A test case with a temporary directory in which to run tasks."""

    def setUp(self):
        self.directory = tempfile.TemporaryDirectory(prefix="inf-tasks-")
        self.addCleanup(self.directory.cleanup)

    def path(self, name):
        return os.path.join(self.directory.name, name)

    def write(self, name, contents):
        if isinstance(contents, str):
            contents = contents.encode()
        with open(self.path(name), "wb") as file:
            file.write(contents)

    def read(self, name):
        with open(self.path(name), encoding="ascii") as file:
            return file.read()

    def files(self):
        return sorted(os.listdir(self.directory.name))

    def start(self, n_ranks, program, *options):
        return subprocess.Popen(command(n_ranks, program, *options), cwd=self.directory.name,
                                env=ENVIRONMENT, text=True, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run_task(self, n_ranks, program, *options, text=None):
        """Runs a task to completion, with `text` as its standard input."""
        stdin = {"stdin": subprocess.DEVNULL} if text is None else {"input": text}
        return subprocess.run(command(n_ranks, program, *options), cwd=self.directory.name,
                              env=QUICK_ENVIRONMENT, text=True, capture_output=True, timeout=60, **stdin)

    def succeed(self, n_ranks, program, *options):
        done = self.run_task(n_ranks, program, *options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def wait_until(self, condition, what):
        deadline = time.monotonic() + 20
        while not condition():
            self.assertLess(time.monotonic(), deadline, f"timed out waiting for {what}")
            time.sleep(0.01)

    def ranks(self):
        """Returns the pids of the task processes in this test's directory."""
        found = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                is_here = os.readlink(f"/proc/{pid}/cwd") == os.path.realpath(self.directory.name)
                program = os.readlink(f"/proc/{pid}/exe")
            except OSError:
                continue
            if is_here and os.path.dirname(program) == os.path.join(BUILD_DIR, "tasks"):
                found.append(int(pid))
        return found
