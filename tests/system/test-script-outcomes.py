#!/usr/bin/env python3
"""Checks job scripts that could end with status 0 and a wrong result.

usage: test-script-outcomes.py BUILD-DIR [GROUP|CASE]..."""

import contextlib
import errno
import os
import re
import sys

sys.dont_write_bytecode = True
from array_grid import SUBMITTER, await_value, expect, run_cases

FINDS_EVERYTHING = """#!/bin/bash
#SBATCH -n 1
shopt -s expand_aliases extglob
greet() { echo hello; }
alias short='ls -l'
time greet; short; pushd .; popd; ulimit -s; wait
time for i in 1; do :; done
if command -v probed >/dev/null; then probed; fi
which sought && sought
[[ -f one && -f two || $1 =~ ^(yes|never)$ ]] && ls @(this|that)
case $1 in first | second) ;; esac
srun -J label --exclusive cat data
mpirun --mca btl self -n $SLURM_NTASKS hostname
./unpacked/program
mkdir bin; PATH=$PWD/bin:$PATH
cp /bin/true bin/copied; copied
cc -o bin/built built.c; built
"""


def named_commands(text):
    return re.findall(r"the command '(.*?)'", text)


def commands_not_found(grid):
    grid.script("stata.sh", "#SBATCH -n 1\nmodule load nostata; nostata -b x.do; srun -n 1 novasp; date")
    for options in "--dry-run", "-q":
        expect(named_commands(grid.type(f"infinity submit {options} --name stata stata.sh 2>&1")), ["nostata", "novasp"])
    expect(named_commands(grid.type("infinity job wait stata-1 2>&1")), ["nostata", "novasp"])
    for options in "--array 1-3", "-n 1":
        output = grid.type(f"infinity run -q {options} sh -c '$(echo nostata); date' 2>&1")
        expect(named_commands(output), ["nostata"])
    grid.write("fine.sh", FINDS_EVERYTHING)
    expect(named_commands(grid.type("infinity submit --dry-run fine.sh 2>&1")), [])


def job_ids(grid):
    grid.script("ids.sh", "#SBATCH -n 1\necho $SLURM_JOB_ID $SLURM_ARRAY_JOB_ID")
    ids = grid.type("infinity run -q ids.sh; infinity run -q --array 1,2000000000 ids.sh").split()
    expect([int(each) < 2**26 for each in ids], [True] * 5)


def binding(grid):
    options = ["--bind-to hwthread", "-bind-to core --map-by slot:PE=1", "--bind-to-core"]
    grid.script("bind.sh", "".join(f"mpirun {each} -n 1 grep Cpus_allowed: /proc/self/status\n" for each in options)
                + "mpirun -n 1 --oversubscribe echo --bind-to address")
    expect(grid.type("infinity run -q -n 1 bind.sh"),
           grid.type("grep Cpus_allowed: /proc/self/status") * len(options) + "--bind-to address\n")


def many_arguments(grid):
    expect(grid.type("infinity run -q -n 2 sh -c 'echo $#' sh $(seq 5000)"), "5000\n" * 2)


def kernel_tls(grid):
    program = "socket S, 2, 1, 0; setsockopt S, 6, 31, q(tls); print $! + 0"
    expect(grid.type(f"infinity run -q -n 1 perl -e '{program}'"), str(errno.ENOPROTOOPT))


def killed_run(grid):
    for name, options in ("single", "-n 1"), ("array", "--array 1-1"):
        pid = grid.type(f"setsid infinity run --name {name} {options} env sleep 1h 1 >/dev/null 2>&1 & echo $!")
        grid.await_held(1)
        grid.type(f"kill -KILL {pid}")
        await_value(lambda job=name: grid.query(f"job show {job}-1")["state"], "cancelled")
        grid.await_held(0)


def guard_priority(grid):
    grid.type("infinity submit --name guarded --unencrypted --host elm,ash -n 2 env sleep 1h 1")
    grid.await_held(2)
    threads = grid.type("ps -eLo comm,policy", "elm")
    expect(set(re.findall(r"^guard +(\w+)", threads, re.M)), {"IDL"})
    grid.type("infinity job cancel guarded-1")


def set_up_hosts(grid):
    grid.set_hosting(SUBMITTER, False)
    for host in grid.hosts:
        grid.type("infinity host set --submitter-timeout 10s", host)


def make_after_fault(grid, fault):
    """make deletes an unfinished target after SIGTERM, but keeps that of a failed command."""
    name = fault.__name__.replace("_", "-")
    set_up_hosts(grid)
    grid.script("work", 'echo first; [ "$SLURM_RESTART_COUNT" ] || sleep 1h 1; echo second')
    grid.write("Makefile", "all: near far both\n"
                           "near:\n\t./work >$@\n"
                           "far:\n\tsrun -n 1 -w ash ./work >$@\n"
                           "both:\n\tsrun -n 2 -N 2 ./work >$@\n")
    grid.script("make.sh", "#SBATCH -n 4 --requeue\nmake -j")
    grid.type(f"infinity submit --name {name} --host elm,ash make.sh")
    grid.await_held(4)
    fault(grid, f"{name}-1")
    grid.type("infinity daemon start", "ash")
    grid.type(f"infinity job wait {name}-1")
    expect([grid.read(target).count("second") for target in ("near", "far", "both")], [1, 1, 2])


@contextlib.contextmanager
def without_power(grid, host):
    grid.control("cut", host)  # Otherwise the kernel would close its connections.
    grid.control("kill", host)
    yield
    grid.control("boot", host)
    grid.control("heal", host)


def power_failure(grid, job):
    with without_power(grid, "ash"):
        await_value(lambda: grid.query(f"job show {job}")["attempt"], 2)


def crash(grid, _job):
    grid.type("kill -KILL $(pgrep -x infinityd)", "ash")
    await_value(lambda: grid.type("pgrep -x infinityd || true", "ash"), "")


def make_after_power_failure(grid):
    make_after_fault(grid, power_failure)


def make_after_crash(grid):
    make_after_fault(grid, crash)


def grace_period(grid):
    """The ranks take longer to save than mpiexec would wait, and the submitter is away."""
    set_up_hosts(grid)
    grid.script("save", "trap 'sleep 8; echo saved; exit' TERM; sleep 1h 1 & wait")
    grid.type("infinity submit --no-requeue --host elm,ash,fir -n 3 ./save")
    grid.await_held(3)
    await_value(lambda: grid.query("job show save-1")["spent"] > 0, True)
    grid.type("infinity daemon stop")
    with without_power(grid, "ash"):
        grid.await_held(0, "elm", "fir")
    grid.type("infinity daemon start", "ash")
    grid.type("infinity job wait save-1", status=125)
    expect(grid.type("infinity job log save-1").count("saved"), 2)


def partial_checkpoint(grid):
    """A checkpoint without the lost host's part must not replace a complete one."""
    set_up_hosts(grid)
    grid.script("steps.sh", """#SBATCH -n 4
[ ! -e state ] || exec cp state resumed
trap 'echo partial | tee state; exit' TERM
echo complete >state; echo @infinity checkpoint; sleep 1h 1 & wait""")
    for fault in crash, power_failure:
        name = f"steps-{fault.__name__[0]}"
        grid.type(f"rm -f state resumed; setsid infinity run --wait --name {name} --host elm,ash "
                  "--checkpoint-files state steps.sh >/dev/null 2>&1 &")
        grid.await_held(1)
        await_value(lambda job=f"{name}-1": grid.query(f"job show {job}")["checkpoint-unix"] > 0, True)
        fault(grid, f"{name}-1")
        grid.type("infinity daemon start", "ash")
        grid.type(f"infinity job wait {name}-1; infinity job log {name}-1 | grep partial")
        expect(grid.read("resumed"), "complete\n")


if __name__ == "__main__":
    os.environ.pop("MODULEPATH", None)
    run_cases({"basics": [commands_not_found, job_ids, binding, many_arguments, kernel_tls, killed_run, guard_priority],
               "lost-host": [make_after_power_failure, make_after_crash, grace_period, partial_checkpoint]},
              n_hosts=4)
