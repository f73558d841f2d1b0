"""Labs and grids for the benchmarks that run full nodes."""

import ctypes
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

AGREEMENT_TIMEOUT_S = 90
SUBMITTER = "oak"
HOME = "/home/owner"
PORT = 7848
TCP_ESTABLISHED = "01"


def run(command, text_input="", **options):
    """Returns the command's output. If the command fails, prints its output and exits."""
    done = subprocess.run(command, input=text_input, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True, check=False, **options)
    if done.returncode != 0:
        sys.exit(f"{' '.join(command)}: exit status {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def preload(library):
    """Returns the arguments of `env` that preload a library. LD_PRELOAD cannot hold a path with a
    space."""
    return [f"LD_LIBRARY_PATH={os.path.dirname(library)}", f"LD_PRELOAD={os.path.basename(library)}"]


def core_seconds(pid):
    """Returns the user and system CPU time of a process, including threads that have exited. Uses
    its CPU clock, because /proc/PID/stat has only 10 ms resolution."""
    clock = ctypes.c_int()
    error = ctypes.CDLL(None).clock_getcpuclockid(int(pid), ctypes.byref(clock))
    if error:
        raise OSError(error, os.strerror(error))
    return time.clock_gettime(clock.value)


def _exit_on_signal(number, _):
    """Exits by raising SystemExit, so that the `with` block stops the lab. Further signals are
    ignored, so that they cannot interrupt the cleanup."""
    for ignored in (signal.SIGTERM, signal.SIGINT):
        signal.signal(ignored, signal.SIG_IGN)
    sys.exit(128 + number)


def machine_seconds():
    os.sync()
    user, nice, system, _, _, irq, softirq = map(int, pathlib.Path("/proc/stat").read_text("ascii").split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


class Lab:
    """A context manager for a lab of `n_hosts` hosts with no programs running.

    `directory` is a temporary directory with the same path in every host. With `outside`
    (NAME=ADDRESS), an extra, last host simulates the internet. With `bare`, all hosts except the
    first have a minimal Debian. Each of `routers` holds the arguments of one `lab router`."""

    def __init__(self, build_dir, n_hosts=5, name=None, outside=None, bare=False, routers=()):
        self.infinity = os.path.join(os.path.abspath(build_dir), "cli", "infinity")
        self._lab_program = os.path.join(os.path.abspath(build_dir), "tests", "lab", "infinity-lab")
        self.name = name or f"bench-{os.getpid()}"
        self.n_hosts = n_hosts
        self._routers = routers
        self._options = (["--outside", outside] if outside else []) + (["--bare"] if bare else [])

    def __enter__(self):
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, _exit_on_signal)
        self._temporary = tempfile.TemporaryDirectory(prefix="infinity-bench-")
        self.directory = self._temporary.name
        try:
            run([self.infinity, "lab", "start", "--name", self.name, "--hosts", str(self.n_hosts),
                 "--share", self.directory, *self._options])
            for router in self._routers:
                self.control("router", *router.split())
            status = json.loads(self.control("status", "--json"))
            self.hosts = [host["name"] for host in status]
            self.addresses = {host["name"]: host["address"] for host in status}
            self.pids = {host["name"]: host["pid"] for host in status}
            self._prepare()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        stopped = subprocess.run([self.infinity, "lab", "stop", "--name", self.name], check=False,
                                 start_new_session=True)
        self._temporary.cleanup()
        # The status is 1 if a node crashed. Do not hide an exception that is already propagating.
        if stopped.returncode != 0 and sys.exc_info()[0] is None:
            sys.exit(stopped.returncode)

    def _prepare(self):
        """Called once the hosts are up. Subclasses override it."""

    def control(self, action, *arguments):
        """Runs `infinity lab ACTION` on this lab."""
        output = run([self.infinity, "lab", action, "--name", self.name, *arguments])
        if action == "boot":
            self.pids = {host["name"]: host["pid"] for host in json.loads(self.control("status", "--json"))}
        return output

    def command(self, host, *command):
        """Returns a command line that runs `command` in a host through `infinity lab exec`."""
        # Tests run thousands of these, and `infinity` would only start this program.
        return [self._lab_program, "lab", "exec", "--name", self.name, host, "--", *command]

    def on(self, host, *command):
        return run(self.command(host, *command))

    def add_arp_entries(self):
        """Adds permanent ARP entries to each host. Dynamic entries of all hosts share one kernel
        table of about a thousand, which a hundred hosts would overflow. Permanent entries do
        not count."""
        cards = [(address, "02:00:0a:63:" + ":".join(f"{int(part):02x}" for part in address.split(".")[2:]))
                 for address in self.addresses.values()]
        for host, own in self.addresses.items():
            run([*self.enter(host, "--net"), "ip", "-batch", "-"], text_input="".join(
                f"neigh replace {address} lladdr {card} nud permanent dev eth0\n"
                for address, card in cards if address != own))

    def count_links(self, host):
        """Returns the number of the host's TCP connections to and from other nodes."""
        tables = (pathlib.Path(f"/proc/{self.pids[host]}/net", name) for name in ("tcp", "tcp6"))
        sockets = [line.split() for table in tables if table.exists()
                   for line in table.read_text("ascii").splitlines()[1:]]
        return sum(state == TCP_ESTABLISHED and f"{PORT:04X}" in (local[-4:], remote[-4:])
                   for _, local, remote, state, *_ in sockets)

    def list_peers(self, host):
        return json.loads(self.on(host, self.infinity, "peers", "--json"))

    def await_agreement(self, nodes=None):
        """Waits until these nodes, or all, see each other online, and agree on who hosts at what price."""
        def describe_view(node):
            return {peer["name"]: (peer["hosting"], peer["price"]) for peer in self.list_peers(node)
                    if peer["name"] in nodes and peer["state"] in ("self", "alive", "reclaimed")}

        nodes = nodes or self.hosts
        deadline = time.monotonic() + AGREEMENT_TIMEOUT_S
        while True:
            views = [describe_view(node) for node in nodes]
            if all(len(view) == len(nodes) and view == views[0] for view in views):
                return
            if time.monotonic() > deadline:
                sys.exit(f"the nodes disagree after {AGREEMENT_TIMEOUT_S} s: {dict(zip(nodes, views))}")
            time.sleep(0.2)

    def shares_folders(self):
        """Returns whether jobs can have a shared folder on this machine."""
        return "INFINITY_SEPARATE_FOLDERS=1" not in self.on(SUBMITTER, "env")

    def find_pid(self, host, program):
        """Returns the PID of a program in a host, as seen from outside the lab."""
        network = os.readlink(f"/proc/{self.pids[host]}/ns/net")
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                with open(f"/proc/{pid}/comm", encoding="utf-8") as file:
                    if file.read().strip() == program and os.readlink(f"/proc/{pid}/ns/net") == network:
                        return int(pid)
            except OSError:
                pass  # the process has exited
        sys.exit(f"{program} is not running on {host}")

    def enter(self, host, *namespaces):
        """Returns an nsenter prefix that runs a command directly in the host. `namespaces` are
        nsenter options; the default is all namespaces."""
        user = [] if os.geteuid() == 0 else ["--user", "--preserve-credentials"]
        return ["nsenter", "--target", str(self.pids[host]), *user,
                *(namespaces or ["--net", "--uts", "--ipc", "--mount", "--pid"]),
                "env", "-u", "TMPDIR", f"HOME={HOME}", f"INFINITY_HOME={HOME}/infinity",
                f"INFINITY_LOAD={HOME}/owner-load"]


def skip_without_routers(build_dir):
    """Ends a TAP test as skipped if the kernel has no NAT or no IPv6."""
    with Lab(build_dir, 1) as lab:
        probe = "test -e /proc/net/if_inet6 && iptables -t nat -A POSTROUTING -j MASQUERADE"
        if subprocess.call(lab.command(SUBMITTER, "sh", "-c", probe), stdin=subprocess.DEVNULL) != 0:
            print("1..0 # SKIP the kernel has no NAT or no IPv6")
            sys.exit(0)


class LabGrid(Lab):
    """A lab whose hosts form one grid. The first is the submitter. `policy` holds `host set`
    options for the others."""

    def __init__(self, *arguments, policy=(), **options):
        super().__init__(*arguments, **options)
        self.policy = policy

    def daemon_pid(self, host):
        """Returns the PID of the host's infinityd, as seen from outside the lab."""
        return self.find_pid(host, "infinityd")

    def _prepare(self):
        self.on(SUBMITTER, self.infinity, "grid", "create", "bench", "--node-name", SUBMITTER)
        self.on(SUBMITTER, self.infinity, "host", "stop")
        for host in self.hosts[1:self.n_hosts]:
            if self.policy:
                self.on(host, self.infinity, "host", "set", *self.policy)
            token = self.on(SUBMITTER, self.infinity, "grid", "invite").split()[0]
            self.on(host, self.infinity, "grid", "join", token, "--node-name", host)
        self.await_agreement(self.hosts[:self.n_hosts])
