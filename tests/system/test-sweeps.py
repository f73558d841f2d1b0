#!/usr/bin/env python3
"""Runs sweeps and tables from oak, notifies about its jobs, and copies files from a running one.

usage: test-sweeps.py BUILD-DIR [GROUP|CASE…]"""

import json
import os
import re
import shlex
import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, STATE_DIR, await_value, expect, run_cases

TASKS_FAILED = 123
REFUSED = 125
HOLD_JOB = HOLD.replace("$SLURM_ARRAY_TASK_ID", "1")
HOSTILE = ["a b", "it's", '"q"', "$(touch owned)", "`touch owned`", "; touch owned", "x\ny", "{n}", "*", "", "größe"]


def sweep_runs_every_combination(grid):
    printed = grid.type("infinity run --sweep g=0.10,1e-3 --sweep w=0.5-1:0.5 echo {w} g{g} '${g}' {other} {#}")
    expect(printed.splitlines(), ["0.5 g0.10 ${g} {other} 1", "1.0 g0.10 ${g} {other} 2",
                                  "0.5 g1e-3 ${g} {other} 3", "1.0 g1e-3 ${g} {other} 4"])
    expect(grid.tasks("", "value")[1], "g=0.10 w=1.0")
    assert "{other} names no parameter" in grid.type("infinity run --sweep a=1 echo {a} out/{other} 2>&1")
    expect(grid.type("infinity run --sweep a=1,2 --sweep b=x,y --array 2-3 echo"), "1 y\n2 x\n")
    expect(grid.type("infinity run -n 2 --sweep a=5 sh -c 'a=7; echo {a} ${a}'"), "5 7\n5 7\n")


def scripts_and_job_files_sweep(grid):
    grid.script("job.sh", "#SBATCH -o %a.out\n#INFINITY --sweep a=1,2 --sweep b=3\necho $1 $2")
    grid.type("infinity run job.sh")
    expect(grid.read_all("*.out"), {"1.out": "1 3\n", "2.out": "2 3\n"})
    grid.write("t.csv", "a\n8\n")
    for key, printed in ("Sweep=a=4,5;", "4\n5\n"), ("EachRow=t.csv", "8\n"):
        grid.write("a.infinity-job", f"[Infinity Job]\nVersion=1\nProgram=echo\nArguments={{a}};\n{key}\n")
        expect(grid.type("infinity run a.infinity-job"), printed)
    expect(grid.type("infinity run --sweep a=6 a.infinity-job"), "6\n")


def cells_are_data(grid):
    rows = "".join('{};"{}";private\r\n'.format(n, cell.replace('"', '""')) for n, cell in enumerate(HOSTILE))
    grid.write("t.csv", f"\ufeffMy samples;;\r\n;;\r\nn;the cell;unused\r\n{rows};;\r\n")
    expected = "".join(f"<{cell}>" for cell in HOSTILE)
    expect(grid.type("infinity run --each-row t.csv printf '<%s>' '{the cell}'"), expected)
    assert not any("private" in value for value in grid.tasks("", "value"))
    grid.type("""mkdir out; infinity run --each-row t.csv sh -c 'printf "<%s>" {the cell} "{the cell}" >out/{n}'""")
    expect(grid.read_all("out/*"), {f"out/{n}": f"<{cell}>" * 2 for n, cell in enumerate(HOSTILE)})
    expect(grid.read_all("**/owned*"), {})
    assert "use --each-row" in grid.type("infinity run --dry-run --each-line t.csv echo 2>&1")


def values_approve_no_file(grid):
    grid.write("other/data", "marker\n")
    grid.write("other/t.csv", "file\nmarker\n")
    grid.write("p/.infinityignore", "")
    grid.write("p/own", "own\n")
    grid.write("p/t.csv", "file\nown\n../other/data\n")
    expect(grid.list_offers("--each-row t.csv cat {file}", "cd p"), [f"{grid.folder}/other/data"])
    grid.write("p/t.csv", "file\nown\n")
    expect(grid.type("cd p; infinity run --each-row t.csv cat {file}"), "own\n")
    grid.write("p/a.infinity-job", "[Infinity Job]\nVersion=1\nProgram=echo\nArguments={file};\nEachRow=../other/t.csv\n")
    assert "places add" in grid.type("cd p; infinity run a.infinity-job 2>&1", status=REFUSED)
    grid.script("p/job.sh", "#INFINITY --each-row ../other/t.csv\necho $1")
    assert "other/t.csv" in grid.type("cd p; ! infinity run job.sh {file} 2>&1")


def rows_are_read_at_release_and_retry(grid):
    grid.script("make", r"printf 'status,name\n0,a\n3,b\n' >t.csv")
    grid.type("infinity submit --name make ./make")
    grid.type("infinity submit --name use --after make-1 --each-row t.csv sh -c 'echo {name} >{name}.txt; exit {status}'")
    grid.type("infinity job wait use-1", status=TASKS_FAILED)
    grid.write("t.csv", "status,name\n0,z\n0,b\n")
    assert "that task has succeeded" in grid.type("! infinity job retry use-1 2>&1")
    grid.write("t.csv", "status,name\n0,a\n0,c\n")
    grid.type("infinity job retry use-1; infinity job wait use-1")
    expect(grid.tasks("use-1", "value"), ["status=0 name=a", "status=0 name=c"])
    expect(grid.read("c.txt"), "c\n")


def http_takes_both_kinds(grid):
    grid.write("t.csv", "a\nx y\n")
    curl = 'curl -sS --fail-with-body -H "Authorization: Bearer $(infinity web token)" $(infinity web address)/api/uploads'
    for keys, printed in ({"sweep": ["a=1,2"]}, "1\n2\n"), ({"each-row": "t.csv"}, "x y\n"):
        grid.write("spec", json.dumps({"program": "/bin/echo", "args": ["{a}"]} | keys))
        job = json.loads(grid.type(f"{curl} -F 'spec=<spec' -F input=@t.csv"))["name"]
        grid.type(f"infinity job wait {job}")
        expect(grid.type(f"infinity job log {job}"), printed)


def set_command(grid, command):
    grid.type(f"infinity host set --notify-command {shlex.quote(command)}")


def record_notifications(grid, then="true"):
    """Returns a function that lists the name, state and status of each notification."""
    grid.write("log/calls", "")
    set_command(grid, f"""cd {shlex.quote(str(grid.folder))}/log; cat >input; env >variables
echo "$INFINITY_JOB_NAME $INFINITY_JOB_STATE $INFINITY_JOB_STATUS" >>calls; {then}""".replace("\n", "; "))
    return lambda: grid.read("log/calls").splitlines()


def unset_command_is_explained(grid):
    set_command(grid, "")
    grid.script("job.sh", "#SBATCH --mail-type=END\ntrue")
    assert "infinity host set --notify-command" in grid.type("infinity run job.sh 2>&1")
    assert "infinity host set --notify-command" in grid.type("infinity submit --notify true 2>&1; infinity job wait")


def jobs_that_ask_notify(grid):
    calls = record_notifications(grid)
    grid.script("p/none.sh", "#SBATCH --mail-type=NONE\n#SBATCH --mail-user=me\ntrue")
    grid.script("p/mail.sh", "#SBATCH --mail-user=me -J '$(touch owned)'\necho from-a-host >&2; exit 3")
    assert "no mail" not in grid.type("cd p; infinity run true; infinity run none.sh; infinity run mail.sh 2>&1", status=3)
    await_value(calls, ["$(touch owned)-1 failed 3"])
    assert re.fullmatch(r"Job \$\(touch owned\)-1: failed after .*, exit status 3\n", grid.read("log/input"))
    assert re.search(r"^INFINITY_JOB_ENDED=\d{4}-", grid.read("log/variables"), re.MULTILINE)
    assert "from-a-host" not in grid.read("log/variables")
    grid.type("cd p; infinity run --notify --name many --array 1-3 true {}")
    await_value(calls, ["$(touch owned)-1 failed 3", "many-1 done 0"])
    expect(grid.read_all("**/owned"), {})


def restart_neither_loses_nor_repeats(grid):
    # The first command lasts until the restart, so that the second one is waiting then.
    calls = record_notifications(grid, then='[ $INFINITY_JOB_NAME != first-1 ] || sleep 1h 0')
    grid.type("infinity run --notify --name first true; infinity run --notify --name second true")
    grid.type(f"infinity submit --notify --name third --host elm --no-project sh -c '{HOLD_JOB}'")
    held = grid.await_held(1, "elm")
    grid.type("infinity daemon stop; infinity daemon start")
    await_value(calls, ["first-1 done 0", "second-1 done 0"])
    grid.release(held)
    await_value(calls, ["first-1 done 0", "second-1 done 0", "third-1 done 0"])
    expect(grid.type(f"ls {STATE_DIR}/notify"), "")
    # The timeout outlives the node.
    await_value(lambda: grid.held("oak"), [])


def only_the_owner_sets_the_command(grid):
    grid.type("infinity host set --managed yes --notify-command 'true secret'", "elm")
    assert "only a node's owner" in grid.type("! infinity host set --on elm --notify-command false 2>&1")
    assert "secret" not in grid.type("infinity host show --on elm; infinity host show --on elm --json")
    expect(grid.query("host show", "elm")["notify-command"], "true secret")
    grid.script("job.sh", "#INFINITY --notify-command false\ntrue")
    assert "notify-command" in grid.type("! infinity run job.sh 2>&1")


def running_files_are_copied(grid):
    grid.script("p/job", f"""mkdir -p out/deep out/.git out/bare/refs
echo a >out/a.png; echo b >out/deep/b.png; echo c >out/run.sh; chmod +x out/run.sh; touch -d 2020-02-03 out/a.png
touch out/.git/config out/bare/HEAD out/bare/refs/x out/pyvenv.cfg; ln -s /etc/passwd out/link
{HOLD_JOB}; rm -r out""")
    grid.type("cd p; infinity submit --name live ./job")
    grid.await_held(1)
    assert re.search(r"MODIFIED\n(.*\n)*out/a.png .*2020", grid.type("infinity job ls live-1"))
    assert "--to" in grid.type("infinity job get live-1 out 2>&1", status=1)
    expect(grid.type("ls"), "p\n")
    assert "Not copied" in grid.type("infinity job get live-1 out --to all 2>&1")
    copied = grid.type("cd all; find . ! -type d | sort; find . -type f -perm /111; date -r out/a.png +%F")
    expect(copied.split(), ["./out/a.png", "./out/deep/b.png", "./out/run.sh", "2020-02-03"])
    grid.type("infinity job get live-1 '*.png' --to png; infinity job get live-1 ./out/deep/ --to new")
    expect(grid.read_all("png/**/*.*"), {"png/out/a.png": "a\n", "png/out/deep/b.png": "b\n"})
    expect(grid.read_all("new/**/*.*"), {"new/out/deep/b.png": "b\n"})
    assert "name a new folder" in grid.type("infinity job get live-1 out --to new 2>&1", status=1)
    assert "no file" in grid.type("infinity job get live-1 '*.jpg' 2>&1", status=1)
    expect(grid.type("infinity job get live-1 out/a.png"), "a\n")
    grid.finish("live-1")


def each_host_has_its_version(grid):
    grid.script("p/job", f"mkdir out; echo $INFINITY_HOST >out/who; {HOLD_JOB}")
    grid.type("cd p; infinity host start; infinity submit --name two --host elm:1,oak:1 --separate-folders ./job")
    grid.await_held(2)
    grid.type("infinity job get two-1 out --to both; infinity job get two-1 out --host oak --to one")
    expect(grid.read_all("both/**/who"), {"both/out/who": "elm\n", "both/from-oak/out/who": "oak\n"})
    expect(grid.read_all("one/**/who"), {"one/out/who": "oak\n"})
    grid.type("infinity job cancel two-1; infinity host stop")
    grid.await_held(0)


def web_prints_the_tunnel(grid):
    printed = grid.type("SSH_CONNECTION='192.0.2.1 5000 192.0.2.7 2222' infinity web 2>&1")
    port = re.search(r"\.localhost:(\d+)/", printed)[1]
    assert re.search(rf"ssh -N -L {port}:127.0.0.1:{port} -p 2222 \S+@192.0.2.7\n", printed), printed
    assert "ssh" not in grid.type("env -u SSH_CONNECTION infinity web 2>&1")


GROUPS = {
    "parameters": [sweep_runs_every_combination, scripts_and_job_files_sweep, cells_are_data, values_approve_no_file,
                   rows_are_read_at_release_and_retry, http_takes_both_kinds],
    "watching": [running_files_are_copied, each_host_has_its_version, web_prints_the_tunnel, unset_command_is_explained,
                 jobs_that_ask_notify, only_the_owner_sets_the_command, restart_neither_loses_nor_repeats],
}

if __name__ == "__main__":
    os.environ["INFINITY_TIMEOUT_SCALE"] = "0.1"
    run_cases(GROUPS, n_hosts=2)
