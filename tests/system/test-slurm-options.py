#!/usr/bin/env python3
"""The options of sbatch, in submitted job scripts and in the steps of a workflow.

usage: test-slurm-options.py BUILD [CASE...]"""

import re
import sys

sys.dont_write_bytecode = True
from array_grid import await_value, expect, run_cases

REFUSED = 125
RUN = "infinity run -q --wait --no-software"
SUBMIT = "infinity submit --parsable --no-software"
# Makes a workflow that passes the remaining arguments to sbatch.
SBATCH = """--workflow /bin/sh -c 'sbatch "$@"' sh"""
# Runs until it gets SIGUSR1, and then prints its argument.
CATCH = 'exec 2>/dev/null; trap "echo $1; exit 0" USR1; while :; do sleep .1; done'


def expect_refusal(grid, line, text, status=REFUSED):
    printed = grid.type(f"{line} 2>&1", status=status)
    assert text in printed, printed


def same_directives(grid):
    grid.script("job.sh", "#SBATCH --mem=0.1G --gres=none --cpu-bind=cores --distribution=cyclic -O -t 5m\n"
                          "#SBATCH --export=ALL,A=\\'b,c\\' --dependency= --gpus-per-node=0 -o log\necho $A")
    expect(grid.type(f"{RUN} job.sh >/dev/null; cat log; rm log"), "b,c\n")
    expect(grid.type(f"{RUN} {SBATCH} -Q job.sh; cat log"), "b,c\n")


def logs(grid):
    grid.script("job.sh", "#SBATCH -o unused\necho out; echo err >&2; touch a.txt b.dat")
    job = grid.type(f"{SUBMIT} -o logs/%j.out -e ./err --retrieve '*.txt' job.sh").strip()
    grid.type(f"infinity job wait {job}; test -e a.txt; test ! -e b.dat; test ! -e unused")
    expect((grid.read(f"logs/{job}.out"), grid.read("err")), ("out\n", "err\n"))
    assert grid.query(f"job show {job}")["steps"]
    grid.type("echo 1 >a.csv; echo 1 >logs/c.csv")
    for arguments in "-o *.csv job.sh", "-D logs -o c.csv job.sh":
        expect_refusal(grid, f"{RUN} {arguments}", "would overwrite an existing file")
    for folder in "logs", "new/":
        expect_refusal(grid, f"{RUN} -o {folder} job.sh", "is a directory")


def chdir(grid):
    grid.script("sub/solver", "pwd -P; cat data")
    grid.write("sub/data", "1\n")
    grid.script("job.sh", '#SBATCH --chdir=sub\nsrun ./solver; echo "$SLURM_SUBMIT_DIR"')
    expected = f"{grid.folder}/sub\n1\n{grid.folder}\n"
    for arguments, pattern, n_logs in [("job.sh", "sub/slurm-*.out", 1), ("--array 1-2 job.sh", "sub/slurm-*_?.out", 2),
                                       ("-o own job.sh", "sub/own", 1),
                                       (f"{SBATCH} -o step job.sh", "sub/step", 1)]:
        grid.type(f"{RUN} {arguments}")
        expect(list(grid.read_all(pattern).values()), [expected] * n_logs)
    grid.write(".infinityignore", "")
    grid.script("sub/up.sh", "#SBATCH -D .. -o up.log\npwd -P")
    grid.answer("y", f"cd sub; {RUN} up.sh")
    expect(grid.read("up.log"), f"{grid.folder}\n")


def chdir_sends_nothing(grid):
    grid.write(".infinityignore", "ignored\n")
    grid.type("mkdir ignored .hidden ~/outside; touch ignored/a .hidden/a ~/outside/a")
    for folder in ".hidden", "/home/owner/outside":
        grid.script("job.sh", f"#SBATCH -D {folder}\nls")
        expect_refusal(grid, f"{RUN} job.sh", "would also get")
    for folder in "missing", "ignored", "/":
        grid.script("job.sh", f"#SBATCH -D {folder}\nls")
        expect_refusal(grid, f"{RUN} job.sh", "does not get the folder")
        expect_refusal(grid, f"{RUN} --dry-run job.sh", "does not get the folder")
    grid.script("job.sh", "#SBATCH -D ignored -o /dev/null\nls")
    expect(grid.type(f"{RUN} --input ignored job.sh"), "a\n")
    expect_refusal(grid, f"{RUN} {SBATCH} -D missing --wrap true", "no folder 'missing'", status=1)
    grid.script("job.sh", "#SBATCH -D link\nls")
    expect_refusal(grid, f"ln -s ~/outside link; {RUN} job.sh", "would also get")


def signals(grid):
    grid.script("catch", CATCH)
    grid.script("script.sh", "#SBATCH -t 1 --signal=B:USR1@52\nexec ./catch script")
    grid.script("ranks.sh", "#SBATCH -t 1 --signal=USR1@50\nsrun ./catch rank; echo after")
    expect(grid.type(f"{RUN} script.sh"), "script\n")
    expect(grid.type(f"{RUN} -N 2 -n 2 ranks.sh").split(), ["rank", "rank", "after"])
    grid.type(f"{RUN} --array 1-2%1 -o task%a ranks.sh")
    expect(list(grid.read_all("task?").values()), ["rank\nafter\n"] * 2)
    grid.type(f"{RUN} {SBATCH} --signal USR1@57 -o step ranks.sh")
    expect(grid.read("step").split(), ["rank", "after"])


def srun_forwards_signals(grid):
    grid.script("catch", 'exec 2>/dev/null; trap "echo $1; exit 0" $1; touch ready.$SLURM_PROCID; while :; do sleep .1; done')
    grid.script("job.sh", """#SBATCH -n 2 -t 1
trap : USR1
try() {
  srun -n $1 ./catch $2 <job.sh & p=$!
  until [ $(ls | grep -c ready) = $1 ]; do sleep .1; done
  kill -$2 ${3:-$p}; wait $p; echo $?; rm ready.*
}
try 1 USR1; try 1 USR2; try 1 USR1 0; try 2 USR2; try 2 USR1 0""")
    expect(grid.type(f"{RUN} -N 2 job.sh").split(), "USR1 0 USR2 0 USR1 0 USR2 USR2 0 USR1 USR1 0".split())


def signal_before_workflow_limit(grid):
    """The first signal comes after 2 s, and the second 8 s later."""
    grid.script("job.sh", "#SBATCH -t 2:00:00 --signal=B:USR1@568 -o log\n"
                          "n=0; trap 'n=$((n + 1)); echo signal $n' USR1\nwhile [ $n != 2 ]; do sleep .1; done")
    grid.type(f"{SUBMIT} --name short -t 10 {SBATCH} job.sh")
    await_value(lambda: "signal 1" in grid.type("infinity job get short-1 log 2>&1 || true"), True)
    grid.type("infinity job extend short-1 8s; infinity job wait short-1")


def signal_after_extension(grid):
    """The first signal comes after 2 s, and the second 15 s later."""
    grid.script("job.sh", "#SBATCH -t 10 --signal=B:USR1@568\nn=0; trap 'n=$((n + 1)); echo signal $n' USR1\n"
                          "while [ $n != 2 ]; do sleep .1; done")
    grid.type(f"{SUBMIT} --name long job.sh")
    await_value(lambda: "signal 1" in grid.type("infinity job log long-1"), True)
    grid.type("infinity job extend long-1 15s; infinity job wait long-1")


def srun_hides_launcher_warning(grid):
    grid.script("launcher", "echo '[elm:7] plm:rsh: Warning: setpgid(8,8) failed' >&2; echo other >&2; exit 1")
    grid.script("job.sh", "#SBATCH -n 2\nINFINITY_LAUNCHER=./launcher srun true >out 2>&1; cat out")
    expect(grid.type(f"{RUN} job.sh"), "other\n")


def gpus(grid):
    grid.script("job.sh", "#SBATCH --gres=gpu:1 -o log\nsrun --gpus=1 echo ran")
    before = grid.type("infinity jobs --all -q")
    expect_refusal(grid, f"{RUN} job.sh", "--gpus 0")
    expect_refusal(grid, f"{RUN} --gpus 1 job.sh", "--gpus 0")
    expect(grid.type("infinity jobs --all -q"), before)
    expect_refusal(grid, f"{RUN} {SBATCH} job.sh", "--gpus 0", status=1)
    for arguments in "--gpus 0 job.sh", f"--gpus 0 {SBATCH} job.sh", f"{SBATCH} --gpus 0 job.sh":
        expect(grid.type(f"{RUN} {arguments} >/dev/null; cat log; rm log"), "ran\n")


def long_steps(grid):
    grid.script("flow", "for t in 1 2:00:00 3:00:00; do sbatch --parsable -t $t --wrap true 2>/dev/null; done >ids")
    printed = grid.type(f"{RUN} --name flow --time-limit 1h --workflow ./flow 2>&1")
    ids = grid.read("ids").split()
    expect(re.findall(r"warning: step (\d+) .*'infinity job extend flow-1 61m'", printed), ids[1:2])
    expect(printed.count("warning"), 1)
    assert all(int(step_id) < 2**26 for step_id in ids), ids


if __name__ == "__main__":
    run_cases({"all": [same_directives, logs, chdir, chdir_sends_nothing, signals, srun_forwards_signals,
                       srun_hides_launcher_warning, signal_before_workflow_limit, signal_after_extension, gpus,
                       long_steps]}, n_hosts=3)
