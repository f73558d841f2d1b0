"""The roles in which the lying node is a standby, or a standby's guest. All jobs run on elm."""

import base64
import contextlib
import hashlib
import sqlite3
import struct
import time

from lying_grid import LIAR, one_at_a_time

HOST = "elm"
SUBMIT = f"infinity submit --quiet --time-limit 20s --memory 256M --max-price 1 --host {HOST}"
PLAIN = f"{SUBMIT} --no-software"
KEPT_METHODS = ("kept.follow", "kept.stop", "kept.outputs")
# A lie may keep a step from ever ending. The night then goes on without it.
STEP_TIMEOUT_S = 8
# Both nodes have a file at this path. The jobs use the decoy, and the honest node has the secret.
PROJECT = "/tmp/project"
DECOY, SECRET = "decoy-0123456789", "secret-123456789"


def hash_text(text):
    return hashlib.sha256(text.encode()).digest()


def decode_id(text):
    return base64.b32decode(text.upper() + "=" * (-len(text) % 8))


class Nights:
    """The nights in which `submitter` is away, and `keeper` is its standby."""

    def __init__(self, grid, submitter, keeper):
        self.grid, self.submitter, self.keeper = grid, submitter, keeper

    def get_state(self):
        return self.grid.query(self.submitter, "status")["standby"]["state"]

    def list_held(self):
        return self.grid.query(self.keeper, "host show")["held-jobs"]

    def has_run(self, *names):
        ended = {row["job-name"] for row in self.grid.query(HOST, "host history")}
        return set(names) <= ended - {row["job-name"] for row in self.grid.query(HOST, "host leases")}

    def begin(self):
        """Jobs wait from now on. Changing the setting makes the submitter forget that its standby has failed."""
        self.grid.must(HOST, "infinity host pause")
        self.grid.poll(lambda: any(peer["name"] == HOST and peer.get("paused")
                                   for peer in self.grid.query(self.submitter, "peers")), "the pause is known")
        self.grid.must(self.submitter, f"infinity host set --standby none; infinity host set --standby {self.keeper}")

    def await_copy(self):
        """The state is never "ready" if some job excludes the standby."""
        self.grid.poll(lambda: self.list_held() and self.get_state() in ("ready", "needed"), "the standby has the copy")

    def leave(self):
        self.grid.stop_node(self.submitter)
        self.grid.must(HOST, "infinity host resume")

    def come_back(self):
        self.grid.spawn_node(self.submitter)
        self.grid.await_success(self.submitter, 'test -S "$INFINITY_HOME/bus" && infinity jobs')

    def cancel(self, pattern):
        self.grid.shell(self.submitter, f"timeout 10 infinity job cancel '{pattern}'")

    @one_at_a_time
    def evening(self, number):
        """The submitter copies a job, and cancels it."""
        self.begin()
        self.grid.shell(self.submitter, f"{PLAIN} --name evening{number} /bin/true")
        self.grid.poll_at_most(lambda: self.get_state() == "ready", STEP_TIMEOUT_S)
        self.cancel(f"evening{number}-*")
        self.grid.poll_at_most(lambda: not self.list_held(), STEP_TIMEOUT_S)

    @one_at_a_time
    def night(self, number):
        """A plain job, an array and a dependent job. The submitter runs those that the standby has not."""
        names = [f"night{number}-{index}" for index in (1, 2, 3)]
        submit = f"{PLAIN} --name night{number}"
        self.begin()
        self.grid.shell(self.submitter, f"echo {number} >rows; {submit} /bin/sh -c 'echo plain | tee -a rows'\n"
                                        f"{submit} --array 1-2 /bin/sh -c 'echo {{}} >{{}}.out'\n"
                                        f"{submit} --after {names[0]} /bin/sh -c 'wc -l rows >total'")
        is_ready = self.grid.poll_at_most(lambda: self.get_state() == "ready", STEP_TIMEOUT_S)
        self.leave()
        # The array's lease lasts for ten more seconds, so only --slow hands it back after its end.
        awaited = names if self.grid.options.slow else names[::2]
        if is_ready:
            self.grid.poll_at_most(lambda: self.has_run(*awaited), 2 * STEP_TIMEOUT_S)
        self.come_back()
        self.grid.poll_at_most(lambda: not self.grid.query(self.submitter, "jobs"), 2 * STEP_TIMEOUT_S)
        self.cancel(f"night{number}-*")
        self.grid.poll_at_most(lambda: not self.list_held(), STEP_TIMEOUT_S)

    def end(self):
        self.grid.set_stalling(False)
        self.grid.must(HOST, "infinity host resume")
        self.grid.must(self.submitter, "infinity host set --standby none")


def count_credits(grid):
    credits = grid.query("oak", "credits")
    return credits["available"] + credits["escrowed"]


def standby(grid):
    """A dishonest standby may take its whole voucher, so only standby_guards() checks the cost."""
    nights = Nights(grid, "oak", LIAR)
    grid.sweep_together(nights.night, ["reply standby.runs", "object run list", "object file list",
                                       *(f"reply {method}" for method in KEPT_METHODS)], 2)
    grid.sweep_together(nights.evening, [f"reply standby.{name}" for name in ("offer", "lease", "pay", "put", "sync", "close")], 2)
    nights.end()


def guest(grid):
    """The payment comes last, because its lies can leave the guest without a standby for a minute."""
    nights, balance = Nights(grid, LIAR, "oak"), count_credits(grid)
    grid.sweep_together(nights.night, [f"request {method}" for method in ("standby.sync", *KEPT_METHODS)], 2)
    grid.sweep_together(nights.night, ["object job copy", "object job snapshot"], 2)
    grid.sweep_together(nights.evening, ["object queue copy", "request standby.put"], 2)
    grid.sweep_together(nights.evening, ["request standby.pay", "request standby.close"], 1)
    nights.end()
    await_repaid(grid, balance)


def await_settled(grid):
    grid.poll(lambda: grid.query("oak", "credits")["escrowed"] == 0, "oak has no reserved credits")


def await_repaid(grid, balance):
    grid.poll(lambda: grid.query("oak", "credits")["available"] >= balance, "oak is repaid")


def plant_secret(grid, folder):
    """Puts the secret into oak's store, as the input of a job that keeps waiting."""
    grid.must("oak", f"mkdir -p {folder}; cd {folder}; printf {SECRET} >file; infinity host pause\n"
                     f"{PLAIN.replace(HOST, 'oak')} --exclude {LIAR} --name secret /bin/cat file")
    grid.poll(lambda: list_files_with_secret(grid, "oak", "$INFINITY_HOME"), "oak has stored the secret")


def list_files_with_secret(grid, node, folders):
    return grid.shell(node, f"grep -rls -D skip {SECRET} {folders}").stdout.split()


def check_secret(grid):
    for node in HOST, LIAR:
        found = list_files_with_secret(grid, node, f"$INFINITY_HOME {PROJECT}")
        assert not found, f"{node} has the secret in {found}"


def remove_secret(grid):
    grid.must("oak", "infinity job cancel secret-1; infinity host resume")


def run_cases(grid, nights, cases):
    for case in cases:
        began = time.monotonic()
        case(grid, nights)
        grid.poll(lambda: not nights.list_held(), "the standby has deleted the copy")
        check_secret(grid)
        print(f"# {time.monotonic() - began:5.1f} s {case.__name__}", flush=True)


def expect_refusal(grid, nights, command, reason):
    """The standby must refuse the copy of the job that `command` submits."""
    n_logged = len(grid.read_log(LIAR))
    nights.begin()
    # An unchanged snapshot would not be stored again.
    grid.must(LIAR, f"echo {n_logged} >{PROJECT}/lib/number; {command}")
    grid.poll(lambda: nights.list_held() or reason in grid.read_log(LIAR)[n_logged:], f"ash logs '{reason}'")
    assert not nights.list_held(), f"oak has accepted the copy of: {command}"
    nights.cancel("refused-*")


def name_an_input_by_hash(grid, nights):
    with grid.insisting("object job snapshot", "substitute", old=hash_text(DECOY), new=hash_text(SECRET)):
        expect_refusal(grid, nights, f"cd {PROJECT}; {PLAIN} --name refused /bin/cat lib/file", "no longer available")


def name_an_input_by_path(grid, nights):
    with grid.insisting("object job snapshot", "substitute", old=hash_text(DECOY), new=bytes(32)):
        expect_refusal(grid, nights, f"cd {PROJECT}; {PLAIN} --name refused /bin/cat lib/file", "without a hash")


def name_software_by_hash(grid, nights):
    with grid.insisting("software manifest", "substitute", old=hash_text(DECOY), new=hash_text(SECRET)):
        expect_refusal(grid, nights, f"{SUBMIT} --name refused --with {PROJECT}/lib /bin/cat {PROJECT}/lib/file",
                       "cannot send a job's software")


def name_software_by_path(grid, nights):
    with grid.insisting("software manifest", "substitute", old=hash_text(DECOY), new=bytes(32)):
        expect_refusal(grid, nights, f"{SUBMIT} --name refused --with {PROJECT}/lib /bin/cat {PROJECT}/lib/file",
                       "without a hash")


def exceed_the_quota(grid, nights):
    grid.must("oak", "infinity host set --disk 64M")
    with grid.insisting("quota", "ignore"):
        expect_refusal(grid, nights, f"head -c 17M /dev/urandom >large; {PLAIN} --name refused /bin/cksum large",
                       "exceed the standby's quota")
    grid.must("oak", "infinity host set --disk 0")


def exceed_the_quota_with_tasks(grid, nights):
    """A copy has one byte for each task, and the standby's table has many more."""
    grid.must("oak", "infinity host set --disk 64M")
    with grid.insisting("quota", "ignore"):
        expect_refusal(grid, nights, f"{PLAIN} --name refused --array 1-600000 /bin/true",
                       "exceed the standby's quota")
    grid.must("oak", "infinity host set --disk 0")


def exceed_the_quota_with_a_checkpoint(grid, nights):
    def count_held_bytes():
        return nights.list_held()[0]["size-bytes"]

    grid.must("oak", "infinity host set --disk 64M")
    nights.begin()
    grid.must(LIAR, f"cd $(mktemp -d); {PLAIN} --name bulky --checkpoint-files state --checkpoint-interval 1s "
                    "/bin/sh -c 'head -c 17M /dev/urandom >new; mv new state; sleep 20'")
    nights.await_copy()
    nights.leave()
    grid.poll(lambda: count_held_bytes() > 16 << 20 or "checkpoint exceeds the quota" in grid.read_log("oak"),
              "oak has been offered the checkpoint")
    assert count_held_bytes() <= 16 << 20
    nights.come_back()
    nights.cancel("bulky-*")
    grid.must("oak", "infinity host set --disk 0")


def extend_without_the_credits(grid, nights):
    """The guest returns with a voucher that exceeds its balance."""
    def is_answered():
        replies.append(grid.shell(LIAR, "infinity job extend overdrawn-1 1h"))
        return "handing back" not in replies[-1].stderr

    replies = []
    nights.begin()
    grid.must(LIAR, f"{PLAIN.replace('20s', '10h')} --name overdrawn /bin/sleep 1h")
    nights.await_copy()
    nights.leave()
    grid.poll(lambda: grid.shell(HOST, "pgrep -f '[s]leep 1h$'").stdout, "oak has started the job")
    with grid.insisting("request standby.pay", ".data.signed.cumulative-ucredits=times-1000"):
        nights.come_back()
        grid.poll(lambda: grid.query(LIAR, "job show overdrawn-1")["state"] == "running", "ash follows the job")
        nights.await_copy()
        grid.poll(is_answered, "oak has answered")
    assert "cannot confirm" in replies[-1].stderr, replies[-1]
    nights.cancel("overdrawn-*")


def name_files_in_findings(grid, nights):
    """The jobs run, and read the guest's file although the standby has one at the same path."""
    path = f"{PROJECT}/lib/file"
    nights.begin()
    with grid.insisting("object job copy", "findings", path=path.encode(),
                        object=hash_text(SECRET) + struct.pack("Q", len(SECRET))):
        grid.must(LIAR, f"(cd {PROJECT}; {PLAIN} --name findings /bin/cat {path})\n"
                        f"{SUBMIT} --name findings --with {PROJECT}/lib /bin/cat {path}")
        nights.await_copy()
        nights.leave()
    grid.poll(lambda: nights.has_run("findings-1", "findings-2"), "oak has run the jobs")
    grid.must(HOST, "infinity host pause")
    nights.come_back()
    for name in "findings-1", "findings-2":
        assert grid.must(LIAR, f"infinity job wait {name} >&2; infinity job log {name}").strip() == DECOY


def name_a_lease_of_the_standby(grid, nights):
    """The standby would keep such a lease open, and leave it out of its own accounts."""
    grid.must(HOST, "infinity host resume")
    grid.must("oak", f"{PLAIN.replace('20s', '1m')} --name own /bin/sleep 60")
    grid.poll(lambda: grid.query(HOST, "host leases"), "oak has a lease")
    lease_id = decode_id(grid.query(HOST, "host leases")[0]["id"])
    host_id = decode_id(grid.query(HOST, "status")["id"])
    with grid.insisting("object queue copy", "add-lease", lease=host_id + lease_id):
        nights.begin()
        grid.must(LIAR, f"{PLAIN} --name lease /bin/true")
        nights.await_copy()
        with contextlib.closing(sqlite3.connect(f"file:{copy_database(grid)}", uri=True)) as db:
            (record,), = db.execute("SELECT record FROM records WHERE name = 'guest'")
    assert lease_id not in record
    nights.cancel("lease-*")
    grid.must("oak", "infinity job cancel own-1")


def copy_database(grid):
    """SQLite would resolve the link in /proc, and so miss oak's files."""
    for path in grid.state_dir("oak").glob("standby.db*"):
        if not path.name.endswith("-shm"):
            (grid.files / path.name).write_bytes(path.read_bytes())
    return grid.files / "standby.db"


def guest_guards(grid):
    nights, balance = Nights(grid, LIAR, "oak"), count_credits(grid)
    plant_secret(grid, f"{PROJECT}/lib")
    grid.must(LIAR, f"mkdir -p {PROJECT}/lib; printf {DECOY} >{PROJECT}/lib/file")
    run_cases(grid, nights, [name_files_in_findings, name_an_input_by_hash, name_an_input_by_path, name_software_by_hash,
                             name_software_by_path, exceed_the_quota, exceed_the_quota_with_tasks,
                             exceed_the_quota_with_a_checkpoint, extend_without_the_credits])
    await_repaid(grid, balance)
    run_cases(grid, nights, [name_a_lease_of_the_standby])
    remove_secret(grid)
    nights.end()


def spend_the_night(grid, nights, name):
    """Afterwards, a job can only finish with a run of the standby."""
    nights.await_copy()
    nights.leave()
    grid.poll(lambda: nights.has_run(name), f"ash has run {name}")
    grid.must(HOST, "infinity host pause")
    nights.come_back()


def add_a_run_to_another_job(grid, nights):
    """The two jobs are alike, except that the standby never gets the second."""
    nights.begin()
    for name, options in ("given", ""), ("withheld", f"--exclude {LIAR}"):
        grid.must("oak", f"cd {PROJECT}; {PLAIN} --name {name} {options} /bin/echo ran")
    given, withheld = (decode_id(grid.query("oak", f"job show {name}")["id"]) for name in ("given-1", "withheld-1"))
    with grid.insisting("object run list", "substitute", old=given, new=withheld):
        spend_the_night(grid, nights, "given-1")
        grid.poll(lambda: "object run list/" in grid.read_log(LIAR) and nights.get_state() != "returning",
                  "the handback has ended")
    job = grid.query("oak", "job show withheld-1")
    assert (job["state"], job["spent"]) == ("queued", 0), job
    nights.cancel("withheld-*")
    nights.cancel("given-*")


def name_another_file_as_an_input(grid, nights):
    """A dependent job may have run with older files, which the submitter then downloads."""
    nights.begin()
    with grid.insisting("object file list", "substitute", old=hash_text(DECOY), new=hash_text(SECRET)):
        grid.must("oak", f"cd $(mktemp -d); {PLAIN} --name first /bin/true\n"
                         f"cd {PROJECT}; {PLAIN} --name second --after first-1 /bin/cat file")
        spend_the_night(grid, nights, "second-1")
    grid.poll(lambda: "job second-1: a run of the standby does not count" in grid.read_log("oak")
              or grid.query("oak", "job show second-1")["state"] == "done", "oak has judged the run")
    assert grid.query("oak", "job show second-1")["state"] != "done"
    grid.must(HOST, "infinity host resume")
    assert grid.must("oak", "infinity job wait second-1 >&2; infinity job log second-1").strip() == DECOY


def add_an_input_to_a_retry(grid, nights):
    """The standby claims that a failed run had a file which the user has never had."""
    nights.begin()
    with grid.insisting("object file list", "substitute", old=b"genuine", new=b"planted"):
        grid.must("oak", f"{PLAIN} --name before /bin/true; cd $(mktemp -d); touch genuine\n"
                         f"{PLAIN} --name retried --after before-1 /bin/sh -c 'ls . genuine; exit 1'")
        spend_the_night(grid, nights, "retried-1")
    grid.poll(lambda: grid.query("oak", "job show retried-1")["state"] == "failed", "oak has adopted the run")
    grid.must(HOST, "infinity host resume")
    log = grid.must("oak", "infinity job retry retried-1; ! infinity job wait retried-1; infinity job log retried-1")
    assert log.count(".:") == 2 and "planted" not in log, log


def bill_more_than_the_voucher(grid, nights):
    await_settled(grid)
    balance = count_credits(grid)
    nights.begin()
    with grid.insisting("reply standby.close", ".amount-ucredits=max"):
        grid.must("oak", f"{PLAIN} --name billed /bin/true")
        nights.await_copy()
        voucher = nights.list_held()[0]["prepaid-ucredits"]
        nights.cancel("billed-*")
        await_settled(grid)
    paid = balance - count_credits(grid)
    print(f"# paid {paid} of a voucher of {voucher}", flush=True)
    assert paid <= voucher < balance


def collect_vouchers(grid, nights):
    """The standby forgets each lease at once. It bills nothing, but could claim every voucher later."""
    def count_leases():
        return grid.read_log(LIAR).count("lie: reply standby.sync/error=NotFound")

    await_settled(grid)
    nights.begin()
    with grid.insisting("reply standby.sync", "error=NotFound"):
        grid.must("oak", f"{PLAIN} --name forgotten /bin/true")
        grid.poll(lambda: count_leases() > 3 or "has ended too many leases" in grid.read_log("oak"), "oak gives up")
        assert not grid.poll_at_most(lambda: count_leases() > 3, 3), "ash has got a fourth voucher"
    nights.cancel("forgotten-*")


def withhold_the_runs(grid, nights):
    """The error suggests a full disk, for which the submitter waits until its user turns the standby off."""
    nights.begin()
    grid.must("oak", f"{PLAIN} --name hostage /bin/true")
    with grid.insisting("reply standby.runs", "error=TooLarge"):
        spend_the_night(grid, nights, "hostage-1")
        grid.must("oak", "infinity host set --standby none")
        grid.must(HOST, "infinity host resume")
        grid.poll(lambda: grid.query("oak", "job show hostage-1")["state"] == "done", "oak has run the job itself")


def standby_guards(grid):
    nights = Nights(grid, "oak", LIAR)
    plant_secret(grid, "/tmp/private")
    grid.must("oak", f"mkdir {PROJECT}; printf {DECOY} >{PROJECT}/file")
    run_cases(grid, nights, [add_a_run_to_another_job, name_another_file_as_an_input, add_an_input_to_a_retry,
                             bill_more_than_the_voucher, collect_vouchers, withhold_the_runs])
    remove_secret(grid)
    nights.end()
