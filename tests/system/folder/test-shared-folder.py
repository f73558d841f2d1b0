#!/usr/bin/env python3
"""Tests the shared folder on the hosts of one lab.

usage: test-shared-folder.py BUILD-DIR [NAME…]"""

import contextlib
import json
import os
import re
import shutil
import signal
import struct
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
HERE = Path(__file__).resolve().parent
BENCH = HERE.parents[1] / "bench"
sys.path.insert(0, str(BENCH))
import cases
from cases import eventually
from lab_grid import SUBMITTER, LabGrid, run

BUILD = Path(sys.argv[1]).resolve()
TESTS = []


class Skip(Exception):
    pass


class Trial:
    """One test's directory, which is its job's input and receives its outputs. elm is always the
    first host."""

    def __init__(self, lab, name):
        self.lab = lab
        self.folder = Path(lab.directory, name)
        self.folder.mkdir()
        self.job = None

    def infinity(self, *args, host=SUBMITTER):
        return self.lab.on(host, "env", "-C", str(self.folder), self.lab.infinity, *args)

    def fail(self, *args, status=125):
        """Runs a command that must exit with this status, and returns its standard error."""
        done = subprocess.run(self.lab.command(SUBMITTER, "env", "-C", str(self.folder), self.lab.infinity, *args),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        assert done.returncode == status, done
        return done.stderr

    def options(self, n_hosts):
        return ["--input", ".", "--to", ".", "--force", "--host", ",".join(self.lab.hosts[1:n_hosts + 1])]

    def run(self, n_hosts, *args):
        return self.infinity("run", "--wait", *self.options(n_hosts), *args)

    def submit(self, n_hosts, *args):
        retries = [] if "--checkpoint-files" in args else ["--no-requeue"]
        self.job = self.infinity("submit", *retries, *self.options(n_hosts), *args).strip()

    def program(self, path):
        shutil.copy(path, self.folder)
        return f"./{path.name}"

    def script(self, text):
        """Writes a script in which $R is the rank and `await FILE` waits for a file. The braces
        make bash read the whole script before it starts."""
        (self.folder / "script").write_text("#!/bin/bash\nR=$OMPI_COMM_WORLD_RANK\n"
                                            f"await() {{ until [ -e $1 ]; do sleep 0.02; done; }}\n{{\n{text}\nexit; }}\n")
        (self.folder / "script").chmod(0o755)
        return "./script"

    def await_log(self, text):
        eventually(lambda: text in self.infinity("job", "log", self.job))

    def find(self, host, name):
        """Returns the PIDs of the processes called `name` on a host, parents first."""
        line, found = [self.lab.pids[host]], []
        for pid in line:
            with contextlib.suppress(OSError):
                if Path(f"/proc/{pid}/comm").read_text().strip() == name:
                    found.append(pid)
                for children in Path(f"/proc/{pid}/task").glob("*/children"):
                    line += map(int, children.read_text().split())
        return found

    def signal(self, host, name, number):
        pids = self.find(host, name)
        assert pids, f"no {name} on {host}"
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def await_no_sandbox(self, *hosts):
        eventually(lambda: not any(self.find(host, "infinity-sandbo") for host in hosts or self.lab.hosts))

    @contextlib.contextmanager
    def mounted(self, host, what, where):
        self.lab.on(host, "sh", "-c", f'mount {what} "{where}"')
        yield
        self.lab.on(host, "sh", "-c", f'umount --lazy "{where}"')

    def restart(self, host):
        self.infinity("daemon", "stop", host=host)
        self.infinity("daemon", "start", host=host)


def test(function):
    TESTS.append(function)
    return function


def try_cases(trial, *ranks):
    (trial.folder / "inputs").mkdir()
    for name in "written", "unread", "renamed", "removed", "replaced":
        (trial.folder / "inputs" / name).write_text(name)
    printed = trial.run(3, "--retrieve", "inputs/*", trial.program(HERE / "cases.py"), *ranks)
    assert re.findall(r"passed (\w+)", printed) == [case.__name__ for case in cases.CASES], printed
    assert (trial.folder / "inputs/written").read_text() == "WRITTEN"


@test
def cases_between_two_mounts(trial):
    try_cases(trial, "1", "2")


@test
def cases_from_the_first_host(trial):
    try_cases(trial, "0", "1")


@test
def cases_to_the_first_host(trial):
    try_cases(trial, "1", "0")


@test
def mpi_io(trial):
    assert trial.run(4, trial.program(BUILD / "tests/system/mpi-io")).count("all there") == 4
    assert (trial.folder / "collective").read_bytes() == struct.pack("2000i", *range(2000))


@test
def mpi_io_by_romio(trial):
    if "romio" not in run(["ompi_info"]).partition("MCA io:")[2]:
        raise Skip("this Open MPI was built without ROMIO")
    program = trial.program(BUILD / "tests/system/mpi-io")
    assert trial.run(2, "-n", "4", "--env", "OMPI_MCA_io=^ompio", program, "atomic").count("all there") == 4


@test
def hdf5(trial):
    if not shutil.which("h5pcc.openmpi"):
        raise Skip("needs the package libhdf5-openmpi-dev")
    run(["h5pcc.openmpi", "-shlib", "-o", "table", str(HERE / "parallel-hdf5.c")], cwd=trial.folder)
    assert trial.run(4, "./table").count("all there") == 4
    assert struct.pack("40000i", *range(40000)) in (trial.folder / "table.h5").read_bytes()


@test
def lammps_restart(trial):
    if not shutil.which("lmp") or "MPIIO" not in run(["lmp", "-h"], cwd=trial.folder):
        raise Skip("needs LAMMPS with MPIIO, such as the package lammps in Debian 12")
    energy = 'run 0\nprint "energy $(etotal:%.8f) of $(atoms)"\n'
    (trial.folder / "first").write_text((BENCH / "in.melt").read_text() + energy + "write_restart melt.mpiio\n")
    (trial.folder / "second").write_text("read_restart melt.mpiio\n" + energy)
    before, after = (re.findall(r"^energy -\d.*", trial.run(4, "lmp", "-in", name), re.M) for name in ("first", "second"))
    assert before and before == after, (before, after)


@test
def files_are_in_one_place(trial):
    trial.submit(3, trial.script("echo $R >>log; touch $R; await 0; await 1; await 2; echo ready; sleep 600"))
    trial.await_log("ready")
    listed = json.loads(trial.infinity("job", "ls", trial.job, "--json"))
    assert sorted(file["name"] for file in listed) == ["0", "1", "2", "log", "script"], listed
    live = trial.infinity("job", "get", trial.job, "log")
    server = Path(f"/proc/{trial.find('elm', 'infinity-folder')[0]}")
    assert "Seccomp:\t2" in (server / "status").read_text()
    writable = [line.split()[1] for line in (server / "mounts").read_text().splitlines() if " rw," in line]
    assert writable == ["/job", "/infinity/lookups"], writable
    trial.infinity("job", "cancel", trial.job)
    eventually((trial.folder / "log").exists)
    assert sorted((trial.folder / "log").read_text().split()) == ["0", "1", "2"]
    assert live == (trial.folder / "log").read_text()


@test
def separate_folders(trial):
    trial.run(2, "--separate-folders", trial.script("echo $R >>log; echo $R >rank"))
    assert sorted((trial.folder / "log").read_text().split()) == ["0", "1"]
    assert [(trial.folder / name).read_text() for name in ("rank", "from-ash/rank")] == ["0\n", "1\n"]


@test
def inputs_are_read_from_the_own_copy(trial):
    (trial.folder / "input").write_bytes(os.urandom(8 << 20))
    printed = trial.run(2, trial.script("[ $R = 0 ] || { md5sum input; grep job0 /proc/net/dev; }"))
    assert run(["md5sum", "input"], cwd=trial.folder) in printed
    assert int(re.search(r"job0: *(\d+)", printed)[1]) < 1 << 20, printed


@test
def ranks_of_one_host_append_and_read(trial):
    """A reader may close the file while a writer waits for its file lease. The kernel would only
    break that lease after 45 s."""
    script = trial.script("for i in {1..150}; do echo $R >>log; wc -l log >/dev/null; done")
    trial.run(2, "-n", "4", "--time-limit", "40s", script)
    assert len((trial.folder / "log").read_text().split()) == 600


def require_uncached_reads():
    if tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) < (6, 6):
        raise Skip("uncached reads need Linux 6.6 or later")


@test
def file_that_changed_under_a_reader_is_not_cached(trial):
    require_uncached_reads()
    printed = trial.run(2, trial.script(
        "[ $R = 1 ] || { head -c 1M /dev/zero >large; touch made; await opened; echo >>large; touch changed; exit; }\n"
        "await made; exec 3<large; touch opened; await changed; exec 3<&-\n"
        "for i in {1..60}; do md5sum large >/dev/null; done; grep job0 /proc/net/dev"))
    assert int(re.search(r"job0: *(\d+)", printed)[1]) > 60 << 20, printed


@test
def readers_keep_up_with_a_writer(trial):
    require_uncached_reads()
    assert trial.run(3, "-n", "6", trial.program(HERE / "watched.py")).count("nothing wrong") == 4


@test
def hostile_client(trial):
    assert trial.run(2, "--no-project", "--retrieve", "0", trial.program(HERE / "intruder.py")).count("confined") == 2


@test
def full_disk(trial):
    trial.lab.on("elm", "sh", "-c", "mkdir -p $INFINITY_HOME/leases")
    with trial.mounted("elm", "-t tmpfs -o size=8m small", "$INFINITY_HOME/leases"):
        printed = trial.run(2, trial.script("[ $R = 0 ] || { cat /dev/zero 2>&1 >large; : >large; echo room >after; }"))
        eventually(lambda: not trial.lab.on("elm", "sh", "-c", "ls $INFINITY_HOME/leases"))
    assert "No space left on device" in printed and (trial.folder / "after").read_text() == "room\n"


@test
def server_sends_invalid_replies(trial):
    liar = trial.folder / "liar"
    for answer in ("b'nonsense' * 99", "pack('IiQ', 16, 0, 12345)", "pack('IiQ3x', 19, 0, unique)"):
        liar.write_text("#!/usr/bin/python3\nimport signal, socket\nfrom struct import *\n"
                        "listener = socket.socket(fileno=0)\nclient = listener.accept()[0]\n"
                        "unique, = unpack('56xQ', client.recv(64, socket.MSG_WAITALL))\n"
                        f"client.send({answer})\nsignal.pause()\n")
        liar.chmod(0o755)
        with trial.mounted("elm", f"--bind {liar}", BUILD / "grid/infinity-folder"):
            stderr = trial.fail("run", "--wait", *trial.options(2), trial.script("ls"))
        assert "first host violated" in stderr, stderr


@test
def rank_of_a_frozen_server_can_be_killed(trial):
    trial.submit(2, trial.script("[ $R = 0 ] || { cd /; sleep 600; timeout --foreground -s KILL 1 cat $OLDPWD/script; echo ended $?; }"))
    eventually(lambda: trial.find("ash", "sleep"))
    trial.signal("elm", "infinity-folder", signal.SIGSTOP)
    trial.signal("ash", "sleep", signal.SIGKILL)
    trial.await_log("ended 137")
    trial.infinity("job", "wait", trial.job)


@test
def handled_signal_fails_no_call(trial):
    trial.submit(2, trial.program(HERE / "interrupted.py"))
    trial.await_log("ready")
    trial.signal("elm", "infinity-folder", signal.SIGSTOP)
    trial.signal("ash", "interrupted", signal.SIGUSR1)
    trial.await_log("the killed ones are gone")
    trial.signal("elm", "infinity-folder", signal.SIGCONT)
    trial.infinity("job", "wait", trial.job)
    assert (trial.folder / "log").read_text() == "once"


@test
def client_cannot_see_owner_files(trial):
    """The client must have the sandbox's /proc, because the machine's /proc exposes all its
    files through PID 1."""
    spy = trial.folder / "spy"
    spy.write_text("#!/bin/sh\ngrep -q infinity-sandbo /proc/1/status || exit 1\n"
                   "for link in /proc/*/root/home /proc/1/cwd /proc/1/fd/0; do [ ! -e $link ] || exit 1; done\n"
                   f'cat /proc/1/environ || grep -x infinityd /proc/*/comm || exec /job{trial.folder}/infinity-folder "$@"\nexit 1\n')
    spy.chmod(0o755)
    trial.program(BUILD / "grid/infinity-folder")
    with trial.mounted("ash", f"--bind {spy}", BUILD / "grid/infinity-folder"):
        trial.run(2, trial.script("true"))


def stall_a_rank(trial):
    trial.submit(2, trial.program(HERE / "stalled.py"))
    trial.await_log("ready")
    trial.signal("elm", "infinity-folder", signal.SIGSTOP)
    trial.signal("ash", "stalled-rank", signal.SIGUSR1)
    trial.await_log("going on")
    assert "mapped" in trial.infinity("job", "ls", trial.job)


@test
def frozen_server_stalls_no_sandbox(trial):
    stall_a_rank(trial)
    trial.infinity("job", "cancel", trial.job)
    trial.await_log("asked to end")


@test
def frozen_server_stalls_no_node(trial):
    stall_a_rank(trial)
    lease, = (each for each in json.loads(trial.infinity("host", "leases", "--json", host="ash")) if each["state"] == "running")
    trial.infinity("host", "set", "--grace-period", "5s", host="ash")  # the rank's child uses all of it
    grace_over = time.monotonic() + 5
    trial.infinity("host", "stop-lease", lease["id"], host="ash")
    trial.await_no_sandbox("ash")
    assert time.monotonic() - grace_over < 1
    trial.infinity("host", "set", "--grace-period", "30s", host="ash")
    assert "ash" in trial.fail("job", "wait", trial.job)


WRITING = "[ $R = 0 ] && sleep 600; echo early >kept; echo ready; while head -c 9M /dev/zero >large; do :; done; exit 1"


@test
def first_sandbox_killed_in_mid_write(trial):
    trial.submit(2, trial.script(WRITING))
    trial.await_log("ready")
    trial.signal("elm", "infinity-folder", signal.SIGKILL)
    stderr = trial.fail("job", "wait", trial.job)
    assert "elm" in stderr and "shared folder" in stderr, stderr
    assert (trial.folder / "kept").read_text() == "early\n"


@test
def server_of_one_client_killed(trial):
    trial.submit(2, trial.script(WRITING))
    trial.await_log("ready")
    os.kill(trial.find("elm", "infinity-folder")[-1], signal.SIGKILL)
    stderr = trial.fail("job", "wait", trial.job)
    assert "elm" in stderr and "shared folder" in stderr, stderr


@test
def cancelled_rank_saves_after_the_first_has_ended(trial):
    trial.submit(2, trial.script("[ $R = 1 ] || { trap 'exit 0' TERM; exec 9>lock; flock 9; touch locked; }\n"
                                 "[ $R = 0 ] || { trap 'flock lock seq 999999 >saved; exit 0' TERM; await locked; echo ready; }\n"
                                 "await never"))
    trial.await_log("ready")
    trial.infinity("job", "cancel", trial.job)
    eventually((trial.folder / "saved").exists)
    assert (trial.folder / "saved").read_text().endswith("\n999999\n")


@test
def cancelled_rank_keeps_mapped_writes(trial):
    """The program neither calls msync() nor handles SIGTERM."""
    trial.submit(2, trial.script("[ $R = 0 ] && sleep 600; truncate -s 4M mapped; exec python3 -c \"import mmap, os, signal\n"
                                 "pages = mmap.mmap(os.open('mapped', os.O_RDWR), 0); pages[:] = b'x' * len(pages)\n"
                                 "print('ready', flush=True); signal.pause()\""))
    trial.await_log("ready")
    trial.infinity("job", "cancel", trial.job)
    trial.fail("job", "wait", trial.job)
    assert (trial.folder / "mapped").read_bytes().count(b"x") == 4 << 20


MAPPER = """import mmap, os, sys, time
def wait(name):
    while not os.path.exists(name):
        time.sleep(0.02)
rank, order, overlaps = os.environ["SLURM_PROCID"], sys.argv[1], sys.argv[2] == "overlap"
if rank in order:
    turn = order.index(rank)
    wait(f"turn{turn}")
    with open("mapped", "r+b") as file, mmap.mmap(file.fileno(), 0) as pages:
        pages[turn] = ord(rank)
        if overlaps:
            os.mkdir("turn1" if turn == 0 else "ended")
            wait("ended")
    os.makedirs(f"turn{turn + 1}", exist_ok=True)
    wait("ended" if overlaps else f"turn{len(order)}")
"""


@test
def one_host_at_a_time_maps_a_file(trial):
    """The script ignores the failure of its ranks."""
    (trial.folder / "map.py").write_text(MAPPER)
    (trial.folder / "job.sh").write_text("#!/bin/sh\n#SBATCH -N 3 -n 3\n"
                                         "printf ... >mapped; rm -rf ended turn*; mkdir turn0\n"
                                         'srun sh -c "/usr/bin/python3 map.py $1 $2 || touch ended"\ntrue\n')
    for order in "01", "10", "12":
        printed = trial.fail("run", "--wait", *trial.options(3), "job.sh", order, "overlap", status=1)
        assert re.search("cannot map '.*/mapped' for writing", printed) and "Two hosts tried" in printed, printed
    trial.run(3, "job.sh", "102", "in-turn")
    assert (trial.folder / "mapped").read_text() == "102"


def kill_in_mid_write(trial, host):
    trial.submit(2, trial.script(WRITING))
    trial.await_log("ready")
    trial.signal(host, "infinityd", signal.SIGKILL)
    assert host in trial.fail("job", "wait", trial.job)
    trial.await_no_sandbox()
    trial.infinity("daemon", "start", host=host)


@test
def other_host_killed_in_mid_write(trial):
    kill_in_mid_write(trial, "ash")
    assert (trial.folder / "kept").read_text() == "early\n"


@test
def checkpoint_files_outlive_their_hosts(trial):
    """ash writes a checkpoint and dies. elm, the first host, dies in the second attempt. The
    third attempt must still get the file."""
    script = trial.script("[ $R = 1 ] || exit 0\n[ $INFINITY_HOST != ash ] || echo saved >restart\n"
                          "[ $INFINITY_HOST != yew ] || exec cp restart found\necho $INFINITY_HOST up; sleep 600")
    trial.run(4, "/bin/true")  # wait for hosts that earlier tests killed
    trial.submit(4, "-N", "2", "--checkpoint-files", "restart", script)
    for second, victim in ("ash", "ash"), ("fir", "elm"):
        trial.await_log(f"{second} up")
        trial.signal(victim, "infinityd", signal.SIGKILL)
    trial.infinity("job", "wait", trial.job)
    assert (trial.folder / "found").read_text() == "saved\n"
    for host in "ash", "elm":
        trial.infinity("daemon", "start", host=host)


@test
def first_host_killed_in_mid_write(trial):
    kill_in_mid_write(trial, "elm")


@test
def host_without_fuse(trial):
    with trial.mounted("ash", "--bind /dev/null", "/dev/fuse"):
        trial.restart("ash")
        status = trial.lab.on("ash", "sh", "-c", '"$0" status 2>&1', trial.lab.infinity)
        assert re.search(r"shared-folder is missing .* with separate folders\b", status), status
        trial.infinity("run", "--wait", "--host", "ash", trial.script("true"))
        trial.run(2, "--separate-folders", "./script")
        trial.infinity("run", "--wait", "--host", "elm,ash", "taskadd", "--generate", "10")
        eventually(lambda: re.search("ash: does not support a shared folder.*\nhint: .*try --separate-folders",
                                     trial.fail("run", *trial.options(2), "./script")))


def main():
    tests = [each for each in TESTS if each.__name__ in sys.argv[2:] or not sys.argv[2:]]
    with LabGrid(BUILD, policy=["--slots", "2", "--offers", "lmp"]) as lab:
        if not lab.shares_folders():
            print("1..0 # SKIP /dev/fuse is not accessible to all users; see tests/with-fuse.sh")
            return
        print(f"1..{len(tests)}")
        for number, each in enumerate(tests, 1):
            trial = Trial(lab, each.__name__)
            try:
                each(trial)
                trial.await_no_sandbox()
                print(f"ok {number} {each.__name__}", flush=True)
            except Skip as reason:
                print(f"ok {number} {each.__name__} # SKIP {reason}")


if __name__ == "__main__":
    main()
