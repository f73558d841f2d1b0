"""A lab grid on which tests type array commands, hold tasks and inject faults."""

import collections
import contextlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import time

import terminal
from dht_grid import STATE_DIR, poll
from lab_grid import SUBMITTER, LabGrid

COMMAND_TIMEOUT_S = 180
END_OF_INPUT = "\x04"
# A task waits in this command until the test releases it. The second argument identifies the task.
HOLD = "{ sleep 1h $SLURM_ARRAY_TASK_ID || true; }"

Held = collections.namedtuple("Held", "index host pid")


def expect(found, expected):
    assert found == expected, f"expected {expected!r:.2000}, found {found!r:.2000}"


def await_value(function, expected):
    poll(lambda: function() == expected, lambda: f"expected {expected!r:.2000}, found {function()!r:.2000}")


def numbers(first, last):
    return list(range(first, last + 1))


class ArrayGrid(LabGrid):
    """Each host has two slots. Commands run in `folder`."""

    def __init__(self, n_hosts, routers=(), bare=False):
        super().__init__(sys.argv[1], n_hosts + 1, policy=["--slots", "2"], routers=routers, bare=bare)
        self.folder = None

    def _prepare(self):
        """Keeps the last host out of the grid, so that it can join later."""
        self.hosts.pop()
        self.n_hosts -= 1
        super()._prepare()

    def join(self, host, has_other_disk=False):
        """With `has_other_disk`, the host keeps its jobs on a tmpfs, which lists folders in another order than
        the disk that the other hosts share. Such a host cannot be booted again."""
        if has_other_disk:
            self.type(f"mkdir -p {STATE_DIR}; mount -t tmpfs -o mode=0700 tmpfs {STATE_DIR}", host)
        token = self.type("infinity grid invite").split()[0]
        self.type(f"infinity host set --slots 2; infinity grid join {token} --node-name {host}", host)
        self.hosts.append(host)

    def __exit__(self, kind=None, *rest):
        for host in self.hosts if kind and self.folder else ():
            with contextlib.suppress(SystemExit, AssertionError):
                print(f"--- {host}\n" + self.type(f"tail -50 {STATE_DIR}/daemon.log; infinity jobs; infinity host leases",
                                                  host), file=sys.stderr)
        super().__exit__()

    def use_folder(self, name):
        self.folder = pathlib.Path(self.directory, name)
        self.folder.mkdir()

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")

    def script(self, name, text):
        self.write(name, f"#!/bin/sh\n{text}\n")
        (self.folder / name).chmod(0o755)

    def read(self, name):
        return (self.folder / name).read_text(encoding="utf-8")

    def read_all(self, pattern):
        return {str(path.relative_to(self.folder)): self.read(path) for path in self.folder.glob(pattern)}

    def type(self, line, host=SUBMITTER, status=0):
        """Checks the exit status of a shell command, and returns its standard output."""
        done = subprocess.run(self.command(host, "sh", "-ec", f'PATH=$PATH:${{0%/*}}; cd "$1"; {line}', self.infinity,
                                           str(self.folder)), stdin=subprocess.DEVNULL, capture_output=True,
                              encoding="utf-8", timeout=COMMAND_TIMEOUT_S, check=False, start_new_session=True)
        assert done.returncode == status, f"{line}: status {done.returncode}\n{done.stdout[-2000:]}{done.stderr}"
        return done.stdout

    def converse(self, respond, line, status=0):
        return terminal.converse(self, SUBMITTER, self.folder, line, respond, status)

    def answer(self, reply, line, status=0):
        """Like converse(), but answers the questions with the shell words in `reply`, and then ends the input."""
        lines = (f"{word}\n" for word in shlex.split(reply))
        return self.converse(lambda _: next(lines, END_OF_INPUT), line, status)

    def list_offers(self, arguments, first="true"):
        """Returns the paths that a job would be refused for."""
        preview = json.loads(self.type(f"{first}; infinity run --dry-run --json {arguments}"))
        return sorted(offer["path"] for offer in preview["offers"] if not offer["approved"])

    def find_answer(self, line):
        """Returns the command in the refusal of a job that has no terminal to ask on."""
        printed = self.type(f"{line} 2>&1", status=125)
        commands = re.findall("run: (infinity places add .*)", printed)
        assert len(commands) == 1, printed
        return commands[0]

    def query(self, arguments, host=SUBMITTER):
        return json.loads(self.type(f"infinity {arguments} --json", host))

    def count(self, job, state):
        return self.query(f"job show {job}")["array"][state]

    def tasks(self, job, key):
        return [task[key] for task in self.query(f"job tasks {job}")]

    def set_hosting(self, host, is_hosting):
        self.type(f"infinity host {'start' if is_hosting else 'stop'}", host)
        if host != SUBMITTER:
            await_value(lambda: [peer["hosting"] for peer in self.query("peers") if peer["name"] == host], [is_hosting])

    def set_load(self, host, cpu_percent, memory_percent=0):
        """Sets how much of the host its owner seems to use."""
        self.type(f'echo {cpu_percent} {memory_percent} >"$INFINITY_LOAD.new"; mv "$INFINITY_LOAD.new" "$INFINITY_LOAD"', host)

    def held(self, *hosts):
        """Returns the tasks that wait in HOLD on these hosts or on all, by index."""
        return sorted(Held(int(line.split()[-1]), host, line.split()[0]) for host in hosts or self.hosts
                      for line in self.type("pgrep -afx 'sleep 1h [0-9]+' || true", host).splitlines())

    def await_held(self, n_tasks, *hosts):
        await_value(lambda: len(self.held(*hosts)), n_tasks)
        return self.held(*hosts)

    def release(self, tasks):
        for task in tasks:
            # Shells print no message for this signal.
            self.type(f"kill -PIPE {task.pid} || true", task.host)

    def finish(self, job, status=0):
        """Releases all tasks until the job has ended."""
        poll(lambda: self.release(self.held()) or self.query(f"job show {job}")["state"] in ("done", "failed"),
             lambda: self.query(f"job show {job}"))
        self.type(f"infinity job wait {job}", status=status)

    def await_settled(self):
        """Waits until no credits are reserved, and the hosts have earned what was paid."""
        def sum_accounts():
            accounts = [self.query("credits", host) for host in self.hosts]
            return (sum(account["escrowed"] for account in accounts),
                    sum(account["paid"] - account["earned"] for account in accounts))

        await_value(sum_accounts, (0, 0))


def add_scratch(grid):
    """Gives the submitter a root directory of its own, because the lab shares that of the real machine."""
    grid.type("""mkdir /run/root; mount -t tmpfs -o mode=755 tmpfs /run/root; mount --make-unbindable /run/root; cd /run/root
        for top in /*; do
            if [ $top = /scratch ]; then continue
            elif [ -L $top ]; then cp -P $top .
            elif [ -d $top ]; then mkdir .$top; mount --rbind $top .$top
            fi
        done
        mkdir -m 1777 scratch; mkdir old; mount --make-private .; /usr/sbin/pivot_root . old""")


def run_cases(groups, n_hosts, routers=(), bare=False):
    """Runs the groups and cases named on the command line, or all, in one grid, and prints TAP."""
    cases = [case for name, group in groups.items() for case in group
             if {name, case.__name__} & set(sys.argv[2:] or groups)]
    assert cases, "no such case"
    os.environ["PATH"] = "/usr/bin:/usr/sbin"
    print(f"1..{len(cases)}")
    with ArrayGrid(n_hosts, routers, bare) as grid:
        for number, case in enumerate(cases, 1):
            began = time.monotonic()
            grid.use_folder(case.__name__)
            reason = case(grid)
            skip = f" # SKIP {reason}" if isinstance(reason, str) else ""
            print(f"ok {number} {case.__name__}{skip}\n# {time.monotonic() - began:.1f} s", flush=True)
        grid.await_settled()
