#!/usr/bin/env python3
"""Runs a lying node (ash) in one role against two honest nodes (oak and elm). See README.md."""

import argparse
import glob
import os
import random

from lying_grid import HONEST, LIAR, LyingGrid, one_at_a_time
from lying_standby import guest, guest_guards, standby, standby_guards

STEP_S = 2
CLOCK_TOLERANCE_S = 0.5
UCREDITS_PER_S = 1000000
RUN = "infinity run --quiet --no-software --time-limit 20s --memory 256M --max-price 1"
SUBMIT = RUN.replace("infinity run", "infinity submit")
LEASE_METHODS = "lease.request lease.prepare lease.check lease.pay lease.follow lease.stop lease.outputs lease.close"
# The other roles cover the sites that this excludes.
JOB_SITES = r"(?!datagram|value|object|.* (dht\.|registry\.|grid\.|account\.|chat|gossip))"


def calls(direction, methods):
    return [f"{direction} {method}" for method in methods.split()]


class Jobs:
    """The jobs that the node `client` runs on the node `server`."""

    def __init__(self, grid, client, server):
        self.grid, self.submitter, self.host = grid, client, server
        self.direction = "reply" if server == LIAR else "request"

    def _run(self, script):
        return self.grid.shell(self.submitter, script)

    def check_total(self, total):
        """A job costs at most its running time plus one step on each host."""
        bounds = []
        for job in self.grid.query(self.submitter, "jobs --all"):
            bounds.append(job["nodes"] * (STEP_S + count_running_s(job)) * UCREDITS_PER_S)
            assert self.submitter == LIAR or job["spent"] <= bounds[-1], job
        assert 0 < total <= sum(bounds), f"oak booked {total} microcredits, but the bound is {sum(bounds)}"

    def short(self, number):
        return self._run(f"mkdir in; echo {number} >in/a; ln -s a in/link\n"
                         f"{RUN} --host {self.host} --input in --to . /bin/sh -c "
                         "'echo hello; mkdir out; cat in/a in/a >out/b; ln -s ../in/a out/link; rm in/link'\n"
                         "status=$?; find out -type l ! -lname '/dev/null/*' >>~/working-links; exit $status")

    def slow_to_stage(self, number):
        self.grid.plan(f"{self.direction} lease.prepare", "delay")
        self.short(number)

    def browsed(self, number):
        name = f"browsed-{number}"
        self._run(f"{RUN} --host {self.host} --name {name} /bin/sh -c 'echo up | tee a; sleep 20' | {{\n"
                  f"read line && infinity job ls {name}; infinity job get {name} a\n"
                  f"timeout 5 infinity job exec {name} touch b </dev/null; sleep 1\n"
                  f"infinity job cancel {name}; cat; }}")

    def checkpointed(self, number):
        self._run(f"{RUN} --host {self.host} --checkpoint-files a --retries 0 "
                  f"/bin/sh -c 'echo {number} >a; echo @infinity checkpoint; sleep 3'")

    def audited(self, number):
        self.short(number)
        self.grid.shell("elm", "sleep 1; infinity credits audit")

    def on_two_hosts(self, number):
        self._run(f"{RUN} --host elm,{self.host} /bin/sh -c 'echo {number} >>a'")

    def with_software(self, number):
        self._run(f"mkdir lib; echo {number} >lib/a; seq {number} 99999 >packed\n"
                  f"{RUN.replace('--no-software', '--with lib')} --input packed --host {self.host} /bin/true")

    def sweep(self, channels):
        self.grid.sweep(self.short, channels + calls(self.direction, LEASE_METHODS),
                        JOB_SITES + "(?!.* (job.status|lease.progress))")
        self.grid.sweep(self.browsed, calls(self.direction, "job.status lease.browse lease.terminate"),
                        ".* infinity-net", is_costly=True)
        self.grid.sweep(self.slow_to_stage, calls(self.direction, "lease.progress"), is_costly=True)
        self.grid.sweep(self.audited, ["request account.sign", "value payment record"] if self.host == LIAR
                        else ["reply account.sign"], r"value|.* account\.")
        if self.grid.options.slow:
            self.grid.sweep(self.on_two_hosts, [], JOB_SITES, is_costly=True)
            self.grid.sweep(self.checkpointed, [], ".*checkpoint", is_costly=True)
            self.grid.sweep(self.with_software, [], ".*(software|job.pack)", is_costly=True)

    def await_end(self, should_cancel):
        def have_ended():
            active = self.grid.query(self.submitter, "jobs")
            # Output files that seem too large for the disk block a job for an hour.
            ids = " ".join(job["id"] for job in active if should_cancel or job["blocked"])
            self._run(f"for id in {ids}; do timeout 5 infinity job cancel $id & done; wait")
            return not active

        self.grid.set_stalling(not should_cancel)
        self.grid.poll(have_ended, f"the jobs of {self.submitter} have ended", 1)


def count_running_s(job):
    return sum(step["end-unix"] - step["begin-unix"] for step in job["steps"]
               if step["step"] in ("launching", "running")) / 1e6 + CLOCK_TOLERANCE_S


def get_balance(grid):
    grid.poll(lambda: grid.query("oak", "credits")["escrowed"] == 0, "oak has no reserved credits")
    return grid.query("oak", "credits")["available"]


def host(grid):
    jobs, balance = Jobs(grid, "oak", LIAR), get_balance(grid)
    jobs.sweep(["server infinity-pack"])
    if grid.options.slow:
        for site in calls("reply", LEASE_METHODS) + calls("accept", "infinity-exec infinity-pack"):
            for code in ("Cancelled", "TooLarge", "Unreachable", "Refused"):
                grid.insist(jobs.short, site, f"error={code}")
    jobs.await_end(should_cancel=not grid.options.slow)
    jobs.check_total(balance - get_balance(grid))


def submitter(grid):
    jobs, balance = Jobs(grid, LIAR, "oak"), get_balance(grid)
    jobs.sweep(["open infinity-exec", "server infinity-pack"])
    jobs.await_end(should_cancel=True)
    if grid.options.slow:
        await_idle(grid)
    jobs.check_total(get_balance(grid) - balance)


def prepaid(grid):
    """A dishonest host may take its whole prepayment, so this does not check the cost."""
    def submit(node, hosts, number):
        grid.shell(node, f"id=$({SUBMIT} --host {hosts} --checkpoint-files a --retries 0 /bin/sh -c "
                         f"'echo {number} >a; echo @infinity checkpoint; sleep 3') || exit\n"
                         "infinity job extend $id 1s; timeout 20 infinity job wait $id || infinity job cancel $id")

    def as_first_host(number):
        submit("oak", f"{LIAR},elm", number)

    def as_other_host(number):
        submit("oak", f"elm,{LIAR}", number)

    def as_submitter(number):
        submit(LIAR, "oak", number)

    def bypassing_the_submitter(number):
        grid.plan("request checkpoint.submit", "drop")
        as_first_host(number)

    for action, requests, replies in (
            (as_first_host, "checkpoint.confirm checkpoint.submit", "lease.follow lease.extend lease.heartbeat"),
            (as_other_host, "lease.heartbeat checkpoint.request", "checkpoint.confirm"),
            (as_submitter, "lease.follow lease.extend", "checkpoint.submit"),
            (bypassing_the_submitter, "checkpoint.replicate", "")):
        grid.sweep(action, calls("request", requests) + calls("reply", replies), is_costly=grid.options.slow)
    Jobs(grid, "oak", LIAR).await_end(should_cancel=True)
    Jobs(grid, LIAR, "oak").await_end(should_cancel=True)
    get_balance(grid)


def suspension(grid):
    """An owner pauses a job on two hosts for a moment, and the liar is that host."""
    def suspend(hosts):
        grid.shell("oak", f"{SUBMIT} --host {hosts} --retries 0 /bin/sh -c 'sleep 3'; sleep 1.5")
        grid.shell(LIAR, "infinity host pause; sleep 1.5; infinity host resume")
        grid.shell("oak", "timeout 15 infinity job wait || infinity job cancel")

    @one_at_a_time
    def as_first_host(_):
        suspend(f"{LIAR},elm")

    @one_at_a_time
    def as_other_host(_):
        suspend(f"elm,{LIAR}")

    grid.insist_on_fields(as_first_host, calls("reply", "lease.follow lease.heartbeat"), ".suspen")
    grid.insist_on_fields(as_other_host, ["request lease.heartbeat"], ".suspen")
    Jobs(grid, "oak", LIAR).await_end(should_cancel=True)
    get_balance(grid)


def array(grid):
    """The second task lasts until the submitter has asked for the checkpoint of the first."""
    def submit(node, server):
        grid.shell(node, f"id=$({SUBMIT} --host {server} --array 0,5%1 "
                         "/bin/sh -c 'echo {} | tee {}.out; sleep {}') || exit\n"
                         "timeout 20 infinity job wait $id || infinity job cancel $id; infinity job tasks $id")

    def as_host(_):
        submit("oak", LIAR)

    def as_submitter(_):
        submit(LIAR, "oak")

    def tell_at_once(site, lies):
        grid.plan(site, *lies)
        for _ in lies[1:]:
            grid.start(as_host)
        grid.tell(as_host, site, lies)

    grid.sweep(as_host, ["reply lease.checkpoint"], is_costly=True)
    for site in calls("reply", "lease.checkpoint lease.outputs"):
        tell_at_once(site, [f".data.signed.{lie}" for lie in ("tasks=max", "tasks=plus-1", "is-checkpoint=inverse")])
    grid.sweep(as_submitter, ["request lease.checkpoint"], is_costly=True)
    Jobs(grid, "oak", LIAR).await_end(should_cancel=True)
    Jobs(grid, LIAR, "oak").await_end(should_cancel=True)
    get_balance(grid)


def direct(grid):
    """Each rank connects to the other, so the liar both dials and listens."""
    ranks = ("import os, socket, time\n"
             "listener = socket.create_server((\"\", 5000))\n"
             "other = \"job-%d\" % (3 - int(os.environ[\"OMPI_COMM_WORLD_RANK\"]))\n"
             "while socket.socket().connect_ex((other, 5000)): time.sleep(0.1)\n"
             "listener.accept()")

    def connect(_):
        grid.shell("oak", f"{RUN} --unencrypted --host elm,{LIAR} /usr/bin/python3 -c '{ranks}'")

    grid.sweep(connect, ["request net.direct", "reply net.direct"], r".* (net\.direct|socket\.)")
    Jobs(grid, "oak", LIAR).await_end(should_cancel=True)


def replica(grid):
    def use_from_oak(number):
        printed = grid.must("oak", f"infinity put user/{number} {number}; infinity get user/{number} || true")
        assert printed in ("", str(number)), printed

    def list_from_oak(_):
        grid.shell("oak", "infinity dht list; infinity dht stats")

    def use_from_liar(number):
        grid.shell(LIAR, f"infinity put user/{number} {number}")
        grid.shell("oak", f"infinity get user/{number}")

    def list_from_liar(_):
        grid.shell(LIAR, "infinity dht list")

    @one_at_a_time
    def reconnect(number):
        grid.shell(LIAR, f"infinity put user/own-{number} 1; infinity disconnect")
        grid.shell("oak", f"infinity put user/{number} {number}")
        grid.shell(LIAR, f"infinity connect; infinity get user/{number}")

    grid.must("oak", "infinity put user/truth 42")
    grid.sweep(use_from_oak, ["reply dht.batch"])
    grid.sweep(list_from_oak, ["reply dht.list"])
    grid.sweep(use_from_liar, ["request dht.batch"])
    grid.sweep(list_from_liar, ["request dht.list"])
    # A stalled request has no timeout, and the liar's next put would wait behind it.
    grid.release_stalled()
    grid.sweep(reconnect, calls("request", "dht.hello dht.exchange"), r".* dht\.", is_costly=True)
    assert grid.must("elm", "infinity get user/truth") == "42"


def supernode(grid):
    def share(node, number, size_bytes=100):
        """Returns the hash of a new file."""
        return grid.must(node, f"yes {number} | head -c {size_bytes} >file-{number}\n"
                               f"infinity files add file-{number} >&2; sha256sum file-{number}")[:64]

    def transfer(source, to, number, size_bytes):
        digest = share(source, number, size_bytes)
        done = grid.shell(to, f"infinity files get --quiet {digest} && cat ./* | sha256sum")
        assert done.returncode != 0 or digest in done.stdout, f"a download has the wrong content: {done}"

    def search(number):
        share("elm", number)
        grid.shell("oak", f"infinity files search file-{number}; infinity files list elm; infinity files list ash")

    def register(number):
        share(LIAR, number)
        grid.shell(LIAR, "infinity files search file; infinity files list oak")
        grid.shell("elm", "infinity files search file")

    def download(number):
        transfer(LIAR, "oak", number, 5 << 20)

    def upload(number):
        transfer("oak", LIAR, number, 5 << 20)

    def offer(number):
        grid.shell(LIAR, f"echo {number} >a; timeout 1 infinity files send a oak")
        grid.shell("oak", "infinity files transfers")

    def elect(chosen):
        for node in grid.hosts:
            grid.must(node, f"infinity host set --supernode {'yes' if node == chosen else 'no'}")

    sites = r".* (registry\.|files\.|infinity-)"
    elect(LIAR)
    share(LIAR, "first")
    grid.sweep(search, ["search response", *calls("reply", "registry.update registry.list")])
    elect("oak")
    grid.sweep(register, ["search query", *calls("request", "registry.update registry.list")], sites)
    grid.sweep(download, ["server infinity-chunks"], sites)
    grid.sweep(upload, ["open infinity-chunks"], sites)
    grid.sweep(offer, ["request files.offer"], sites)


def chat(grid):
    def talk(node, room, line):
        # A chat session retries until its user quits.
        grid.shell(node, f"echo '{line}' | timeout 20 infinity chat {room}")

    def as_server(number):
        grid.shell(LIAR, f"infinity chat serve room-{number}")
        talk("oak", f"room-{number}", number)
        grid.shell("oak", "infinity chat --list")
        grid.shell(LIAR, f"infinity chat close room-{number}")

    def as_guest(number):
        talk(LIAR, "honest", f"{number}\n/msg oak {number}")

    grid.sweep(as_server, ["server infinity-chat", "reply chat.rooms",
                           *calls("frame chat", "welcome entry presence")], ".*chat")
    grid.must("oak", "infinity chat serve honest")
    grid.sweep(as_guest, ["client infinity-chat", *calls("frame chat", "enter send")], ".*chat")
    grid.must("elm", "echo works | infinity chat honest")
    grid.await_success("oak", "infinity chat honest </dev/null | grep works")


def member(grid):
    """A node that returns must pull the first of two grants, because gossip carries only the newest. Its peers
    ignore digests for a second after a change."""
    grant = "infinity credits grant elm 1; infinity credits grant elm 1; sleep 1.2"

    @one_at_a_time
    def pull(_):
        grid.shell(LIAR, "infinity disconnect")
        grid.must("oak", grant)
        grid.shell(LIAR, "infinity connect; sleep 1")

    @one_at_a_time
    def serve_pull(_):
        grid.must("elm", "infinity disconnect")
        grid.must("oak", f"{grant}; infinity disconnect")
        grid.must("elm", "infinity connect; sleep 1")
        grid.must("oak", "infinity connect")

    grid.sweep(pull, ["request grid.pull"], "datagram", is_costly=True)
    grid.sweep(serve_pull, ["reply grid.pull"], "reply grid", is_costly=True)


def request_outputs_during_staging(grid):
    """The host must not read a job folder while another thread fills it."""
    def count_replies(text=""):
        return grid.read_log(LIAR).count(f"extra lease.outputs: {text}")

    jobs = Jobs(grid, LIAR, "oak")
    assert jobs.short("first").returncode == 0
    grid.plan("request lease.prepare", "then=lease.outputs")
    jobs.short("second")
    grid.poll(count_replies, "oak replies")
    assert count_replies("the lease has no files")

    # This request usually arrives while the thread runs, so that a sanitizer can see a race.
    grid.plan("request lease.prepare", "later=lease.outputs")
    job = grid.start(lambda _: grid.shell(
        LIAR, f"mkdir /tmp/many; cd /tmp/many; seq 3000 | xargs touch; {RUN} --host oak --input . /bin/true"))
    grid.poll(lambda: job.done() or glob.glob(f"{grid.state_dir('oak')}/leases/*/job/tmp/many/1"),
              "oak fills the folder", 0.005)
    grid.set_stalling(False)
    grid.poll(lambda: count_replies() == 2, "oak replies")


def sign_a_free_lease(grid):
    balance = get_balance(grid)
    grid.tell(Jobs(grid, "oak", LIAR).short, "reply lease.request", [".data.signed.price-ucredits=min"])
    grid.await_actions()
    assert get_balance(grid) == balance


def claim_that_the_disk_is_full(grid):
    done = grid.insist(Jobs(grid, "oak", LIAR).short, "accept infinity-pack", "error=TooLarge")
    assert "cannot download the output files from ash" in done.stderr, done


def regressions(grid):
    sign_a_free_lease(grid)
    claim_that_the_disk_is_full(grid)
    request_outputs_during_staging(grid)


def relay(grid):
    """A relay that lies once may delay a job, but must not change or fail it."""
    def echo():
        grid.must("oak", f"seq -f plaintext-%g 30000 >sent\n"
                         f"{RUN.replace('20s', '5m')} --wait --retries 0 --host elm /bin/cat <sent >received\n"
                         "cmp sent received")

    def tell(*lies):
        for site, lie in lies:
            grid.plan(site, lie)
        grid.poll(lambda: echo() or not any(grid.list_planned(site) for site, _ in lies), f"{lies} are told")
        print(f"# {lies}", flush=True)

    grid.must("oak", "infinity host set --relay no")
    grid.poll(lambda: "is now a relay" in grid.read_log(LIAR), "ash is a relay")
    grid.control("router", "random-nat", "oak")
    grid.await_success("oak", "infinity files list elm && infinity peers | grep 'via ash'")
    # Each lie breaks the circuit, so the second one hits the handshake of its replacement.
    tell(("circuit", "corrupt"), ("route", "misroute"))
    tell(("circuit", "truncate"), ("server relay", "replay"))
    tell(("circuit", "replay"), ("accept relay", "error=Refused"))
    tell(("circuit", "drop"))
    tell(("circuit", "stall"))
    relayed = (grid.files / "relayed").read_bytes()
    assert len(relayed) > 1000000 and b"plaintext" not in relayed
    grid.control("router", "public", "oak")
    for node, other in (HONEST, HONEST[::-1]):
        grid.await_success(node, f"infinity files list {other} && ! infinity peers | grep 'via ash'")


def await_idle(grid):
    for node in HONEST:
        grid.poll(lambda: all(peer["slots-free"] == peer["slots-total"] for peer in grid.query(node, "peers")
                              if peer["name"] == node), f"all slots of {node} are free")
        grid.await_success(node, "! pidof infinity-sandbox bwrap mpiexec")
        grid.poll(lambda: grid.query(node, "status")["jobs-active"] == 0, f"the jobs of {node} have ended")


def check_honest_nodes(grid):
    grid.set_stalling(False)
    grid.await_actions()
    grid.stop_node(LIAR)
    await_idle(grid)
    for node, other in (HONEST, HONEST[::-1]):
        assert grid.must(node, f"{RUN} --wait --host {other} /bin/echo works") == "works\n"
    grid.must("oak", "infinity put user/last works; echo works >last; infinity files add last")
    assert grid.must("elm", "infinity get user/last") == "works"
    grid.await_success("elm", "infinity files get last && grep works last")
    for node in HONEST:
        grid.must(node, "for view in 'jobs --all' results 'host history' 'credits history'; do infinity $view; done")
        for path in (grid.state_dir(node) / "results").rglob("*"):
            assert not path.is_symlink() or os.path.dirname(os.readlink(path)) == "/dev/null", path
        assert grid.must(node, "touch ~/working-links; cat ~/working-links") == ""
        grid.stop_node(node)


def main():
    roles = {role.__name__: role
             for role in (host, submitter, prepaid, suspension, array, direct, replica, supernode, chat, member,
                          relay, regressions, standby, guest, standby_guards, guest_guards)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build_dir")
    parser.add_argument("role", choices=roles)
    parser.add_argument("--slow", action="store_true", help="tell more lies, and wait for the nodes' own timeouts")
    parser.add_argument("--seed", type=int, help="choose other lies (default: 1, or random with --slow)")
    parser.add_argument("--lies", type=int, help="the number of lies per site (default: 3, or 20 with --slow)")
    parser.add_argument("--only", metavar="REGEX", help="tell exactly the lies whose SITE/LIE matches")
    parser.add_argument("--verbose", action="store_true", help="print the errors of commands")
    options = parser.parse_args()
    options.seed = options.seed or (random.randrange(1, 1000000) if options.slow else 1)
    options.lies = options.lies or (20 if options.slow else 3)
    print(f"# seed {options.seed}", flush=True)
    with LyingGrid(options) as grid:
        roles[options.role](grid)
        check_honest_nodes(grid)
    print(f"1..1\nok 1 {options.role}")


if __name__ == "__main__":
    main()
