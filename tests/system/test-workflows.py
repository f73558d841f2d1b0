#!/usr/bin/env python3
"""Workflows on bare hosts, with a tool that works like Snakemake.

Usage: test-workflows.py BUILD [GROUP|CASE…]
"""

import json
import os
import sys

sys.dont_write_bytecode = True
from array_grid import await_value, expect, run_cases

# Each line of "rules" has a target and its command. A target is out of date if it is older than
# "input", or has a marker. "runs" lists the steps that have started.
TOOL = r"""
mkdir -p .snakemake/incomplete .snakemake/log
while read -r target command; do
  marker=.snakemake/incomplete/$target
  [ $target -nt input ] && [ ! -e $marker ] && continue
  touch $marker
  id=$(sbatch --parsable -o .snakemake/log/%j --wrap "set -e; echo $target >>runs; $command" </dev/null)
  while [ "$(squeue --noheader -o %i)" ]; do sleep 0.05; done
  sacct -P -n --format=State -j $id | grep -q COMPLETED || { seq 2000 >&2; exit 1; }
  rm $marker
done <rules
"""
TASKS_FAILED = 123
HOLD = "{ sleep 1h 1 || true; }"
TASK = "work/ab/" + "c" * 30


def write_project(grid, *rules):
    grid.script("tool", TOOL)
    grid.write("input", "1\n")
    os.utime(grid.folder / "input", (1e9, 1e9))
    grid.write("rules", "".join(rule + "\n" for rule in rules))


def expect_in(text, *parts):
    assert all(part in text for part in parts) and "@infinity" not in text, text[-3000:]


def second_run_repeats_nothing(grid):
    records = [f"{TASK}/.exitcode", f"{TASK}/.command.sh", ".nextflow.log", ".nextflow/history", ".future/1/a.rds"]
    scripts = ["logs/7_submission.sh", "cmd_parsl.a.sh", ".snakemake/a.py", ".future/.envrc", f"{TASK}/.envrc"]
    write_project(grid, "a cp input a", f"b mkdir -p {TASK} .nextflow .future/1 logs; ln -s $PWD/input {TASK}; "
                  f"echo 0 | tee /tmp/left {TASK}/out {' '.join(records + scripts)}; ln -s $PWD/{TASK}/out b")
    command = "infinity run -n 2 --host elm --name twice --workflow"
    expect_in(grid.type(f"{command} ./tool 2>&1"), "Workflow: 2 of 2 steps.")
    expect([name for name in records + scripts if (grid.folder / name).exists()], records)
    expect(grid.read_all("slurm-*"), {})
    expect_in(grid.type("infinity jobs --all; infinity job log; infinity job log -f"), "2 of 2 steps")

    grid.write("records", " ".join(records))
    grid.type(f"{command} sh -c './tool && cmp input {TASK}/inpu? && rm $(cat records)'")
    expect(grid.read("b"), "0\n")
    expect(grid.read("runs"), "a\nb\n")
    expect([name for name in records if (grid.folder / name).exists()], [])
    first, second = (grid.query(f"job show twice-{n}")["notice"] for n in (1, 2))
    expect((first, second), ("", ""))


def refusals(grid):
    grid.script("chain", "sbatch job.sh")
    grid.script("sbatch", "")
    expect_in(grid.type("infinity run ./chain 2>&1", status=126), "hint: add --workflow")
    for arguments, reason in [("--array 1-2 ./chain", "cannot be an array"), ("./sbatch", "its own Slurm"),
                              ("--separate-folders ./chain", "shared folder"), ("taskadd --generate 9", "built-in")]:
        expect_in(grid.type(f"infinity run --workflow {arguments} 2>&1", status=125), reason)
    expect_in(grid.type("cd /usr; infinity run --workflow true 2>&1", status=125), "directory of its own")
    expect_in(grid.type("truncate -s 101M large; infinity run --workflow true 2>&1", status=125), "would also get")


def default_time_limit(grid):
    def limit_s(arguments):
        grid.type(f"infinity run -q {arguments}")
        return grid.query("job show")["time-limit-us"] // 10**6

    def planned_limit_s(host):
        preview = json.loads(grid.type(f"infinity run --dry-run --json --workflow --host {host} true"))
        return preview["plan"]["time-limit-us"] // 10**6

    grid.script("timed", "#SBATCH --time=60")
    expect(limit_s("true"), 3600)
    expect(limit_s("--workflow true"), 24 * 3600)
    assert grid.query("job show")["spent"] < 60 * 10**6
    expect(limit_s("--workflow --time-limit 1h true"), 3600)
    expect(limit_s("--workflow ./timed"), 3600)
    for host, hours in ("elm", 2), ("ash", 5):
        grid.type(f"infinity host set --max-time {hours}h", host)
        await_value(lambda: planned_limit_s(host), hours * 3600)
    expect(limit_s("--workflow true"), 5 * 3600)
    for host in "elm", "ash":
        grid.type("infinity host set --max-time 0", host)


def default_limit_needs_no_more_credits(grid):
    def set_price(price):
        for host in "elm", "ash":
            grid.type(f"infinity host set --price {price}", host)
            await_value(lambda: grid.query(f"peers {host}")["price"], price * 10**6)

    set_price(20)
    expect_in(grid.type("infinity run --workflow -n 2 true 2>&1"), "Your credits cover only")
    expect_in(grid.type("infinity run --workflow -n 2 -t 1d true 2>&1", status=125), "could use up all your credits")
    set_price(1)


def cpu_counts(grid):
    grid.script("count", "echo $LOKY_MAX_CPU_COUNT$PYTHON_CPU_COUNT")
    for arguments, counts in [("-c 2", "22"), ("-n 2", "11 11"), ("-x PYTHON_CPU_COUNT=5", "15")]:
        expect(grid.type(f"infinity run -q --host elm {arguments} ./count").split(), counts.split())
    expect(grid.type("infinity run -q --host elm -n 2 --workflow sh -c "
                     "'./count; srun -n 1 ./count; sbatch -o one count >&2; sbatch -c 2 -o two count >&2'"), "22\n11\n")
    expect(grid.read("one") + grid.read("two"), "11\n22\n")


def submitted_scripts_are_scanned(grid):
    grid.write("job.sh", "#!/bin/sh\ndbus-daemon --version\n")
    grid.script("all", "sbatch -J a job.sh; sbatch --wrap 'pkgconf --version'")
    grid.script("../slurm/sbatch", "exit 1")
    command = f"PATH={grid.folder.parent}/slurm:$PATH infinity run --host elm --workflow"
    assert "slurm/sbatch" not in grid.type(f"{command} --dry-run ./all")
    output = grid.type(f"{command} ./all 2>&1")
    assert "Workflow: 2 of 2 steps." in output and "Warning" not in output, output


def works_without_mpi(grid):
    """A bare host submits the job."""
    expect_in(grid.type("mkdir ~/bare; cd ~/bare; infinity run -n 2 --host ash --workflow "
                        "sh -c 'sbatch -a 1-4 --wrap \"srun true\"' 2>&1", "ash"), "Workflow: 4 of 4 steps.")


def programs_are_added_in_turn(grid):
    programs = {"xz": "-V", "pkgconf": "--version", "dbus-daemon": "--version", "desktop-file-validate": "-h"}
    write_project(grid, "a touch a", *(f"{name}.txt {name} {option} >{name}.txt" for name, option in programs.items()))
    expect_in(grid.type("infinity run --host elm --workflow ./tool 2>&1"), "4 restarts")
    expect(grid.read("runs").split().count("a"), 1)
    assert all(grid.read(f"{name}.txt") for name in programs)
    expect(grid.read_all(".snakemake/incomplete/*"), {})


def make_repeats_a_failed_target(grid):
    grid.write("program", "dbus-daemon")
    grid.write("Makefile", "out:\n\t`cat program` --version >out\n")
    expect_in(grid.type("infinity run --host elm --workflow make SHELL=srun '.SHELLFLAGS=-n1 sh -c' 2>&1"), "1 restart")
    assert grid.read("out")


def missing_command_in_a_pipe(grid):
    grid.write("program", "dbus-daemon")
    grid.script("all", "sbatch --wrap '$(cat program) --version | sort >out'")
    printed = grid.type("infinity run --quiet --host elm --workflow ./all 2>&1")
    expect_in(printed, "1 restart (steps may have appended")
    assert grid.read("out")


def queue_is_only_for_restarts(grid):
    grid.write("program", "dbus-daemon")
    grid.script("all", f"echo all >>runs; sbatch --wrap 'echo a >>runs; {HOLD}'; "
                "sbatch --wrap '$(cat program) --version && test -e fixed'")
    grid.type("infinity submit --host elm --name queue --workflow ./all")
    await_command_exit(grid, "queue-1")
    grid.finish("queue-1", status=1)
    for printed in grid.type("infinity job wait queue-1 2>&1", status=1), grid.type("infinity job show queue-1"):
        expect_in(printed, "appended to files twice")
    expect_in(grid.type("infinity job show queue-1"), "Workflow: 2 of 2 steps, 1 failed, 1 restart")
    expect((grid.read("runs"), grid.read_all(".inf*"), grid.query("job show queue-1")["notice"]), ("all\na\n", {}, ""))
    grid.type("touch fixed; infinity job retry queue-1")
    grid.finish("queue-1")
    expect(grid.read("runs"), "all\na\n" * 2)


def await_command_exit(grid, job):
    await_value(lambda: ".infinity-steps" in grid.type(f"infinity job ls {job} || true"), True)


def start_held(grid, name, options):
    """Starts a workflow whose second step waits with a half-written file."""
    write_project(grid, "a touch a", f"b echo half >b; {HOLD}; echo whole >b")
    grid.type(f"infinity submit --name {name} {options} --workflow ./tool")
    grid.await_held(1)
    await_value(lambda: "1 of 2 steps" in grid.type("infinity jobs"), True)


def await_restart(grid, job):
    await_value(lambda: grid.query(f"job show {job}")["attempt"], 2)


def expect_resumed(grid, job):
    grid.finish(job)
    expect((grid.read("runs"), grid.read("b"), grid.read_all(".snakemake/incomplete/*")), ("a\nb\nb\n", "whole\n", {}))
    expect_in(grid.type(f"infinity job show {job}"), "Workflow: 1 of 1 step, 1 restart")


def reclaim(grid, job):
    grid.type("infinity host pause --stop", "elm")
    await_restart(grid, job)
    grid.type("infinity host resume", "elm")


def cut_power(grid, host, job):
    grid.control("kill", host)
    await_value(lambda: (lambda view: view["can-retry"] or view["attempt"] > 1)(grid.query(f"job show {job}")), True)
    grid.type(f"infinity job retry {job} || true")
    await_restart(grid, job)
    grid.control("boot", host)
    grid.set_hosting(host, True)


def owner_returns(grid):
    start_held(grid, "owner", "--host elm")
    reclaim(grid, "owner-1")
    expect_resumed(grid, "owner-1")


def owner_returns_after_the_command(grid):
    grid.script("all", f"echo all >>runs; sbatch --wrap 'echo a >>runs'; sbatch --wrap 'echo b >>runs; {HOLD}'")
    grid.type("infinity submit --host elm --name late --workflow ./all")
    grid.await_held(1)
    await_command_exit(grid, "late-1")
    reclaim(grid, "late-1")
    grid.await_held(1)
    grid.type("infinity job cancel late-1; ! infinity job wait late-1; infinity job retry late-1")
    grid.finish("late-1")
    expect(grid.read("runs"), "all\na\nb\nb\nb\n")


def first_host_is_lost(grid):
    start_held(grid, "first", "--host elm --checkpoint-files '?' --checkpoint-files runs --checkpoint-files tick "
               "--checkpoint-interval 1s")
    # The second copy from now on has begun after the step wrote its file.
    for _ in range(2):
        last = grid.query("job show first-1")["checkpoint-unix"]
        grid.type(f"echo >>/proc/{grid.held()[0].pid}/cwd/tick", "elm")
        await_value(lambda: grid.query("job show first-1")["checkpoint-unix"] > last, True)
    cut_power(grid, "elm", "first-1")
    expect_resumed(grid, "first-1")


def other_host_is_lost(grid):
    if not grid.shares_folders():
        return "the hosts cannot share a folder"
    start_held(grid, "other", "--host elm,ash")
    cut_power(grid, grid.query("job show other-1")["hosts"][1], "other-1")
    return expect_resumed(grid, "other-1")


def a_harmless_line_is_not_the_cause(grid):
    """The same script runs as a job, as a job script, as ranks, as an array task and as a step."""
    def get_cause():
        job = grid.query("job show")
        return job["array"]["error"] if "array" in job else job["cause"]

    grid.script("silent", "spack load r; sleep 0.5; echo Error >simula.rout; echo state >.RData; exit 1")
    grid.script("loud", "echo data >out.csv; echo 'no mesh' >&2; sleep 1; echo more >>out.csv; exit 1")
    grid.script("script", '#SBATCH -n 1\nexec "$1"')
    grid.script("flow", 'sbatch --wait "$1"')
    for way, status in ("", 1), ("./script", 1), ("-n 2", 1), ("--array 1", TASKS_FAILED), ("--workflow ./flow", 1):
        printed = grid.type(f"infinity run {way} ./silent 2>&1; status=$?; rm -f simula.rout .RData; exit $status",
                            status=status)
        assert "; it last wrote simula.rout" in printed and "was not sent" not in printed, (way, printed)
        cause = get_cause()
        expect((way, cause.get("last-file"), cause.get("error-line")), (way, "simula.rout", None))
        grid.type(f"infinity run {way} ./loud 2>&1; status=$?; rm -f out.csv; exit $status", status=status)
        cause = get_cause()
        expect((way, cause.get("last-file"), cause.get("error-line")), (way, None, "no mesh"))


run_cases({
    "basics": [second_run_repeats_nothing, refusals, a_harmless_line_is_not_the_cause, default_time_limit,
               default_limit_needs_no_more_credits],
    "software": [cpu_counts, submitted_scripts_are_scanned, programs_are_added_in_turn, make_repeats_a_failed_target,
                 missing_command_in_a_pipe, queue_is_only_for_restarts, works_without_mpi],
    "faults": [first_host_is_lost, owner_returns, owner_returns_after_the_command, other_host_is_lost],
}, 3, bare=True)
