#!/usr/bin/env python3
"""The output, the resource use and the limits of programs that run without mpiexec."""

import shlex

from array_grid import HOLD, await_value, expect, run_cases

MIB = 1 << 20
# Fills 16 MiB, and computes until it has used 0.1 s.
WORK = "import time\ndata = b'x' * (16 << 20)\nwhile time.process_time() < 0.1: pass\n"


def on_terminal(grid, line):
    return grid.type(f"script -qc {shlex.quote('stty cols 97; ' + line)} /dev/null")


def terminals(grid):
    grid.script("streams", "for fd in 1 2; do [ -t $fd ] && stty size <&$fd || echo pipe; done")
    expect(on_terminal(grid, "infinity run -q ./streams"), "24 97\n24 97\n")
    expect(on_terminal(grid, "infinity run -q ./streams | cat"), "pipe\n24 97\n")
    grid.script("colors", r"printf '\033[32m1\033[2J\033[K2'")
    for command in "run -q ./colors", "job log colors-1":
        expect(on_terminal(grid, f"infinity {command}"), "\033[32m1\033[K2\033[0m\n")
    grid.type("head -c 1M /dev/urandom >f; infinity run gzip -c f >f.gz; gzip -dc f.gz | cmp - f")
    grid.type(r"printf 'a\0\n@infinity progress 1\n' >f; infinity run cat f | cmp - f")
    expect(on_terminal(grid, "infinity run -q printenv TERM PAGER"), "xterm-256color\ncat\n")
    assert "get started" in grid.type("mkdir empty; INFINITY_HOME=$PWD/empty infinity")


def failures(grid):
    grid.script("leave", "sleep 1h & trap '' TERM; kill 0; sleep 1h & echo broken >&2; exit 3")
    grid.type("infinity run ./leave", status=3)
    expect(grid.type("infinity job log leave-1"), "broken\n")
    printed = grid.type("infinity run -n 2 false 2>&1", status=1)
    expect((printed.count("Open MPI reported"), "-----" in printed), (1, False))
    assert "-----" in grid.type("infinity job log false-1")


def undetected_mpi(grid):
    grid.write("late.py", "import ctypes\nmpi = ctypes.CDLL('04.os.ipmbil'[::-1], ctypes.RTLD_GLOBAL)\n"
                          "print(mpi.MPI_Init(None, None), mpi.MPI_Finalize())\n")
    expect(grid.type("infinity run python3 late.py"), "0 0\n")


def write_python(grid, name, text):
    grid.write(name, f"#!/usr/bin/python3 -S\n{text}")
    (grid.folder / name).chmod(0o755)


def check_use(grid, name, n_runs):
    job = grid.query(f"job show {name}")
    assert 70_000 * n_runs < job["cpu-us"] < 2 * job["reserved-cpu-us"], job
    assert 16 * MIB < job["peak-memory-bytes"] < job["memory-limit-bytes"] == 300 * MIB, job
    return job


def resource_use(grid):
    write_python(grid, "work.py", WORK)
    grid.type("infinity run --no-software -m 300M -c 2 ./work.py 'a b'")
    job = check_use(grid, "work.py-1", 1)
    expect([job[key] for key in ("command", "folder", "cores", "uses-mpi")],
           ["./work.py 'a b'", str(grid.folder), 2, False])
    grid.type("infinity run --no-software -m 300M --array 1-4 ./work.py {}")
    check_use(grid, "work.py-2", 4)
    grid.type("infinity run true")
    job = grid.query("job show true-1")
    assert job["cpu-us"] > 0 and job["peak-memory-bytes"] > 0, job


def live_log_and_killed_attempts(grid):
    write_python(grid, "live.py", WORK + "print('up')\ntime.sleep(3600)\n")
    for n_runs, command in enumerate(("submit --no-software -m 300M ./live.py", "job retry live.py-1"), 1):
        grid.type(f"infinity {command}")
        await_value(lambda: grid.type("infinity job log live.py-1").count("up\n"), n_runs)
        grid.type("infinity job cancel live.py-1; ! infinity job wait live.py-1")
        assert grid.query("job show live.py-1")["cpu-us"] > 70_000 * n_runs


def restarts(grid):
    """The job ends while the submitter is off, and then its host restarts."""
    host = grid.hosts[-1]
    write_python(grid, "work.py", WORK)
    grid.script("away", f"./work.py; SLURM_ARRAY_TASK_ID=1; {HOLD}")
    grid.type(f"infinity submit --no-software -m 300M -t 5m --host {host} ./away")
    held = grid.await_held(1)
    grid.type("infinity daemon stop")
    grid.release(held)
    await_value(lambda: grid.type("pidof infinity-sandbox || true", host), "")
    grid.type("infinity daemon stop; infinity daemon start", host)
    grid.type("infinity job wait away-1; infinity daemon stop; infinity daemon start")
    expect(check_use(grid, "away-1", 1)["command"], "./away")


def limits(grid):
    write_python(grid, "hog.py", "import time\ndata = b'x' * (40 << 20)\ntime.sleep(3600)\n")
    for options in "", "--array 1":
        printed = grid.type(f"! infinity run {options} --no-software -m 32M ./hog.py 2>&1")
        assert "needed more than 32 MiB" in printed and "job retry --memory 64M hog.py-" in printed, printed
    printed = grid.type("! infinity run -t 1s sleep 1h 2>&1")
    assert "time limit of 1" in printed and "job retry --time-limit 2s sleep-" in printed, printed


def unused_number(grid):
    grid.script("plain", "true")
    grid.script("inner.sh", "echo $SLURM_ARRAY_TASK_ID")
    grid.script("outer", "./inner.sh")
    for command, warns in ("./plain", True), ("./plain {}", False), ("./outer", False):
        printed = grid.type(f"infinity run -q --no-software --array 1-2 {command} 2>&1")
        expect("the command has no {}" in printed, warns)


run_cases({"all": [terminals, failures, undetected_mpi, resource_use, live_log_and_killed_attempts, limits,
                   unused_number, restarts]}, 2)
