#!/usr/bin/env python3
"""The Slurm commands inside a workflow, and its queue of steps.

usage: test-workflow-steps.py BUILD [GROUP|CASE...]"""

import re

from array_grid import SUBMITTER, expect, run_cases

PRELUDE = r"""#!/bin/bash
set -eu
is() { [ "$1" = "$2" ] || { echo "line $BASH_LINENO: found '$1', expected '$2'" >&2; exit 9; }; }
refused() { local text; ! text=$("${@:2}" 2>&1) && [[ $text = *"$1"* ]] || is "$text" "$1"; }
add() { sbatch --parsable "$@"; }
state() { sacct -nP -o State -j $1 | xargs; }
await() { while [ "$(squeue -h -j $1)" ]; do sleep .05; done; is "$(state $1)" "$2"; }
await_file() { until [ -e $1 ]; do sleep .05; done; }
export -f is
here=$SLURMD_NODENAME there=${SLURM_JOB_NODELIST#*,}
"""


def write(grid, text):
    grid.write("flow", PRELUDE + text + "\n")
    (grid.folder / "flow").chmod(0o755)


def run(grid, text, status=0):
    write(grid, text)
    hosts = "elm,ash -n 4" if grid.shares_folders() else "elm -n 2"
    return grid.type(f"infinity run --wait --host {hosts} --workflow ./flow 2>&1", status=status)


def calls_of_tools(grid):
    if not grid.shares_folders():
        return "the hosts cannot share a folder"
    run(grid, r"""
is "${SLURM_JOB_ID-}" ""
is "$(sinfo -o %P | xargs)" 'PARTITION infinity*'
a=$(add --job-name rule --output "$PWD/logs/%j.log" --export=ALL --comment c -p infinity -t 5 \
    --mem 10 --ntasks 1 --cpus-per-task 1 -D "$PWD" --wrap 'srun -n1 --cpu-bind=q true')
await $a COMPLETED
account=$(sacct -nu me -o Account%256 '|' tail -1); is "${account// }" ""
accounts=$(sacctmgr -n -s list user me format=account%256 && sshare -U --noheader); is "$accounts" ""
is "$(sacct -P -n --format=JobIdRaw,State -j $a)" "$a|COMPLETED"
is "$(sacct -X --parsable2 --clusters all --noheader --format=JobIdRaw,State \
      --starttime 2020-01-01T00:00 --endtime now --name rule)" "$a|COMPLETED"
reason=$(sacct -j $a.0 --format=Reason --noheader); is "$reason" ""
is "$(squeue --noheader -o '%i %t' -t all -u me)" "$a CD"
is "$(sacct -X | wc -l)" 3
is "$(sacct -X --noheader --format=jobid,state%20 --job $a | xargs)" "$a COMPLETED"
b=$(add -J n -o /dev/null --no-requeue --signal B:USR2@30 -t 1:00:00 --mem 10M --nodes 2 \
    --ntasks-per-node 1 --exclusive --wrap 'sleep 1h')
printf '%s\n' '#!/bin/sh' '#SBATCH --array=0-1%2 --open-mode=append --signal=USR2@90 # note' \
  '#SBATCH --wckey=s -J "a b" -c 99' 'srun --unbuffered --output %A_%a_%t echo "$1"' >/tmp/script
c=$(add -c 1 -w $here /tmp/script 'x y'); rm /tmp/script
is "$(squeue --user=me --states=R,S,CG,RS,SI,SO,ST --noheader --format=%i)" $b
is "$(squeue --user=me --states=PD,CF,RF,RH,RQ,SE --noheader --format=%i -r | xargs)" "${c}_0 ${c}_1"
scancel ${c}_0 $b --clusters=all
await $b,$c 'CANCELLED CANCELLED COMPLETED'
is "$(sacct -o JobID,State,NodeList --parsable2 -j ${c}_0 -j ${c}_1 | xargs)" \
   "JobID|State|NodeList ${c}_0|CANCELLED|None assigned ${c}_1|COMPLETED|$here"
is "$(cat ${c}_1_0)" 'x y'
for option in -c3 -n5 -N3 --mem=99T -wnone; do refused 'never start' sbatch $option --wrap true; done
refused 'the job has 0' sbatch --gres=gpu:1 --wrap true
for option in --begin=now -tx -dafterok:1; do refused supported sbatch $option --wrap true; done
refused 'invalid array' sbatch -a 2-1 --wrap true
refused RUNING squeue -t RUNING
refused MaxRSS sacct -o MaxRSS
refused --json squeue --json
refused 'no step' scancel""")


def allocations(grid):
    if not grid.shares_folders():
        return "the hosts cannot share a folder"
    run(grid, r"""
export here there KEPT=1
sbatch -W -w $there <<'END'
is "$SLURM_JOB_NODELIST $OMP_NUM_THREADS $LOKY_MAX_CPU_COUNT $PYTHON_CPU_COUNT" "$there 1 1 1"
is "$(scontrol show hostnames) $(srun printenv INFINITY_HOST)" "$there $there"
srun -n2 true && exit 1
srun sbatch -W -c2 --wrap '[ "$INFINITY_HOST $OMP_NUM_THREADS $PYTHON_CPU_COUNT" = "$here 2 2" ]'
END
OMP_NUM_THREADS=7 PYTHON_CPU_COUNT=5 sbatch -W --wrap '[ $OMP_NUM_THREADS$PYTHON_CPU_COUNT = 75 ]'
sbatch -W --export=A=b --wrap '[ $A$KEPT = b ]'
for host in $here $there; do sbatch -n2 -w $host <<'END'; done
is "$(srun printenv SLURM_STEP_ID | xargs)" "0 0"
is "$(mpirun printenv INFINITY_HOST | xargs)" "$INFINITY_HOST $INFINITY_HOST"
END
sbatch -W -n3 <<<'is "$(mpirun printenv INFINITY_HOST | sort | uniq -c | wc -l)" 2'
srun -n1 -c2 -w $here sh -c 'touch held; until [ -e go ]; do sleep .05; done' &
await_file held; a=$(add -w $here --wrap true); is $(state $a) PENDING
touch go; await $a COMPLETED
is "$(sacct -nP -o State | uniq)" COMPLETED""")


def dependencies(grid):
    log = run(grid, r"""
a=$(add -J bad -w $here -a 1-2%1 -o /dev/null \
    --wrap 'until [ -e go ]; do sleep .05; done; echo why >&2; exit $((SLURM_ARRAY_TASK_ID - 1))')
ids=$(for kind in afterok afternotok afterany; do add -d $kind:$a --wrap true; done | paste -sd,)
ids=$ids,$(add -a 1-2 -d aftercorr:$a --wrap true),$(add -J bad -d singleton --wrap true)
sbatch -W -d after:${a}_1 --wrap true
is $(squeue -h -t pd | wc -l) 7
touch go; await $ids 'CANCELLED COMPLETED COMPLETED COMPLETED CANCELLED COMPLETED'
status=0; sbatch -W --wrap 'exit 4' || status=$?; is $status 4""")
    assert re.search(r"Step \d+_2 \(bad\) failed with status 1 on \w+:\nwhy\n", log), log


def signals(grid):
    grid.script("catch", 'trap "touch $1.got; exit" $2; sleep 1h & touch $1; wait')
    run(grid, r"""
a=$(add -w $here --wrap 'setsid ./catch child TERM & srun ./catch task TERM')
b=$(add -t 0:1 --wrap 'sleep 1h')
await_file child; await_file task; scancel $a
await $a,$b 'CANCELLED TIMEOUT'; ls child.got task.got
status=0; sbatch -W -t 10 --signal B:USR2@599 --wrap 'sleep 1h' || status=$?; is $status 140""")


def requeued_steps(grid):
    """The array is at its limit when its first task is requeued, and has no pending task for its last."""
    run(grid, r"""
a=$(add -J again -a 1-2%1 -w $here -o runs --open-mode=append -e /dev/null --wrap 'task=$SLURM_ARRAY_TASK_ID
  echo $task:$SLURM_RESTART_COUNT; [ "$SLURM_RESTART_COUNT" = 2 ] && exit
  scontrol requeue ${SLURM_ARRAY_JOB_ID}_$task; exec sleep 1h')
b=$(add -J next -d afterok:$a --wrap true)
await $a,$b 'COMPLETED COMPLETED COMPLETED'
is "$(xargs <runs)" '1: 1:1 1:2 2: 2:1 2:2'
refused 'only a running step' scontrol requeue $b""")
    expect([(task["value"], task["state"]) for task in grid.query("job tasks")],
           [("again_1", "done"), ("again_2", "done"), ("next", "done")])


def outcomes(grid):
    run(grid, "sbatch -a 1-5000 --wrap 'sleep 1h'; is $(squeue -h | wc -l) 5000; exit 3", status=3)
    run(grid, "sbatch -w $here --wrap 'until [ -e .infinity-steps ]; do sleep .05; done; exit 5'", status=5)
    assert "is cancelled" in run(grid, """a=$(add --wrap 'exit 6'); sbatch -d afterok:$a --wrap true
        sbatch -w $here -d afterany:$a --wrap 'touch ended'; await_file ended""", status=6)
    grid.script("plain.sh", "#SBATCH -n 1\n$(echo sbat)ch --wrap true 2>&1 || true")
    assert "--workflow" in grid.type("infinity run --wait plain.sh 2>&1")


def steps_are_tasks(grid):
    printed = run(grid, """printf 'no newline'; a=$(add -J prepare -a 1-2 --wrap true)
        b=$(add -J fit -d afterok:$a --wrap 'echo "Error: no data" >&2; echo Execution halted >&2; exit 6')
        add -J plot -d afterok:$b --wrap true >/dev/null""", status=6)
    assert "step fit failed: Error: no data" in printed and "@infinity" not in printed, printed
    expect([(task["value"], task["state"], task["reason"]) for task in grid.query("job tasks")],
           [("prepare_1", "done", ""), ("prepare_2", "done", ""), ("fit", "failed", "Error: no data"),
            ("plot", "cancelled", "")])
    expect(grid.query("job show")["workflow-steps"]["map"], "ddfc")
    run(grid, "sbatch --wait --wrap false || true; exit 4", status=4)
    expect(grid.query("job show")["cause"]["code"], "exited")


def owner_returns(grid):
    """The interrupted step exits with status 0, and still runs again."""
    grid.set_hosting(SUBMITTER, False)
    write(grid, r"""echo command >>order
a=$(add --wrap 'until [ -e .infinity-steps ]; do sleep .05; done; echo first >>order')
b=$(add -d afterok:$a --wrap 'trap "exit 0" TERM
  [ "$SLURM_RESTART_COUNT" ] || { sleep 1h 1 & wait; }; echo second >>order')
WORD=third sbatch -d afterok:$b --wrap 'echo $WORD >>order'""")
    grid.type("infinity submit --name owner --workflow ./flow")
    host = grid.await_held(1)[0].host
    grid.type("infinity host pause --stop; infinity host resume", host)
    grid.type("infinity job wait owner-1")
    expect(grid.read("order").split(), ["command", "first", "second", "third"])


if __name__ == "__main__":
    run_cases({"all": [calls_of_tools, allocations, dependencies, signals, requeued_steps, outcomes, steps_are_tasks,
                       owner_returns]}, n_hosts=3)
