#!/usr/bin/env python3
"""Runs launchers with `infinity slurm`, whose sbatch submits jobs from the user's machine.

usage: test-slurm-command.py BUILD [GROUP-OR-CASE...]"""

import pathlib
import re
import shlex
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from array_grid import HOLD, await_value, expect, run_cases
from lab_grid import SUBMITTER

# The loop with which launchers wait for a job.
AWAIT = 'await () { while squeue -h -j "$1" | grep -q .; do sleep .1; done; }\n'


def launch(grid, text, status=0):
    return grid.type(f"infinity slurm sh -ec {shlex.quote(AWAIT + text)}", status=status)


def submit(grid, arguments):
    return launch(grid, f"sbatch --parsable {arguments}").strip()


def account(grid, ids, fields):
    return launch(grid, f"sacct -nP -j {ids} -o {fields}").splitlines()


def count_jobs(grid):
    return len(grid.type("infinity jobs --all -q").split())


def refuse(grid, line, *parts):
    n_jobs = count_jobs(grid)
    printed = launch(grid, f"{line} 2>&1", status=1)
    assert all(part in printed for part in parts), printed
    expect(count_jobs(grid), n_jobs)
    return printed


def launcher_reads_outputs(grid):
    """Each job runs the script as it was submitted, although the launcher replaces and deletes it."""
    grid.script("launch.sh", AWAIT + """set -e
for n in 1 2 3; do
  printf '#!/bin/sh\\necho %s $1 $SLURM_JOB_ID >%s.txt\\n' $n $n >job.sh
  sbatch job.sh 'a : b' >>submitted
  rm job.sh
done
for id in $(cut -d' ' -f4 submitted); do await $id; done
cat 1.txt 2.txt 3.txt""")
    printed = grid.type("infinity slurm ./launch.sh")
    ids = re.findall(r"(?m)^Submitted batch job (\d+)$", grid.read("submitted"))
    expect(printed.splitlines(), [f"{n} a : b {number}" for n, number in zip((1, 2, 3), ids, strict=True)])
    expect(account(grid, ",".join(ids), "JobID,JobName,State,ExitCode"),
           [f"{number}|job.sh|COMPLETED|0:0" for number in ids])


def wrap_and_wait(grid):
    (grid.folder / "sub").mkdir()
    command = 'echo "$A $SLURM_JOB_NAME $SLURM_CPUS_PER_TASK ${PWD##*/}"; echo bad >&2; exit 3'
    number = launch(grid, f"sbatch --parsable --wait -c 2 -t 5 -D sub -o out -e err --export=ALL,A=b --wrap '{command}'",
                    status=3).strip()
    expect((grid.read("sub/out"), grid.read("sub/err")), ("b wrap 2 sub\n", "bad\n"))
    expect(account(grid, number, "State,ExitCode,Timelimit,AllocCPUS"), ["FAILED|3:0|00:05:00|2"])
    expect(launch(grid, f"squeue -h -j {number}; squeue -h -t all -j {number} -o '%t %r'"), "F NonZeroExitCode\n")
    assert "JobState=FAILED" in launch(grid, f"scontrol show job {number}")


def scripts_without_a_place(grid):
    """These scripts come from a pipe, and from a private temporary file that is gone when the job starts."""
    launch(grid, """
first=$(printf '#!/bin/sh\\n#SBATCH --parsable -J piped\\necho $SLURM_JOB_NAME >a.txt\\n' | sbatch)
script=$(mktemp)
printf '#!/bin/sh\\ncat a.txt >b.txt\\n' >$script
second=$(sbatch --parsable -d afterok:$first $script)
rm $script
printf '#!/bin/sh\\n#SBATCH --wait\\necho $(cat b.txt) $1 >c.txt\\n' | sbatch -d afterok:$first:$second /dev/stdin last""")
    expect(grid.read("c.txt"), "piped last\n")


def dependencies(grid):
    held = submit(grid, f"-J 'T=1 K' --wrap 'SLURM_ARRAY_TASK_ID=0; {HOLD}; exit 1'")
    ids = [submit(grid, f"--dependency={kind}:{held} --wrap 'touch {kind}'") for kind in ("afterok", "afterany", "afternotok")]
    tasks = grid.await_held(1)
    await_value(lambda: launch(grid, "squeue -h -o '%j|%T|%r'").splitlines(),
                ["T=1 K|RUNNING|None"] + ["wrap|PENDING|Dependency"] * 3)
    expect(launch(grid, "squeue -h -n 'T=1 K' -o %i"), f"{held}\n")
    grid.release(tasks)
    launch(grid, f"await {','.join(ids)}")
    expect(account(grid, ",".join(ids), "State"), ["FAILED", "COMPLETED", "COMPLETED"])
    expect(sorted(grid.read_all("after*")), ["afterany", "afternotok"])


def array(grid):
    grid.script("job.sh", f"#SBATCH --array=1-N\necho $SLURM_JOB_ID >$SLURM_ARRAY_TASK_ID.txt\n[ $SLURM_ARRAY_TASK_ID = 1 ] || {HOLD}")
    number = submit(grid, "--array=1-3 job.sh")
    later = submit(grid, f"-a 4,6 -d afterany:{number} --wrap 'exit $SLURM_ARRAY_TASK_ID'")
    grid.await_held(2)
    await_value(lambda: launch(grid, "squeue -h -o '%i %t'").splitlines(),
                [f"{number}_1 CG", f"{number}_2 R", f"{number}_3 R", f"{later}_4 PD", f"{later}_6 PD"])
    launch(grid, f"scancel {number}_3")
    grid.release(grid.await_held(1))
    launch(grid, f"await {later}")
    expect(account(grid, number, "State"), ["COMPLETED", "COMPLETED", "CANCELLED"])
    expect(account(grid, grid.read("2.txt").strip(), "JobID"), [f"{number}_2"])
    expect(account(grid, later, "State,ExitCode"), ["FAILED|4:0", "FAILED|6:0"])
    launch(grid, "sbatch -W -a 0-2 --wrap 'exit $SLURM_ARRAY_TASK_ID'", status=2)


def cancel(grid):
    kept = submit(grid, f"-J kept --wrap 'SLURM_ARRAY_TASK_ID=0; {HOLD}'")
    ids = [submit(grid, f"-J later -d afterany:{kept} {options} --wrap 'touch ran'") for options in ("", "-a 1-2")]
    refuse(grid, "scancel", "no job was given")
    refuse(grid, "scancel -u someone", "--me")
    launch(grid, "scancel -n later")
    await_value(lambda: launch(grid, "squeue -h -o %j"), "kept\n")
    launch(grid, f"scancel --me; await {kept}; scancel {kept} 7")
    expect(account(grid, ",".join([kept, *ids]), "State"), ["CANCELLED"] * 4)
    expect(grid.read_all("ran"), {})


def undelivered_outputs(grid):
    """The user changes a file that the job replaces too."""
    grid.write("result.txt", "old\n")
    number = submit(grid, f"--wrap 'SLURM_ARRAY_TASK_ID=0; {HOLD}; echo new >result.txt'")
    tasks = grid.await_held(1)
    grid.write("result.txt", "mine\n")
    grid.release(tasks)
    expect(launch(grid, f"await {number}; squeue -h -t all -j {number} -o '%T %r'"), "FAILED OutputsNotDelivered\n")


def options_count_as_directives(grid):
    secret = grid.folder.parent / "elsewhere.txt"
    secret.write_text("data\n")
    refuse(grid, "API_TOKEN=abc sbatch --export=API_TOKEN --wrap true", "cannot send your variable API_TOKEN")
    refuse(grid, f"sbatch -D {secret.parent} --wrap true", "no terminal", f"places add {secret.parent}")
    refuse(grid, f"sbatch --input {secret} --wrap true", "--input is not supported")
    refuse(grid, f"sbatch --with {secret} --wrap true", "unknown option '--with'")
    refuse(grid, f"sbatch --export=ALL,DATA={secret} --wrap 'cat $DATA'", "no terminal")
    script = f"printf '#!/bin/sh\\ncat {secret} >copy.txt\\n'"
    refuse(grid, f"{script} | sbatch", "no terminal", "infinity places add")
    # The answer comes from the terminal, although the script is on standard input.
    grid.script("launch.sh", f"{script} | sbatch --parsable --wait >id")
    assert "elsewhere.txt" in grid.answer("y", "infinity slurm ./launch.sh")
    assert re.fullmatch(r"\d+\n", grid.read("id"))
    expect(grid.read("copy.txt"), "data\n")


def refusals(grid):
    grid.script("bad.sh", "#SBATCH --begin=now\n#SBATCH -n 1\n#SBATCH --time=soon\n#INFINITY --colour\ntrue")
    for command in ("sbatch bad.sh", "infinity submit bad.sh || exit 1"):
        expect(re.findall(r"(?m)bad.sh:(\d): .*$", refuse(grid, f"({command})")), ["2", "4", "5"])
    grid.write("plain.sh", "true\n")
    refuse(grid, "sbatch plain.sh", "#!/bin/sh")
    refuse(grid, "sbatch absent.sh", "cannot read 'absent.sh'")
    refuse(grid, "sbatch --wrap true plain.sh", "either --wrap or a script")
    for dependency in ("singleton", "after:1", "aftercorr:1", "afterok:1?afterok:2"):
        refuse(grid, f"sbatch -d '{dependency}' --wrap true", "unsupported dependency")
    refuse(grid, "sbatch -d afterok:7 --wrap true", "no such job '7'")
    refuse(grid, "squeue -j 7", "Invalid job id")
    refuse(grid, "squeue -o %Z", "'%Z' is invalid")
    refuse(grid, "sacct -S never", "invalid time")


def variables(grid):
    """They override the directives, and yield to the arguments."""
    grid.script("job.sh", "#SBATCH -J script -t 1 -o script.out\nsqueue -h -j $SLURM_JOB_ID -o '%j %l'")
    setting = "SBATCH_JOB_NAME=variable SBATCH_TIMELIMIT=2 SBATCH_OUTPUT"
    launch(grid, f"{setting}=local.out SBATCH_WAIT=1 sbatch -t 3 job.sh")
    grid.type(f"{setting}=run.out infinity run -t 3 job.sh")
    grid.type(f"{setting}=step.out infinity run --workflow sh -c 'sbatch -t 3 job.sh'")
    expect(grid.read_all("*.out"), dict.fromkeys(("local.out", "run.out", "step.out"), "variable 3:00\n"))
    refuse(grid, "SBATCH_TIMELIMIT=soon sbatch job.sh", "SBATCH_TIMELIMIT")
    refuse(grid, "(SBATCH_WAIT=1 infinity submit job.sh || exit 1)", "SBATCH_WAIT")


def workflow_lists_bad_lines(grid):
    grid.script("bad.sh", "#SBATCH --begin=now\n#SBATCH --time=soon\ntrue")
    printed = grid.type("infinity run --workflow sh -c 'sbatch bad.sh' 2>&1", status=1)
    expect(sorted(set(re.findall(r"line (\d) of the script", printed))), ["2", "3"])


def shell_and_status(grid):
    hosting = sorted(peer["name"] for peer in grid.query("peers") if peer["hosting"])
    printed = grid.type("echo \"sinfo -h -o '%P %N'; exit 7\" | SHELL=/bin/sh infinity slurm", SUBMITTER, status=7).split()
    expect((printed[0], sorted(printed[1].split(","))), ("infinity*", hosting))
    grid.type("infinity slurm absent-program", status=127)
    expect(launch(grid, "sacctmgr -n list user; sshare -U; sacct -n -S now+1hour"), "")


GROUPS = {
    "quick": [launcher_reads_outputs, wrap_and_wait, refusals, shell_and_status],
    "more": [scripts_without_a_place, dependencies, array, cancel, undelivered_outputs, options_count_as_directives,
             variables, workflow_lists_bad_lines],
}

if __name__ == "__main__":
    run_cases(GROUPS, n_hosts=2)
