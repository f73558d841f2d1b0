#!/usr/bin/env python3
"""Runs the portable archive in a grid. oak is an ordinary Debian node. elm has nothing but BusyBox.
ash has a compiler and Open MPI, but no package database and none of Infinity's other dependencies.

usage: test-portable.py BUILD-DIR [GROUP|CASE…]"""

import json
import os
import pathlib
import shlex
import shutil
import sys

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(SOURCE / "tests/system"))
from array_grid import await_value, expect
from lab_grid import HOME, Lab, run
from program_cases import MICROMAMBA, create_conda_environment

BUSYBOX = "/bin/busybox"
# The sandbox covers /tmp before it starts bubblewrap.
PLACES = {"elm": "/tmp/my programs", "ash": f"{HOME}/my programs"}
HIDDEN = "glib-2.0 gio-2.0 gobject-2.0 json-glib-1.0 ssh sodium sqlite3 archive seccomp microhttpd curl"
SUM = r"""#include <mpi.h>
#include <stdio.h>
int main (void) {
  int rank, sum, one = 1;
  MPI_Init (NULL, NULL);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  MPI_Reduce (&one, &sum, 1, MPI_INT, MPI_SUM, 0, MPI_COMM_WORLD);
  if (rank == 0) printf ("%d\n", sum);
  return MPI_Finalize ();
}
"""


class MixedGrid(Lab):
    def _prepare(self):
        self.archive = run([str(SOURCE / "packaging/portable.sh"), sys.argv[1], self.directory]).strip()
        self.type("elm", f"""mkdir -p /tmp/usr/bin /tmp/etc; cp {BUSYBOX} /tmp/usr/bin; cp /etc/passwd /tmp/etc
            mount --bind /tmp/etc /etc; mount --bind /tmp/usr /usr; /usr/bin/busybox --install -s /usr/bin""")
        self.type("ash", f"""mount -t tmpfs none /var/lib/dpkg; mount --bind /dev/null /usr/bin/bwrap
            for name in {HIDDEN}; do mount --bind /dev/null /usr/lib/x86_64-linux-gnu/lib$name.so; done""")
        self.type("oak", "infinity host set --slots 1; infinity grid create mixed --node-name oak")
        for host in PLACES:
            self.type(host, f"! '{self.infinity}' --version")
            self.type(host, f"mkdir -p '{PLACES[host]}'; ln -s old/infinity '{PLACES[host]}'")
            self.unpack(host, "old")
            token = self.type("oak", "infinity grid invite").split()[0]
            self.type(host, f"infinity host set --slots 1; infinity grid join {token} --node-name {host}")
        for host in self.hosts:
            await_value(lambda: sum(peer["hosting"] for peer in self.query(host, "peers")), 3)

    def unpack(self, host, name):
        self.type(host, f"cd '{PLACES[host]}'; mkdir -p {name}; tar -xzf '{self.archive}' -C {name}")

    def type(self, host, line):
        programs = f"{PLACES[host]}/infinity/bin" if host in PLACES else os.path.dirname(self.infinity)
        return self.on(host, "sh", "-ec", f"PATH=$0:/usr/bin; mkdir -p ~/project; cd ~/project; {line}", programs)

    def query(self, host, command):
        return json.loads(self.type(host, f"infinity {command} --json"))


def tasks(grid):
    for host in grid.hosts:
        assert "--generate" in grid.type(host, "infinity help taskadd")
        expect(grid.type(host, "seq 100 | infinity run -q --wait -n 3 --to out taskadd - >&2; cat out/sum.txt"), "5050\n")


def own_program(grid):
    pathlib.Path(grid.directory, "sum.c").write_text(SUM, encoding="utf-8")
    for host in ("oak", "ash"):
        expect(grid.type(host, f"mpicc.openmpi '{grid.directory}/sum.c' -o sum; infinity run -q --wait -n 3 ./sum"), "3\n")
        expect(grid.query(host, "job show")["network"], "direct sockets, encrypted")


def outputs(grid):
    script = "#!/bin/sh\necho $INFINITY_HOST >$INFINITY_HOST.name\n"
    if grid.shares_folders():
        script += "until cat oak.name elm.name ash.name; do sleep 0.1; done"
    grid.type("ash", f"echo '{script}' >names; chmod +x names; infinity run -q --wait -n 3 ./names")
    expect(grid.type("ash", "find . -name '*.name' -exec cat {} + | sort"), "ash\nelm\noak\n")


def variables(grid):
    def list_names(submitter, host):
        return {entry.split("=")[0] for entry in grid.type(submitter, f"infinity run -q --wait --host {host} env -0").split("\0")}

    expect(list_names("ash", "elm") - list_names("oak", "oak"), set())


def chat(grid):
    grid.type("elm", "infinity chat serve")
    for host in ("oak", "ash"):
        await_value(lambda: grid.type(host, f"echo grüße-{host} | infinity chat lobby >&2 || echo failed"), "")
        await_value(lambda: f"grüße-{host}" in grid.type("elm", "infinity chat </dev/null || true"), True)


def https(grid):
    grid.type("elm", "infinity web address all")
    grid.type("oak", f"curl -fsSk --noproxy '*' https://{grid.addresses['elm']}:7849/api/node/health")


def upgrade(grid):
    def is_old():
        return "(deleted)" in grid.type("elm", "for pid in $(pidof infinityd); do readlink /proc/$pid/exe || true; done")

    job = grid.type("oak", "infinity submit -q --retries 0 --host elm sh -c 'sleep 1h || true'").strip()
    await_value(lambda: bool(grid.type("elm", "pidof sleep || true").strip()), True)
    grid.unpack("elm", "old")
    grid.unpack("ash", "new")
    grid.type("ash", f"ln -sfn new/infinity '{PLACES['ash']}/infinity'")
    await_value(lambda: "was updated" in grid.type("elm", 'cat "$INFINITY_HOME/daemon.log"'), True)
    assert is_old()
    grid.type("elm", "kill $(pidof sleep)")
    grid.type("oak", f"infinity job wait {job}")
    await_value(is_old, False)
    await_value(lambda: "/new/infinity/bin/infinityd" in grid.type("ash", "readlink /proc/[0-9]*/exe || true"), True)
    grid.type("ash", f"rm -r '{PLACES['ash']}/old'")
    await_value(lambda: sum(peer["hosting"] for peer in grid.query("oak", "peers")), 3)
    expect(grid.type("oak", "infinity run -q --wait --host elm,ash echo upgraded"), "upgraded\n" * 2)


def enable(grid):
    link = shlex.quote("/tmp/Ada's 100% $x")
    command = f"PATH=/tmp/fake XDG_CONFIG_HOME=/tmp/config {link}/bin/infinity daemon enable"
    unit = "/tmp/config/systemd/user/infinityd.service"
    line = grid.type("ash", f"ln -s '{PLACES['ash']}/infinity' {link}; ! {command}")
    assert line.count("%") == line.count("\\%") == 1, line
    # cron removes the backslash.
    grid.type("ash", line + line.replace("\\%", "%"))

    text = grid.type("ash", f"""mkdir -p /run/systemd/system /tmp/fake
        for tool in systemctl loginctl; do ln -s /bin/true /tmp/fake/$tool; done
        {command}; {command}; cat {unit}""")
    assert """ "/tmp/Ada's 100%% $$x/bin/infinityd"\n""" in text, text
    assert "starts another node" in grid.type("ash", f"! INFINITY_HOME=/tmp/other {command} 2>&1")
    expect(grid.type("ash", f"rm -r /run/systemd/system; cat {unit}"), text)
    if shutil.which("systemd-analyze"):
        grid.type("oak", f"printf %s {shlex.quote(text)} >a.service; systemd-analyze verify --man=no ./a.service")


def conda(grid):
    grid.type("ash", "mount --bind /dev/null /usr/bin/mpiexec.openmpi;"
                     "mount --bind /dev/null /usr/lib/x86_64-linux-gnu/libmpi.so.40")
    prefix = pathlib.Path(grid.directory, "env")
    create_conda_environment(prefix, "python", "mpi4py", "openmpi")
    script = "from mpi4py import MPI; print(MPI.COMM_WORLD.allreduce(1))"
    expect(grid.type("ash", f"export CONDA_PREFIX='{prefix}' PATH='{prefix}/bin':\"$PATH\";"
                            f"infinity run -q --wait -n 3 python -c '{script}'").split(), ["3"] * 3)
    expect(grid.query("ash", "job show")["network"], "direct sockets, encrypted")


def main():
    groups = {"basic": [tasks, own_program, outputs, variables, chat, https, upgrade, enable],
              "conda": [conda] if MICROMAMBA else []}
    cases = [case for name, group in groups.items() for case in group
             if {name, case.__name__} & set(sys.argv[2:] or groups)]
    if not cases or not shutil.which(BUSYBOX):
        print(f"1..0 # SKIP {'busybox-static' if cases else 'micromamba'} is not installed")
        return
    os.environ["LC_ALL"] = "C.UTF-8"
    print(f"1..{len(cases)}")
    with MixedGrid(sys.argv[1], 3) as grid:
        for number, case in enumerate(cases, 1):
            case(grid)
            print(f"ok {number} {case.__name__}", flush=True)


if __name__ == "__main__":
    main()
