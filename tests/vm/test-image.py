#!/usr/bin/env python3
"""Forms a grid from two containers and a lab host, and runs a job on it.

usage: test-image.py BUILD

The test needs a local Docker engine, and root to create a veth pair to the lab host. The
containers are behind Docker's NAT, so the lab host reaches them only through their published
ports. The image stays loaded afterwards."""

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "bench"))
from lab_grid import Lab, run

SKIPPED = 77
TIMEOUT_S = 120
MIB = 1 << 20


def wait_for(condition):
    end = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.2)


def wait_for_hosts(infinity):
    """Waits until the node sees three hosts with a free slot, and returns the peers by name."""
    end = time.monotonic() + TIMEOUT_S
    while True:
        peers = json.loads(run([*infinity, "peers", "--json"]))
        if sum(peer["state"] in ("self", "alive") and peer["slots-free"] > 0 for peer in peers) == 3:
            return {peer["name"]: peer for peer in peers}
        assert time.monotonic() < end, peers
        time.sleep(0.2)


def start_container(lab, name, port, token):
    """Starts a container with the documented `docker run` command."""
    defaults = pathlib.Path(lab.directory, name)
    defaults.write_text(f"[node]\nport={port}\n")
    run(["docker", "run", "-d", "--name", name, "--hostname", name, "--security-opt", "seccomp=unconfined",
         "--security-opt", "systempaths=unconfined", "--security-opt", "apparmor=unconfined",
         "-p", f"{port}:{port}", "-p", f"{port}:{port}/udp", "-v", f"{name}:/var/lib/infinity",
         "-v", f"{defaults}:/etc/infinity/defaults.ini:ro", "--cpus", "1", "--memory", "1g", "--device", "/dev/fuse",
         "-e", f"INFINITY_INVITE={token}", "-e", "INFINITY_LOAD=/dev/null", "localhost/infinity"])


def test(lab, cleanup):
    cable = f"inf{os.getpid()}"
    run(["ip", "link", "add", cable, "up", "type", "veth", "peer", "eth1", "netns", str(lab.pids["oak"])])
    run(["ip", "address", "add", "198.18.78.1/30", "dev", cable])
    lab.on("oak", "sh", "-ec", "ip address flush eth0; ip address add 198.18.78.2/30 dev eth1; ip link set eth1 up")
    oak = lab.command("oak", lab.infinity)
    run([*oak, "grid", "create", "lab"])
    # A new interface takes a moment to come up, and an invite lists only the addresses that the
    # node already has.
    wait_for(lambda: "198.18.78.2" in run([*oak, "peers"]))
    token = run([*oak, "grid", "invite", "--uses", "2"]).strip()
    first, second = f"{cable}-first", f"{cable}-second"
    for name, port in (first, 7848), (second, 7850):
        cleanup.callback(run, ["docker", "volume", "rm", "-f", name])
        cleanup.callback(run, ["docker", "rm", "-f", name])
        cleanup.callback(subprocess.run, ["docker", "logs", name])
        start_container(lab, name, port, token)
    before = wait_for_hosts(oak)[first]
    assert (before["slots-total"], before["memory-bytes"]) == (1, 768 * MIB), before

    def add_on_all(number):
        for name in first, second:
            wait_for_hosts(["docker", "exec", name, "infinity"])
        total = lab.on("oak", "sh", "-ec", 'cd "$(mktemp -d)"; seq 1000 >numbers; "$0" run --nodes 3 taskadd numbers >&2; '
                       'cat "$INFINITY_HOME/results/taskadd-$1/sum.txt"', lab.infinity, str(number))
        assert int(total) == 500500

    add_on_all(1)

    # Simulate an update: a new container on the same volume is the same member.
    run(["docker", "stop", first])
    run(["docker", "rm", first])
    start_container(lab, first, 7848, "")
    assert wait_for_hosts(oak)[first]["id"] == before["id"]
    add_on_all(2)


def main():
    image = os.path.join(sys.argv[1], "package", "infinity-image.tar")
    if os.geteuid() != 0 or not os.path.exists(image) or subprocess.getstatusoutput("docker info")[0] != 0:
        print("needs root, a Docker engine, and ./dev package --image")
        sys.exit(SKIPPED)
    assert os.path.getsize(image) <= 250e6
    run(["docker", "load", "-i", image])
    with Lab(sys.argv[1], 1) as lab, contextlib.ExitStack() as cleanup:
        test(lab, cleanup)


if __name__ == "__main__":
    main()
