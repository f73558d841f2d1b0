"""The grid and the message decoder that record.py and test-upgrade.py share."""

import collections
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
BUILD = pathlib.Path(sys.argv[1]).resolve()
sys.path[:0] = [str(HERE.parent / "system"), str(HERE.parent / "bench")]
from dht_grid import STATE_DIR, poll
from lab_grid import HOME, Lab, run

JOB = "--quiet --no-software --time-limit 10m --memory 256M"
# Jobs save the submitter's environment, which must not be this machine's.
SUBMIT = f'env -i HOME={HOME} INFINITY_HOME={STATE_DIR} "$0" submit {JOB}'
# Only stored and signed data, the handshake and gossip must work between releases. These are none of them.
TRANSIENT = re.compile(r"""method\ (?!gossip$).* | (?!lease\ prepare\ request$).*\ (request|reply|offer)
    | chat\ (?!entry$|message$|profile$).* | DHT\ (?!item$).* | lease\ (?!prepare\ request$).* | (registry|slot)\ .*
    | job\ (heartbeat|network\ header|reference) | kind\ 3[01] | object\ id | transfer\ progress
    | standby(\ (bill|put|runs|status|sync))?""", re.VERBOSE)


def select_stable(messages):
    return {name: fields for name, fields in messages.items() if not TRANSIENT.fullmatch(name)}


def describe_messages(messages):
    """Decodes a dictionary of names and bytes. Returns the fields of each stable message, and adds
    generated samples of the missing messages to the dictionary."""
    program = str(BUILD / "tests/upgrade/describe-messages")
    source = "".join(path.read_text(encoding="utf-8")
                     for folder in ("daemon", "discovery", "grid", "libinfinity", "results")
                     for path in (HERE.parents[1] / folder).rglob("*.c") if path.parent.name != "sandbox")
    kinds = dict.fromkeys(re.findall(
        r"inf_(?:(?:message|signed)_(?:en|de)code|secret_file_\w+_record) \([^&;]*&(\w+_type)\b", source), "t")
    kinds.update(dict.fromkeys(re.findall(r"inf_(?:stored_record|standby_store)_\w+ \([^;]*?&(\w+_type)\b", source), "t"))
    methods = re.findall(r"const InfRpcMethod (\w+)\s+=", source)
    kinds.update(dict.fromkeys(methods, "m"))
    symbols = [(name, int(address, 16)) for address, name in re.findall(r"^(\w+) [dDrR] (\w+)$", run(["nm", program]), re.M)]
    assert not (missing := set(methods) - set(dict(symbols))), f"describe-messages does not link {missing}"
    base = dict(symbols)["inf_chat_frame_types"]
    offsets = [f"{kinds[name]}{address - base}" for name, address in symbols if name in kinds]
    described = collections.defaultdict(dict)
    with tempfile.TemporaryDirectory() as folder:
        for name, data in messages.items():
            pathlib.Path(folder, name).write_bytes(data)
        for line in run([program, f"^({TRANSIENT.pattern})$", *offsets], cwd=folder).splitlines():
            name, field, value = line.split("\t")
            described[name][field] = value
        messages.update({path.name: path.read_bytes() for path in pathlib.Path(folder).iterdir()})
    return select_stable(described)


class UpgradeGrid(Lab):
    """Each node runs ~/bin/infinityd, which a test can replace."""

    def __init__(self, n_hosts):
        super().__init__(BUILD, n_hosts, name=f"upgrade-{os.getpid()}")
        self._nodes = {}

    def __exit__(self, kind=None, *rest):
        for host in self._nodes if kind else ():
            print(f"--- {host}\n{self.read_log(host)[-3000:]}", file=sys.stderr)
        super().__exit__()

    def _shell(self, host, script):
        return self.command(host, "sh", "-ec", f'PATH=${{0%/*}}:$PATH; mkdir -p ~/work; cd ~/work; {script}', self.infinity)

    def sh(self, host, script):
        return run(self._shell(host, script))

    def query(self, host, command):
        return json.loads(self.sh(host, f"infinity {command} --json"))

    def await_success(self, host, script):
        poll(lambda: self.sh(host, f"({script}) >&2 || echo failed") == "", lambda: f"{host}: {script}")

    def read_log(self, host):
        return pathlib.Path(self.directory, f"{host}.log").read_text(errors="replace")

    def install(self, host, program):
        self.sh(host, f"mkdir -p ~/bin; cp {shlex.quote(str(BUILD / program))} ~/bin/new; mv ~/bin/new ~/bin/infinityd")

    def spawn(self, host, *variables):
        with open(f"{self.directory}/{host}.log", "wb") as log:
            self._nodes[host] = subprocess.Popen(
                self.command(host, "env", f"INFINITY_LIBEXEC_DIR={BUILD}/grid", *variables, f"{HOME}/bin/infinityd"),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self._nodes[host]

    def start(self, host, *variables):
        node = self.spawn(host, *variables)
        poll(lambda: node.poll() is not None or self.sh(host, f"find {HOME} -maxdepth 2 -type s || true"), lambda: "no socket")
        assert node.poll() is None, f"the node on {host} did not start"
        self.sh(host, "infinity status")

    def stop(self, host):
        self.sh(host, "infinity daemon stop")
        assert self._nodes[host].wait() == 0

    def populate(self):
        """Creates a grid with jobs, an array, credits, keys, chat and a shared file."""
        self.sh("oak", "infinity grid create lab --node-name oak; infinity host stop")
        for host in self.hosts[1:]:
            token = self.sh("oak", "infinity grid invite").split()[0]
            self.sh(host, f"infinity host set --slots 2; infinity grid join {token} --node-name {host}")
        poll(lambda: sum(peer["hosting"] for peer in self.query("oak", "peers")) == self.n_hosts - 1, lambda: "no hosts")
        self.sh("oak", f"""echo 42 >input; infinity files add input; infinity credits grant elm 7
            {SUBMIT} --name single --input input --host {",".join(self.hosts[1:])} /bin/sh -c 'cat input | tee output'
            infinity job wait single
            {SUBMIT} --name sweep --array 1-3 /bin/sh -c 'echo $SLURM_ARRAY_TASK_ID'
            infinity job wait sweep
            infinity put user/answer 42; infinity chat name Ada; infinity chat serve""")
        self.sh("elm", "infinity chat name Bob; infinity put user/color green")
        self.await_success("elm", "printf 'hello there\n' | infinity chat lobby")
        self.await_settled()

    def await_settled(self):
        def is_settled():
            accounts = [self.query(host, "credits") for host in self.hosts]
            return not any(each["escrowed"] for each in accounts) and sum(each["paid"] - each["earned"] for each in accounts) == 0

        poll(is_settled, lambda: "the credits are not settled")

    def summarize(self):
        """Checks the data from populate(), and returns the values that differ between grids."""
        self.await_success("elm", "infinity get user/answer | grep -x 42")
        self.await_success("oak", "infinity get user/color | grep -x green")
        self.await_success("oak", "infinity chat lobby </dev/null | grep 'Bob.*hello there'")
        self.sh("oak", "infinity job log single | grep -x 42; infinity files list oak | grep input; infinity results single --verify")
        for host in self.hosts:
            assert ".damaged-" not in self.sh(host, f"ls -R {STATE_DIR}")
        return {
            "ids": [self.query(host, "status")["id"] for host in self.hosts],
            "credits": [[account["available"], account["paid"], account["earned"]]
                        for account in (self.query(host, "credits") for host in self.hosts)],
            "jobs": {job["name"]: [job["id"], job["state"], job["spent"]] for job in self.query("oak", "jobs --all")
                     if job["name"] != "queued-1"},
            "tasks": [task["state"] for task in self.query("oak", "job tasks sweep")],
        }
