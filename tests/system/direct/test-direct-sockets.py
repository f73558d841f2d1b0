#!/usr/bin/env python3
"""Checks direct sockets between elm and ash: what they expose, and when jobs do without them.

usage: test-direct-sockets.py BUILD-DIR [GROUP|CASE…]"""

import contextlib
import pathlib
import shlex
import socket
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent))
from array_grid import await_value, expect, run_cases
from tap import PAYLOAD, observe

BUILD = pathlib.Path(sys.argv[1]).resolve()
RANKS = "--no-software " + shlex.quote(f"{BUILD}/tests/system/direct/socket-ranks")
DIRECT = "direct sockets, unencrypted"
DISCOVERY_GROUP = "239.192.78.48"
HOSTS = ["elm", "ash"]
VICTIM = "fir"  # not a member of the grid

DENY_PIDFD_GETFD = """import ctypes, os, sys
seccomp = ctypes.CDLL("libseccomp.so.2")
seccomp.seccomp_init.restype = ctypes.c_void_p
ALLOW, EPERM = 0x7fff0000, 0x50001
rules = ctypes.c_void_p(seccomp.seccomp_init(ALLOW))
seccomp.seccomp_rule_add(rules, EPERM, seccomp.seccomp_syscall_resolve_name(b"pidfd_getfd"), 0)
seccomp.seccomp_load(rules)
os.execvp(sys.argv[1], sys.argv[1:])
"""


def submit(grid, arguments, options="--unencrypted --retries 0", hosts=HOSTS):
    return grid.type(f"infinity submit --host {','.join(hosts)} --time-limit 150s {options} {arguments}").strip()


def finish(grid, job, path=DIRECT, reason=""):
    """Returns the job's output. Without a reason, all of its connections must have taken the path."""
    output = grid.type(f"infinity job wait {job} >&2 || status=$?; infinity job log {job}; exit $status")
    shown = grid.query(f"job show {job}")["network"]
    assert shown.startswith(path) and reason in shown if reason else shown == path, shown
    return output


@contextlib.contextmanager
def changed(grid, hosts, change, undo):
    for host in hosts:
        grid.type(change, host)
    yield
    for host in hosts:
        grid.type(undo, host)


def refusal(grid, host="ash"):
    return changed(grid, [host], "infinity host set --direct-sockets no", "infinity host set --direct-sockets yes")


def greet(grid, path=DIRECT, reason="", **options):
    """Checks with a tap that `job show` is truthful, and returns the packets."""
    with observe(grid, "elm") as packets:
        finish(grid, submit(grid, f"{RANKS} greet", **options), path, reason)
    expect(PAYLOAD in b"".join(packets), path == DIRECT)
    return packets


def attack(grid):
    """Returns the attacks that worked, the others, and where packets went outside the grid. Both hosts
    attack, because some attacks need a socket that their daemon has dialed."""
    results, destinations = [], set()
    for hosts in (HOSTS, HOSTS[::-1]):
        with observe(grid, VICTIM), observe(grid, hosts[0]) as packets:
            output = finish(grid, submit(grid, f"{RANKS} escape {grid.addresses[VICTIM]}", hosts=hosts))
        attacker, *lines = output.splitlines()
        expect(attacker, hosts[0])
        results += [line.split(": ") for line in lines]
        # For a membership report, the group counts.
        destinations |= {socket.inet_ntoa(packet[-4:] if packet[9] == socket.IPPROTO_IGMP else packet[16:20])
                         for packet in packets}
    allowed = {name for name, result in results if result != "refused"}
    return (allowed, {name for name, _ in results} - allowed,
            destinations - {DISCOVERY_GROUP, *(grid.addresses[host] for host in grid.hosts)})


def weakened(grid, variant):
    real, weak = (shlex.quote(f"{BUILD}/{path}") for path in ("grid/infinity-sandbox", f"tests/system/direct/{variant}"))
    return changed(grid, HOSTS, f"mount --bind {weak} {real}", f"umount --lazy {real}")


def attacks_fail(grid):
    """The peer's real address is no secret. It proves here that the sockets were direct."""
    allowed, _, destinations = attack(grid)
    expect((allowed, destinations), ({"SO_PEERNAME"}, set()))


def attacks_beat_a_weak_guard(grid):
    with weakened(grid, "sandbox-unchecked"):
        _, refused, destinations = attack(grid)
    print(f"# refused by the kernel: {', '.join(sorted(refused))}")
    # TCP_REPAIR needs a capability, there is no filter to detach, and a process can have only one
    # listener. The other four depend on the kernel's version and configuration.
    expect(refused - {"io_uring", "i386", "listen", "source route"},
           {"TCP_REPAIR", "SO_DETACH_FILTER", "seccomp listener"})
    assert destinations >= {grid.addresses[VICTIM], "127.0.0.1"}, destinations


def race_beats_a_guard_that_only_checks(grid):
    with weakened(grid, "sandbox-racy"):
        expect(attack(grid)[0], {"SO_PEERNAME", "dup2 race"})


def static_program(grid):
    greet(grid)


def never_plaintext_by_default(grid):
    greet(grid, "forwarded", "linked dynamically", options="")


def socket_semantics(grid):
    for name, reason in (("system/grid-sockets.py", ""), ("grid/runtime/sandbox/socket-calls.py", "epoll")):
        program = "--no-software " + shlex.quote(str(HERE.parents[1] / name))
        finish(grid, submit(grid, program), DIRECT, reason)
        with refusal(grid):
            finish(grid, submit(grid, program), "forwarded", "ash")


def launchers_stay_on_the_link(grid):
    grid.write("send.c", f"""#include <mpi.h>
        int main (void) {{
          char text[] = "{PAYLOAD.decode()}";
          return MPI_Init (0, 0) || MPI_Bcast (text, sizeof text, MPI_CHAR, 0, MPI_COMM_WORLD) || MPI_Finalize ();
        }}""")
    # Open MPI compresses its launch message, but not the ranks' output.
    grid.script("rank", 'echo "$1 $MARK"; exec ./send')
    grid.script("job.sh", "#SBATCH -N 2 -n 2\nsrun ./rank confidential; mpirun ./rank confidential")
    for compiler in ("mpicc.openmpi", "mpicc.mpich"):
        grid.type(f"{compiler} -o send send.c; infinity run --wait --host elm,ash -i . ./job.sh")  # sends the software
        for command, n_lines in (("./rank confidential", 2), ("./job.sh", 4)):
            with observe(grid, "ash") as packets:
                output = finish(grid, submit(grid, f"-i . --env MARK=confidential {command}"))
            expect(output, "confidential confidential\n" * n_lines)
            expect([text in b"".join(packets) for text in (PAYLOAD, b"confidential")], [True, False])


def mpich_features(grid):
    """test-grid-mpi-features.c does the same for Open MPI."""
    families = ["one-sided", "one-sided-threads", "shared-windows", "nonblocking-collectives",
                "neighborhood-collectives", "persistent-requests", "threads"] + ["io"] * grid.shares_folders()
    grid.type(f"mpicc.mpich -pthread -o features {shlex.quote(str(HERE.parent / 'mpi-features.c'))}")
    for family in families:
        command = f"-n 4 {'' if family == 'io' else '--separate-folders'} ./features {family}"
        expect(finish(grid, submit(grid, command, "--retries 0"), "direct sockets, encrypted"), f"{family}: 4 ranks on 2 hosts\n")
        with refusal(grid):
            expect(finish(grid, submit(grid, command), "forwarded", "ash"), f"{family}: 4 ranks on 2 hosts\n")


def owner_refuses(grid):
    for host in HOSTS:
        with refusal(grid, host):
            greet(grid, "forwarded", host)


def other_subnet(grid):
    resize = ("own=$(hostname -i); ip address add $own/{} dev eth0; ip address del $own/{} dev eth0;"
              "ip route replace default dev eth0")
    with changed(grid, HOSTS, resize.format(32, 16), resize.format(16, 32)):
        greet(grid, "forwarded", "subnet")


def firewall(grid):
    """Ten connections wait for one unanswered dial, and the next job tries again."""
    greet(grid)  # opens the link
    with changed(grid, HOSTS, f"iptables -A INPUT ! -s {grid.addresses['oak']} -p tcp --syn -j DROP",
                 "iptables -F INPUT"):
        packets = greet(grid, "forwarded", "firewall")
    dials = {packet[12:24] for packet in packets if packet[9] == socket.IPPROTO_TCP and packet[33] == 2}  # SYN
    expect(sum(socket.inet_aton(grid.addresses["ash"]) in dial for dial in dials), 1)
    greet(grid)


def container(grid):
    restart = "infinity daemon stop; {} infinity daemon start"
    with changed(grid, ["ash"], restart.format(f"python3 -c '{DENY_PIDFD_GETFD}'"), restart.format("")):
        greet(grid, "forwarded", "not supported")


def list_sockets(grid):
    """Maps each socket between elm and ash, even a closed one with data, to whether infinityd has it."""
    return {tuple(line.split()[3:5]): "infinityd" in line for host, peer in (HOSTS, HOSTS[::-1])
            for line in grid.type(f"ss -Htnp exclude time-wait dst {grid.addresses[peer]}", host).splitlines()}


def lease_end_closes_sockets(grid):
    job = submit(grid, f"{RANKS} hold")
    grid.await_held(1)
    direct = {ends for ends, is_link in list_sockets(grid).items() if not is_link}
    assert len(direct) >= 2, direct
    grid.type(f"infinity job cancel {job}")
    await_value(lambda: direct & set(list_sockets(grid)), set())


def unread_data_counts_as_memory(grid):
    finish(grid, submit(grid, f"--memory 64M {RANKS} greet"))
    job = submit(grid, f"--memory 64M {RANKS} flood")
    shown = grid.type(f"! infinity job wait {job}; infinity job show {job}")
    assert "needed more than 64 MiB" in shown and DIRECT in shown, shown
    await_value(lambda: [ends for ends, is_link in list_sockets(grid).items() if not is_link], [])


def outage(grid):
    """A direct connection survives. The job's last connection may be forwarded, because the ranks can
    resume before the link between their hosts does."""
    job = submit(grid, f"{RANKS} hold")
    held = grid.await_held(1)
    assert not all(list_sockets(grid).values()), "the held connection is not direct"
    grid.control("cut", "ash")
    grid.release(held)
    await_value(lambda: [peer["state"] for peer in grid.query("peers", "elm") if peer["name"] == "ash"], ["dead"])
    grid.control("heal", "ash")
    grid.type(f"infinity job wait {job}")


def address_change(grid):
    """The ranks are idle, so only the daemons can notice that their connection is dead."""
    grid.type("infinity host set --submitter-timeout 15s", "ash")
    job = submit(grid, f"{RANKS} hold", "--unencrypted --retries 1")
    first = grid.await_held(1)
    grid.addresses["ash"] = "10.99.0.100"
    grid.type(f"ip -4 address flush eth0; ip address add {grid.addresses['ash']}/16 dev eth0", "ash")
    await_value(lambda: grid.held() not in ([], first), True)
    grid.release(grid.held())
    finish(grid, job)


GROUPS = {
    "attacks": [attacks_fail, attacks_beat_a_weak_guard, race_beats_a_guard_that_only_checks],
    "programs": [static_program, never_plaintext_by_default, socket_semantics],
    "mpi": [launchers_stay_on_the_link, mpich_features],
    "faults": [owner_refuses, firewall, lease_end_closes_sockets, unread_data_counts_as_memory, other_subnet,
               container, outage, address_change],
}

if __name__ == "__main__":
    run_cases(GROUPS, 3)
