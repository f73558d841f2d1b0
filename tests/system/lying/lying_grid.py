"""A grid of two honest nodes and a lying one, and the sweep that chooses its lies."""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))
from lab_grid import HOME, Lab, skip_without_routers

HONEST = ("oak", "elm")
LIAR = "ash"
# Longer than the timeouts of a job's states, so that exceeding it means a hang.
HANG_TIMEOUT_S = 300
# After these times, the sweep leaves an action to its timeouts and starts the next one.
AFTER_LIE_S = 1.5
WITHOUT_LIE_S = 10
SANITIZER_REPORT = re.compile(r"Sanitizer|: runtime error: |CRITICAL")


def one_at_a_time(action):
    """Marks an action that must end before the sweep starts the next one."""
    action.timeout_s = HANG_TIMEOUT_S
    return action


class LyingGrid(Lab):
    def __init__(self, options):
        routers = ["public oak", "random-nat elm", "public ash"] if options.role == "relay" else []
        if routers:
            skip_without_routers(options.build_dir)
        super().__init__(options.build_dir, 3, name=f"lying-{os.getpid()}", routers=routers)
        self.options = options
        self._pool = concurrent.futures.ThreadPoolExecutor(256)
        self._actions = []
        self._numbers = itertools.count()
        self._nodes = {}
        self._swept = set()

    def _prepare(self):
        self.files = pathlib.Path(self.directory)
        for host in self.hosts:
            self.spawn_node(host)
        for host in self.hosts:
            self.await_success(host, 'test -S "$INFINITY_HOME/bus"')
            # Jobs that wait for a timeout must leave slots for the next ones.
            self.must(host, "infinity host set --slots 32 --grace-period 5s --submitter-timeout 10s")
        self.must("oak", "infinity grid create test --node-name oak")
        for host in self.hosts[1:]:
            token = self.must("oak", "infinity grid invite").split()[0]
            self.must(host, f"infinity grid join {token} --node-name {host}")
        self.await_agreement()
        self.set_stalling(True)

    def __exit__(self, kind=None, *rest):
        for host in self._nodes if kind else ():
            log = self.read_log(host)
            report = SANITIZER_REPORT.search(log)
            print(f"--- log of {host}\n{log[max(report.start() - 300, 0):][:8000] if report else log[-3000:]}",
                  file=sys.stderr)
        super().__exit__()

    def read_log(self, host):
        return (self.files / f"{host}.log").read_text(errors="replace")

    def state_dir(self, host):
        return pathlib.Path(f"/proc/{self.pids[host]}/root{HOME}/infinity")

    def shell(self, host, script):
        """Runs `script` in a new directory. It may fail, but on an honest node it must not crash or hang."""
        setup = f"PATH='{os.path.dirname(self.infinity)}':$PATH; cd $(mktemp -d)\n"
        done = subprocess.run(self.command(host, "sh", "-c", setup + script), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, errors="replace", check=False,
                              timeout=HANG_TIMEOUT_S if host in HONEST else None)
        if self.options.verbose and done.returncode:
            print(f"# {host}: status {done.returncode}: {done.stderr[-200:]!r}", flush=True)
        if host in HONEST:
            assert not SANITIZER_REPORT.search(done.stderr) and not re.search(
                r"^(Aborted|Segmentation fault|Trace/breakpoint)", done.stderr, re.M), f"{script}: {done.stderr}"
            assert "\033]0;lie" not in done.stdout + done.stderr, f"printed a peer's escape sequence: {done}"
        return done

    def must(self, host, script):
        done = self.shell(host, f"set -e; {script}")
        assert done.returncode == 0, f"{host}: {script}: {done.stdout}{done.stderr}"
        return done.stdout

    def query(self, host, command):
        return json.loads(self.must(host, f"infinity {command} --json"))

    def poll(self, condition, description, interval_s=0.2):
        """Also fails as soon as a node has exited or an action has failed."""
        deadline = time.monotonic() + HANG_TIMEOUT_S + 10
        while True:
            is_met = condition()
            for host, node in self._nodes.items():
                assert node is None or node.poll() is None, f"the node on {host} exited with {node.returncode}"
            self._reap_actions()
            if is_met:
                return
            assert time.monotonic() < deadline, f"timed out waiting until {description}"
            time.sleep(interval_s)

    def _reap_actions(self):
        if threading.current_thread() is not threading.main_thread():
            return
        for action in [action for action in self._actions if action.done()]:
            self._actions.remove(action)
            action.result()

    def poll_at_most(self, condition, timeout_s):
        """For a condition that a lie may prevent. Returns whether it is met."""
        deadline = time.monotonic() + timeout_s
        self.poll(lambda: condition() or time.monotonic() > deadline, "the time is up")
        return condition()

    def await_success(self, host, script):
        self.poll(lambda: self.shell(host, script).returncode == 0, f"'{script}' succeeds on {host}")

    def start(self, action):
        """Calls `action` with a unique number, in a thread."""
        self._actions.append(self._pool.submit(action, next(self._numbers)))
        return self._actions[-1]

    def await_actions(self):
        self.poll(lambda: not self._actions, "all commands have ended")

    def spawn_node(self, host):
        build = pathlib.Path(self.infinity).parents[1]
        node = [build / "daemon/infinityd"] if host in HONEST else [
            "env", f"LYING_DIR={self.files}", f"INFINITY_LIBEXEC_DIR={build}/grid",
            build / "tests/system/lying/lying-node"]
        with open(self.files / f"{host}.log", "ab") as log:
            self._nodes[host] = subprocess.Popen(self.command(host, *node), stdin=subprocess.DEVNULL,
                                                 stdout=log, stderr=log)

    def stop_node(self, host):
        """LeakSanitizer checks the node as it exits."""
        node, self._nodes[host] = self._nodes[host], None
        self.shell(host, "infinity daemon stop")
        status = node.wait(HANG_TIMEOUT_S)
        assert host == LIAR or (status == 0 and not SANITIZER_REPORT.search(self.read_log(host))), \
            f"the node on {host} did not exit cleanly"

    # lying-plan.c describes the files that control the lying node.

    def set_stalling(self, is_stalling):
        if is_stalling:
            (self.files / "stall").touch()
        else:
            (self.files / "stall").unlink(missing_ok=True)

    def plan(self, site, *lies):
        (self.files / "planned" / site).mkdir(parents=True, exist_ok=True)
        for lie in lies:
            (self.files / "planned" / site / lie).touch()

    @contextlib.contextmanager
    def insisting(self, site, lie, **values):
        """Tells `lie` at every opportunity, with these bytes as its values. It must be told at least once."""
        path, told = self.files / "planned" / site / lie, f"lie: {site}/{lie}"
        n_before = self.read_log(LIAR).count(told)
        (self.files / "values").mkdir(exist_ok=True)
        for name, value in values.items():
            (self.files / "values" / name).write_bytes(value)
        path.mkdir(parents=True)
        yield
        path.rmdir()
        for name in values:
            (self.files / "values" / name).unlink()
        assert self.read_log(LIAR).count(told) > n_before, f"{site}/{lie} was not told"

    def insist(self, action, site, lie):
        """Tells the same lie until `action` ends, so that retrying does not help. Returns its result."""
        began, path = time.monotonic(), self.files / "planned" / site / lie
        path.mkdir(parents=True)
        running = self.start(action)
        self.poll(running.done, f"{action.__name__} ends despite {site}/{lie}")
        path.rmdir()
        print(f"# {time.monotonic() - began:5.1f} s {site}/{lie}, every time", flush=True)
        return running.result()

    def insist_on_fields(self, action, sites, prefix):
        """Calls insist() with a seeded choice of the lies about the fields that start with `prefix`."""
        possible = self._discover(action, sites, 0)
        for site in sites:
            lies = [lie for lie in possible[site] if lie.startswith(prefix)]
            assert lies, f"{site} has no field {prefix}"
            for lie in self._choose(site, lies, self.options.lies):
                self.insist(action, site, lie)

    def list_planned(self, site):
        return set(os.listdir(self.files / "planned" / site)) - {"skip"}

    def _discover(self, action, required, n_repeats):
        """Repeats `action` until it has reached the `required` sites. Returns the possible lies by site."""
        possible = self.files / "possible"
        possible.mkdir()
        for attempt in itertools.count():
            self._run_until_lie(action, lambda: False)
            missing = set(required) - set(os.listdir(possible))
            if attempt >= n_repeats and not missing:
                break
            assert attempt < 15, f"{action.__name__} does not reach {missing}, only {os.listdir(possible)}"
        found = possible.rename(self.files / f"possible-{next(self._numbers)}")
        return {site.name: sorted(os.listdir(site)) for site in sorted(found.iterdir())}

    def _run_until_lie(self, action, has_lied):
        running = self.start(action)
        deadline = time.monotonic() + WITHOUT_LIE_S
        self.poll(lambda: running.done() or has_lied() or time.monotonic() > deadline, "a lie is told", 0.02)
        concurrent.futures.wait([running], getattr(action, "timeout_s", AFTER_LIE_S))

    def _choose(self, site, lies, n_lies):
        """Starts with the empty message, and alternates between lies about a field and other lies.
        Every field and kind of lie gets one turn before any gets a second."""
        if self.options.only:
            return [lie for lie in lies if re.search(self.options.only, f"{site}/{lie}")]
        n_seen = collections.Counter()

        def rank(text):
            return random.Random(f"{self.options.seed} {site} {text}").random()

        def turn(lie):
            kind = lie.split("=")[0]
            n_seen[kind] += 1
            return lie != "empty", n_seen[kind], rank(kind)

        ordered = sorted(sorted(lies, key=rank), key=turn)
        pairs = itertools.zip_longest([lie for lie in ordered if lie[0] != "."],
                                      [lie for lie in ordered if lie[0] == "."])
        return [lie for pair in pairs for lie in pair if lie][:n_lies]

    def release_stalled(self):
        """Lets the liar send the messages that it has held back so far."""
        self.set_stalling(False)
        concurrent.futures.wait(self._actions, AFTER_LIE_S)
        self.set_stalling(True)

    def tell(self, action, site, lies, is_required=True):
        """Repeats `action` until all `lies` are told, or the rest no longer apply."""
        began, left, n_futile = time.monotonic(), set(lies), 0
        chance = random.Random(f"{self.options.seed} {site}")
        self.plan(site, *lies)
        while left and n_futile < (30 if is_required and left == set(lies) else 2):
            if self.options.slow and n_futile == 0 and chance.random() < 0.25:
                self.plan(site, "skip")  # so that lies also hit an action's second message
            self._run_until_lie(action, lambda: left - self.list_planned(site))
            told = left - self.list_planned(site)
            for lie in sorted(told):
                print(f"# {time.monotonic() - began:5.1f} s {site}/{lie}", flush=True)
            n_futile = 0 if told else n_futile + 1
            left -= told
        for lie in left | {"skip"}:
            (self.files / "planned" / site / lie).unlink(missing_ok=True)
        if not self.options.slow and any(re.match("stall|repeat|later", lie) for lie in lies):
            self.release_stalled()
        if left:
            print(f"# no opportunity at {site} for: {' '.join(sorted(left))}", flush=True)
        assert not (is_required and left == set(lies)), f"no lie was told at {site}"

    def sweep(self, action, required, others=None, is_costly=False):
        """Lies at one site after another, so that `action` reaches the late steps of its protocol.
        `others` is a regular expression for further sites, which covers new messages automatically.
        A costly action gets a third of the lies."""
        n_lies = max(self.options.lies // (3 if is_costly else 1), 1)
        # Out-of-order calls are possible only after a first run has shown the later requests.
        for site, possible in self._discover(action, required, 0 if is_costly else 1).items():
            if site in required or (others and re.match(others, site) and site not in self._swept):
                self._swept.add(site)
                if lies := self._choose(site, possible, n_lies):
                    self.tell(action, site, lies, site in required)

    def sweep_together(self, action, sites, n_actions):
        """For a slow `action` that retries its steps: plans a lie at each site at once, and then the next ones.
        The lies about a field come first. With --slow or --only, this is sweep()."""
        if self.options.slow or self.options.only:
            self.sweep(action, sites, is_costly=True)
            return
        possible = self._discover(action, sites, 0)
        lies = {site: sorted(self._choose(site, possible[site], self.options.lies), key=lambda lie: lie[0] != ".")
                for site in sites}
        planned, n_told = {}, 0
        for _ in range(n_actions):
            planned = planned or {site: lies[site].pop(0) for site in sites if lies[site]}
            for site, lie in planned.items():
                self.plan(site, lie)
            began = time.monotonic()
            self._run_until_lie(action, lambda: False)
            self.release_stalled()
            told = [site for site in planned if not self.list_planned(site)]
            for site in told:
                print(f"# {time.monotonic() - began:5.1f} s {site}/{planned.pop(site)}", flush=True)
            n_told += len(told)
            for site, lie in planned.items():
                (self.files / "planned" / site / lie).unlink(missing_ok=True)
            planned = planned if told else {}
        assert n_told > 0, f"no lie was told at {sites}"
