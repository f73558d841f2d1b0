#!/usr/bin/env python3
"""Saves the state and messages of this build in releases/VERSION/.

usage: record.py BUILD_DIR VERSION"""

import base64
import getpass
import json
import lzma
import os
import pathlib
import socket
import sys
import time

from upgrade_grid import BUILD, HERE, HOME, STATE_DIR, SUBMIT, UpgradeGrid, describe_messages, run

MAX_MESSAGE_BYTES = 2000
SEEDS = ("datagram/pairwise", "datagram/first-contact", "invite/token", "liveness/accusation", "liveness/heartbeat")


def check_anonymous(name, data):
    private = [str(BUILD), str(HERE.parents[1]), f"{pathlib.Path.home()}/", "infinity-bench-", "\x7fELF\2",
               socket.gethostname(), getpass.getuser(), os.uname().release]
    # Short names occur by chance.
    for text in (text for text in private if len(text) > 4 and text not in f"{HOME}/ localhost"):
        assert text.encode() not in data, f"{name} contains '{text}'"
    return data


def read_messages(folder):
    """Returns the largest message of each type, preferably within the limit."""
    paths = sorted(folder.glob("*@*"), key=lambda path: size if (size := path.stat().st_size) <= MAX_MESSAGE_BYTES else -size)
    return {path.name.split("@")[0]: path.read_bytes() for path in paths}


def record_grid(n_hosts, action):
    with UpgradeGrid(n_hosts) as grid:
        for host in grid.hosts:
            grid.install(host, "tests/upgrade/recording-node")
            grid.start(host, f"RECORDING_DIR={grid.directory}")
        grid.populate()
        return action(grid, pathlib.Path(grid.directory))


def save_state(grid, folder):
    grid.sh("elm", "infinity host stop")
    summary = grid.summarize()
    grid.sh("oak", f"printf '#!/bin/sh\ncat input' >show; chmod +x show; {SUBMIT} --name queued ./show")
    files = {}
    for host in grid.hosts:
        grid.stop(host)
        grid.on(host, "tar", "-cf", f"{folder}/state.tar", "--numeric-owner", "-C", HOME, "work", os.path.basename(STATE_DIR))
        files[f"{host}.tar.xz"] = lzma.compress(check_anonymous(host, (folder / "state.tar").read_bytes()))
    return {**files, "state.json": json.dumps({"time": int(time.time()) + 1, "summary": summary}, indent=1).encode() + b"\n"}


def save_messages(grid, folder):
    grid.sh("oak", f"""{SUBMIT} --name saving --host elm,ash --checkpoint-files a /bin/sh -c \\
            'echo 1 >a; echo @infinity checkpoint; sleep 600'""")
    grid.await_success("oak", "infinity job get saving a")
    grid.sh("oak", "infinity job ls saving; infinity job extend saving 1m")
    grid.await_success("oak", f"ls '{folder}' | grep -i checkpoint")
    grid.sh("oak", "infinity job cancel saving; infinity dht list")
    for host in grid.hosts:
        grid.await_success(host, "infinity files search input | grep input")
    grid.await_success("elm", "infinity files get input && infinity files list oak && infinity chat --list")
    for host in grid.hosts:
        grid.stop(host)
    seeds = folder / "seeds"
    seeds.mkdir()
    run([str(BUILD / "tests/upgrade/recording-seeds"), str(seeds)], env={"RECORDING_DIR": str(seeds)})
    # Datagrams are taken from the fuzzers' grid, whose keys describe-messages knows.
    messages = {**read_messages(seeds), **read_messages(folder),
                **{name: data for name, data in read_messages(seeds).items() if name.startswith("kind ")},
                **{name.replace("/", "-"): (seeds / name).read_bytes() for name in SEEDS}}
    # Some seeds are invalid on purpose.
    checked = describe_messages(dict(messages))
    messages = {name: data for name, data in messages.items() if checked.get(name, {}).get("status") == "ok"}
    described = describe_messages(messages)
    failed = {name: fields["status"] for name, fields in described.items() if fields.get("status", "ok") != "ok"}
    assert not failed, f"send these messages in record.py, or write them in make-seeds.c: {failed}"
    for name in described.keys() & messages.keys():
        described[name]["bytes"] = base64.b64encode(check_anonymous(name, messages[name])).decode()
    lines = (f"{json.dumps(name)}: {json.dumps(fields)}" for name, fields in sorted(described.items()))
    return {"messages.json": ("{\n" + ",\n".join(lines) + "\n}\n").encode()}


def main():
    os.environ["PATH"] = "/usr/bin:/usr/sbin"
    release = HERE / "releases" / sys.argv[2]
    release.mkdir(parents=True, exist_ok=True)
    for n_hosts, action in (2, save_state), (3, save_messages):
        for name, data in record_grid(n_hosts, action).items():
            (release / name).write_bytes(data)


if __name__ == "__main__":
    main()
