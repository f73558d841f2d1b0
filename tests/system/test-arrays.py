#!/usr/bin/env python3
"""Runs job arrays from oak on elm and ash, which have two slots each.

usage: test-arrays.py BUILD-DIR [GROUP|CASE…]"""

import csv
import io
import json
import pathlib
import re
import shutil
import sys
import time

sys.dont_write_bytecode = True
from array_grid import HOLD, STATE_DIR, await_value, expect, numbers, poll, run_cases

SCRIPTS = pathlib.Path(__file__).resolve().parent / "job-scripts"
TASKS_FAILED = 123
CREDIT = 1_000_000


def write_task(grid, name, middle):
    """Writes a task whose file, row and output are half written while it runs `middle`."""
    grid.write("rows", "header\n")
    grid.script(name, f"""printf "$1 " >$1.out; printf "$1 " >>rows; printf "$1 "
{middle}
echo $INFINITY_HOST >>$1.out; echo $INFINITY_HOST >>rows; echo $INFINITY_HOST""")


def check_outputs(grid, job, indices):
    """Checks that exactly these tasks of write_task() are delivered, from the hosts that are listed."""
    lines = {task["index"]: f"{task['index']} {task['host']}\n" for task in grid.query(f"job tasks {job}")
             if task["state"] == "done"}
    expect(list(lines), indices)
    expect(grid.read_all("**/*.out"), {f"{index}.out": line for index, line in lines.items()})
    expect(sorted(grid.read("rows").splitlines(True)), sorted(["header\n", *lines.values()]))
    expect(grid.type(f"infinity job log {job} | grep -Ev '^infinity: (retrying|resumed|.* suspended)'"), "".join(lines.values()))
    grid.type(f"infinity results --verify {job}")


def slurm_script(grid):
    shutil.copy(SCRIPTS / "array.sh", grid.folder)
    grid.write("table.csv", "n,square\n")
    number = grid.type("mkdir logs; infinity submit --parsable array.sh").strip()
    grid.type(f"infinity job wait {number}")
    expect(grid.read_all("logs/*"), {f"logs/{number}_{i}.out": f"task {i} of 20\n" for i in numbers(1, 20)})
    header, *rows = grid.read("table.csv").split()
    expect((header, sorted(rows)), ("n,square", sorted(f"{i},{i * i}" for i in numbers(1, 20))))
    expect(set(grid.tasks(number, "host")), {"elm", "ash"})
    name = grid.query(f"job show {number}")["name"]
    expect([file["name"] for file in grid.query(f"results {name}")["outputs"] if not file["host"]], ["table.csv"])


def indices_and_variables(grid):
    expect(grid.type("infinity run --array 9,0,20-30:5 echo n{}").split(), ["n0", "n9", "n20", "n25", "n30"])
    grid.script("job.sh", "#SBATCH -a 3-11:4\nenv | sed -n s/^SLURM_ARRAY_//p | sort")
    number = grid.type("infinity submit --parsable job.sh").strip()
    grid.type(f"infinity job wait {number}")
    expect(grid.read_all("*.out"), {
        f"slurm-{number}_{i}.out": f"JOB_ID={number}\nTASK_COUNT=3\nTASK_ID={i}\nTASK_MAX=11\nTASK_MIN=3\nTASK_STEP=4\n"
        for i in (3, 7, 11)})


def decimal_ranges(grid):
    tenths = [f"0.{i}" for i in numbers(1, 9)] + ["1.0"]
    printed = grid.type("infinity run --array 0.1-1.0:0.1%2 sh -c 'echo {} {#} $SLURM_ARRAY_TASK_ID/$SLURM_ARRAY_TASK_MAX'")
    expect(printed.splitlines(), [f"{value} {i} {i}/10" for i, value in enumerate(tenths, 1)])
    expect(grid.tasks("", "value"), tenths)
    expect(grid.type("infinity run --array -1.0-0:0.5,1e-3 echo").split(), ["-1.0", "-0.5", "0.0", "1e-3"])
    grid.write("in-0.5-1", "named\n")
    expect(grid.type("infinity run --no-project --array 0.5 cat in-{}-{#}"), "named\n")
    grid.write("a.infinity-job", "[Infinity Job]\nVersion=1\nProgram=echo\nArray=0.001,0.01\n")
    expect(grid.type("infinity run a.infinity-job").split(), ["0.001", "0.01"])
    grid.script("job.sh", "#INFINITY --array 0.5-1:0.5\n#SBATCH -o %a.out\necho $1")
    grid.type("infinity run job.sh")
    expect(grid.read_all("*.out"), {"1.out": "0.5\n", "2.out": "1.0\n"})

    grid.script("slurm.sh", "#SBATCH --array=0.5-1:0.5\ntrue")
    for arguments, reason in (("slurm.sh", "#INFINITY"), ("--array 0.1-1.0 echo", "needs a step"),
                              ("--array 0.5 --each '*.sh' cat", "whole numbers")):
        printed = grid.type(f"infinity run {arguments} 2>&1", status=125)
        assert reason in printed, printed


def decimals_keep_their_tasks(grid):
    grid.script("first", HOLD)
    grid.script("sweep", "[ $1 != 0.2 ] && echo $1")
    grid.type("infinity submit --name gate --array 1 ./first; infinity submit --name tenths --after gate-1 --array 0.1-0.3:0.1 ./sweep")
    grid.await_held(1)
    grid.type("infinity daemon stop; infinity daemon start")
    grid.finish("gate-1")
    grid.type("infinity job wait tenths-1", status=TASKS_FAILED)
    grid.script("sweep", HOLD)
    grid.type("infinity daemon stop; infinity daemon start; infinity job retry tenths-1")
    grid.await_held(1)
    grid.type("! infinity job cancel tenths-1_0.2 && ! infinity job cancel 'tenths-1_[0.2]'")
    grid.type("infinity job cancel tenths-1_2; ! infinity job wait tenths-1")
    expect(grid.tasks("tenths-1", "state"), ["done", "cancelled", "done"])
    grid.script("sweep", "echo $1")
    grid.type("infinity job retry tenths-1; infinity job wait tenths-1")
    expect(grid.tasks("tenths-1", "answer"), ["0.1", "0.2", "0.3"])
    expect(grid.type("infinity job log tenths-1_3"), "0.3\n")


def hostile_names(grid):
    names = ["a b", "it's", '"', "$(touch owned)", "`touch owned`", ";touch owned", "-n", "*", "[a]", "{}", "{.}",
             "%a", "back\\slash", "größe", "two.dots"]
    for name in names:
        grid.write(f"da.ta/{name}.fa", name)
    printed = grid.type(r"infinity run --each 'da.ta/*.fa' printf '%s|%s|%s|%s\n' {} {.} {/} x{/.}x")
    expect(sorted(printed.splitlines()), sorted(f"da.ta/{name}.fa|da.ta/{name}|{name}.fa|x{name}x" for name in names))
    grid.type("mkdir out; infinity run --each 'da.ta/*.fa' sh -c 'cat {} >out/x{/.}.txt'")
    expect(grid.read_all("out/*"), {f"out/x{name}.txt": name for name in names})
    grid.write("lines", "\n".join(names))
    expect(grid.type(r"infinity run --each-line lines printf '%s\n' {}").splitlines(), names)
    expect(grid.read_all("**/owned*"), {})


def shell_code_names_files(grid):
    grid.type("echo h >t.csv; infinity run --array 1-2 sh -c 'echo {} >>t.csv'")
    expect(sorted(grid.read("t.csv").split()), ["1", "2", "h"])
    grid.write("in 1", "a\n")
    expect(grid.type("""infinity run --array 1 sh -ec 'cat "in {}"'"""), "a\n")
    grid.type("mkdir out; infinity run --array 1 sh -c 'echo {} >out/{}'")
    expect(grid.read("out/1"), "1\n")
    grid.write("commands", "true\n/usr/bin/xmllint --version\n")
    assert "libxml2-utils" in grid.type("infinity run --dry-run --each-line commands sh -c {} 2>&1")


def indices_select_values(grid):
    for name in "abcd":
        grid.write(f"{name}.fa", name)
    grid.script("job.sh", "#SBATCH --array=3 -o %a.out\necho $1 *.fa")
    grid.type("infinity run --each '*.fa' job.sh")
    expect(grid.read_all("*.out"), {"3.out": "c.fa a.fa b.fa c.fa d.fa\n"})
    expect(grid.type("infinity run --each '*.fa' --array %1 cat"), "abcd")
    grid.write("lines", "a b\n\nc d\ne f\n")
    expect(grid.type("infinity run --each-line lines --array 2-3 sh -c 'set -- $1; echo $2 $1' sh {}"), "d c\nf e\n")
    grid.script("swap", "echo $2 $1")
    expect(grid.type("infinity run --each-line lines sh -c './swap $1' sh {}"), "b a\nd c\nf e\n")
    assert "from 1 to 3" in grid.type("! infinity run --each-line lines --array 4 echo 2>&1")


def other_placeholders(grid):
    grid.write("lines", "a\n")
    start = "infinity run --dry-run --each-line lines echo"
    for arguments in "{} {2}", "{} {//}", "{%}":
        assert "unsupported placeholder" in grid.type(f"! {start} {arguments} 2>&1"), arguments
    grid.type(start + " '${1} ${#}' 'a{3}[0-9]{1}' '{print $1}' '{0} {1}'")
    grid.type(start + " a{1} {}")
    expect(grid.type("infinity run --each-line lines echo {} n{#} '${#}' 'A{3}'"), "a n1 ${#} A{3}\n")
    expect(grid.type("infinity run --array 7 sh -c 'echo {#} ${#}'"), "7 0\n")
    assert "sh -c './a {} | sort'" in grid.type("infinity run --array 1 './a {} | sort' 2>&1", status=127)


def files_go_to_one_host(grid):
    for i in range(4):
        grid.write(f"data/{i}.fa", f"sequence-{i}\n")
    grid.write("data/common", "")
    grid.script("staged", f"{HOLD}; echo $(find data -type f | sort) $(find data -xtype l | wc -l)")
    printed = grid.type("truncate -s 26M data/*.fa; infinity submit -q --each 'data/*.fa' ./staged {} 2>&1")
    assert "a task can read only its own" in printed, printed
    hosts = [task.host for task in grid.await_held(4)]
    for host in "elm", "ash":
        stored = grid.type(f"grep -rahoE 'sequence-[0-9]' {STATE_DIR} | sort -u", host).split()
        expect(stored, [f"sequence-{i}" for i in range(4) if hosts[i] == host])
    grid.finish("staged-1")
    expect(grid.type("infinity job log staged-1").splitlines(), [f"data/{i}.fa data/common 3" for i in range(4)])


def output_is_whole_and_ordered(grid):
    grid.script("talk", '[ -t 1 ] || echo begin $1; [ $1 != 1 ] || sleep 0.3; seq 20000; echo error $1 >&2; printf "end $1"')
    body = "".join(f"{i}\n" for i in numbers(1, 20000))
    expect(grid.type("infinity run -q --array 1-12 ./talk {} 2>../errors"),
           "".join(f"begin {i}\n{body}end {i}" for i in numbers(1, 12)))
    expect(grid.read("../errors"), "".join(f"error {i}\n" for i in numbers(1, 12)))


def failed_tasks_and_retry(grid):
    grid.write("runs", "")
    grid.script("picky", "echo $1 >>runs; echo $1 on $INFINITY_HOST; [ $INFINITY_HOST = elm ] || exit 7")
    # With three failures, ash would be dropped.
    printed = grid.type("infinity run --array 1-4 ./picky {} 2>&1", status=TASKS_FAILED)
    assert "infinity job retry picky-1" in printed, printed
    failed = grid.query("job tasks picky-1 --failed")
    expect({(task["state"], task["host"], task["exit-status"]) for task in failed}, {("failed", "ash", 7)})
    indices = [task["index"] for task in failed]
    expect(sorted(map(int, grid.read("runs").split())), numbers(1, 4))
    expect(grid.type(f"infinity job log picky-1_{indices[0]}"), f"{indices[0]} on ash\n")

    grid.set_hosting("ash", False)
    assert "infinity job retry picky-1'" in grid.type("! infinity job retry picky-1_4 2>&1")
    assert "No input files have changed" in grid.type("infinity job retry picky-1 2>&1; infinity job wait picky-1")
    grid.set_hosting("ash", True)
    expect(grid.tasks("picky-1", "state"), ["done"] * 4)
    expect(sorted(map(int, grid.read("runs").split())), sorted(numbers(1, 4) + indices))
    expect(grid.type(f"infinity job log picky-1_{indices[0]}"), f"{indices[0]} on elm\n")
    expect(grid.type("infinity results -q | grep picky"), "picky-1\n")


def retry_replaces_and_needs_result(grid):
    grid.script("flaky", "[ $1 = 1 ] || { date +%N >partial; exit 1; }")
    grid.type("infinity run --array 1-2 ./flaky {}", status=TASKS_FAILED)
    before = grid.read("partial")
    grid.type("infinity job retry flaky-1; ! infinity job wait flaky-1")
    assert grid.read("partial") != before
    printed = grid.type("infinity results rm flaky-1 && ! infinity job retry flaky-1 2>&1")
    assert "was removed" in printed, printed


def fix_and_retry(grid):
    """Tasks 6 and 7 fail between others on their slots."""
    for name, options in ("wide", ""), ("serial", "--array %1"):
        grid.use_folder(f"fix-{name}")
        for i in numbers(1, 12):
            grid.write(f"in/{i:02}", "")
        grid.write("rows", "0\n")
        start = "set -e; mkdir -p out/$2; echo half >out/$2/a; echo $2 >>rows; echo $2 >>new; echo x >>$1"
        grid.script("task", start + "; [ $2 != 6 ]; [ $2 != 7 ]")
        printed = grid.type(f"mkdir out; infinity run --name fix{name} {options} --each 'in/*' ./task {{}} {{#}} 2>&1",
                            status=TASKS_FAILED)
        assert "before it failed: in/06, in/07, new and " in printed, printed
        grid.script("task", start + "; echo whole >out/$2/a")
        grid.write("in/00", "")
        grid.write("in/07", "y\n")
        printed = grid.type(f"infinity job retry fix{name}-1 2>&1; infinity job wait fix{name}-1")
        assert "They stay as they are: in/06, in/07, new and 3 more\n" in printed, printed
        assert "Changed files: in/00, in/07 and task\nFinished tasks used the old files" in printed, printed
        expect(sorted(map(int, grid.read("rows").split())), sorted(numbers(0, 12) + [6, 7]))
        expect(sorted(map(int, grid.read("new").split())), sorted(numbers(1, 12) + [6, 7]))
        expect([grid.read(path) for path in ("in/00", "in/06", "in/07", "out/5/a", "out/6/a")],
               ["", "x\nx\n", "y\nx\n", "half\n", "whole\n"])
        grid.type(f"infinity results --verify fix{name}-1")


def retry_of_updated_files(grid):
    """The failed task's rows stay, so the tables stay in the warning."""
    grid.script("head", "add() { [ -f $1 ] || echo hdr >$1; echo $2 >>$1; }\n"
                "add a $1; [ $1 = 1 ] || add b $1; [ $1 != 2 ] || [ -e fix ]")
    printed = grid.type("infinity run --array 1-3%1 ./head {} 2>&1", status=TASKS_FAILED)
    assert "before it failed: a and b." in printed, printed
    printed = grid.type("touch fix; infinity job retry head-1; infinity job wait head-1 2>&1")
    assert "before it failed: a and b." in printed, printed
    expect(grid.read("a").split(), ["hdr", "1", "2", "3", "2"])


def retry_after_a_rollback(grid):
    grid.script("back", "[ -e fix ] || [ $1 != 2 ] || dd if=/dev/zero of=/dev/null bs=300M || exit\n"
                "echo $(cat db) $1 >next; mv next db; [ $1 != 3 ] || [ -e fix ]")
    grid.type("infinity run --array 1-3%1 --memory 100M ./back {}", status=TASKS_FAILED)
    assert "before it failed: db." in grid.type("touch fix; infinity job retry back-1; infinity job wait back-1 2>&1")
    expect(grid.read("db").split(), ["1", "3", "2", "3"])


def retry_keeps_edits(grid):
    grid.script("edit", "grep -q mine rows || { echo 1 >>rows; sleep 9; }")
    printed = grid.type("infinity run --time-limit 1s ./edit 2>&1", status=124)
    assert "partial output in: rows." in printed, printed
    printed = grid.type("echo mine >rows; infinity job retry --time-limit 1m edit-1 2>&1; infinity job wait edit-1")
    assert "It stays as it is: rows\n" in printed and "Changed files: rows\n" in printed, printed


def removed_file_is_no_conflict(grid):
    grid.script("tidy", f"if [ $1 -le 4 ]; then echo $1 >temp; echo >>temp; else {HOLD}; rm -f temp; fi")
    grid.type("infinity submit --array 1-8 ./tidy {}")
    grid.await_held(4)
    await_value(lambda: len(grid.read_all("**/temp")), 4)
    grid.finish("tidy-1")
    expect(grid.read_all("**/temp"), {})


def retry_with_new_limits(grid):
    grid.script("long", "echo >part; sleep 1.5")
    grid.type("infinity run --array 1 --time-limit 1s ./long", status=TASKS_FAILED)
    assert "memory" in grid.type("! infinity job retry --memory 1K long-1 2>&1")
    printed = grid.type("infinity job retry --time-limit 1m --memory 200M long-1 2>&1; infinity job wait long-1")
    assert "It stays as it is: part\n" in printed, printed
    expect(grid.query("job show long-1")["time-limit-us"], 60_000_000)


def retry_uses_changed_directives(grid):
    def write(*directives):
        grid.script("job.sh", "".join(f"#SBATCH {each}\n" for each in directives)
                    + "echo $SLURM_CPUS_PER_TASK >cpus; [ $SLURM_CPUS_PER_TASK = 2 ]")

    write("-c 1", "-t 5")
    grid.type("infinity submit --name edited job.sh; ! infinity job wait edited-1")
    write("-c 2", "-t 7", "--array=1-2")
    assert "infinity submit job.sh" in grid.type("! infinity job retry edited-1 2>&1")
    write("-c 2", "-t 7")
    assert "Changed files: job.sh\n" in grid.type("infinity job retry edited-1 2>&1; infinity job wait edited-1")
    expect(grid.read("cpus"), "2\n")
    expect(grid.query("job show edited-1")["time-limit-us"], 420_000_000)


def retry_uses_corrected_lines(grid):
    grid.script("copy", "set -e; cat $1 >out-$2")
    grid.type("echo A >a; echo B >b; printf 'a\\ntypo\\n' >list")
    grid.type("infinity run --each-line list ./copy {} {#}", status=TASKS_FAILED)
    for lines, refusal in ("b\nb\n", "--array 1"), ("a\nb\nb\n", "3 lines instead of 2"):
        grid.write("list", lines)
        printed = grid.type("! infinity job retry copy-1 2>&1")
        assert refusal in printed, printed
    grid.write("list", "a\nb\n")
    assert "Changed files: list\n" in grid.type("infinity job retry copy-1 2>&1; infinity job wait copy-1")
    expect([grid.read("out-1"), grid.read("out-2")], ["A\n", "B\n"])


def retry_of_a_plain_job(grid):
    grid.type("echo 0 >rows; touch gone; infinity run --name before --input . sh -c 'echo 1 >given'")
    grid.script("plain", "set -e; rm gone; cat given >>rows; cat fix")
    grid.type("infinity submit --after before-1 --input . --to . ./plain; ! infinity job wait plain-1")
    assert "cannot retry" in grid.type("mv plain away; ! infinity job retry plain-1 2>&1; mv away plain")
    printed = grid.type("touch fix; infinity job retry plain-1 2>&1; infinity job wait plain-1")
    assert "Changed files: fix\n" in printed, printed
    expect(grid.read("rows"), "0\n1\n1\n")


def companions_are_sent(grid):
    grid.type("mkdir ../reads; cd ../reads; touch a.bam a.bam.bai a.bai a.txt")
    expect(grid.type("infinity run --each '../reads/*.bam' sh -c 'ls \"$(dirname {})\"'").split(),
           ["a.bai", "a.bam", "a.bam.bai"])


def lists_fit_the_disk(grid):
    """A slot gets a sixth of its host's disk limit."""
    grid.type("infinity host set --disk 1800M", "elm")
    grid.type("mkdir in; truncate -s 130M in/1 in/2 in/3")
    grid.script("sent", f"{HOLD}; find i[n] -type f | wc -l")
    options = "--host elm --array %1 --each 'in/*' ./sent"
    await_value(lambda: json.loads(grid.type(f"infinity submit --dry-run --json {options}"))["plan"]["unattended-bytes"],
                300 << 20)
    grid.type(f"infinity submit {options}")
    grid.finish("sent-1")
    expect(grid.type("infinity job log sent-1").split(), ["2", "2", "1"])


def one_row_and_one_bill(grid):
    lists = ["jobs --all", "results", "credits history"]
    grid.await_settled()
    lengths, balance = [len(grid.query(name)) for name in lists], grid.query("credits")["balance"]
    options = "--name billed --time-limit 10s --array 1-8 sleep 0.0{}"
    printed = grid.type(f"infinity run --dry-run {options} 2>&1; infinity run {options}")
    grid.await_settled()
    job = grid.query("job show billed-1")
    expect([len(grid.query(name)) - 1 for name in lists], lengths)
    expect(balance - grid.query("credits")["balance"], job["spent"])
    expect(grid.query("credits history")[0]["amount"], -job["spent"])
    maximum = float(re.search(r"at most ([\d,.]+)", printed)[1].replace(",", ""))
    assert 0.36 / 2 * CREDIT <= job["spent"] <= job["worst-case"] <= (maximum + 1) * CREDIT, (job, printed)


def plain_job_has_one_task(grid):
    grid.script("single", "echo out; exit 7")
    grid.type("infinity run --host elm ./single", status=7)
    expect([(task["index"], task["state"], task["host"], task["exit-status"])
            for task in grid.query("job tasks single-1 --failed")], [(1, "failed", "elm", 7)])
    expect(grid.type("infinity job log single-1_1"), "out\n")
    assert "has no task 2" in grid.type("! infinity job log single-1_2 2>&1")


def percent_limits(grid):
    grid.script("timed", "echo $(date +%s%N) 1; sleep 2; echo $(date +%s%N) -1")
    events = sorted(grid.type("infinity run --array 1-14%3 ./timed").splitlines())
    changes = [int(event.split()[1]) for event in events]
    expect((len(events), max(sum(changes[:i]) for i in range(len(changes)))), (28, 3))


def serial_tasks_share_files(grid):
    """The owner's pause moves the chain to the other host."""
    grid.write("chain", "0\n")
    grid.script("step", f"set -e; [ $1 != 3 ] || {HOLD}; echo $1 $(cat chain) >new; mv new chain; touch $1.out; echo *.out")
    grid.type("infinity submit --array 1-5%1 ./step {}")
    [task] = grid.await_held(1)
    grid.type("infinity host pause --stop", task.host)
    grid.await_held(0, task.host)
    grid.finish("step-1")
    grid.type("infinity host resume", task.host)
    grid.set_hosting(task.host, True)
    expect(grid.read_all("**/chain"), {"chain": "5 4 3 2 1 0\n"})
    expect(grid.type("infinity job log step-1_5"), "1.out 2.out 3.out 4.out 5.out\n")
    first, _perhaps_saved, *rest = grid.tasks("step-1", "host")
    assert first == task.host and task.host not in rest, (first, rest)


def cancel_tasks(grid):
    write_task(grid, "some", HOLD)
    grid.type("infinity submit --array 1-12 ./some {}")
    running = grid.await_held(4)
    grid.type(f"infinity job cancel some-1_{running[0].index} 'some-1_[11-12]'")
    await_value(lambda: [task for task in grid.held() if task in running], running[1:])
    grid.finish("some-1", TASKS_FAILED)
    expect(grid.count("some-1", "cancelled"), 3)
    check_outputs(grid, "some-1", [i for i in numbers(1, 10) if i != running[0].index])


def cancel_array(grid):
    write_task(grid, "all", f"[ $1 -le 4 ] || {HOLD}")
    grid.type("infinity submit --array 1-12 ./all {}")
    grid.await_held(4)
    assert "is an array" in grid.type("! infinity job extend all-1 1m 2>&1")
    assert "dependencies" in grid.type("infinity submit --name next --after all-1 true 2>&1; infinity job cancel next-1")
    printed = grid.type("infinity job cancel all-1 2>&1")
    assert "4 of 12 done, 8 cancelled" in printed and "job retry all-1" in printed, printed
    await_value(lambda: grid.query("job show all-1")["state"], "cancelled")
    expect(grid.held(), [])
    check_outputs(grid, "all-1", numbers(1, 4))
    grid.type("infinity job retry all-1")
    grid.finish("all-1")
    check_outputs(grid, "all-1", numbers(1, 12))


def build_ranks(grid):
    shutil.copy(SCRIPTS / "ranks.c", grid.folder)
    grid.type("mpicc -fopenmp -o ranks ranks.c")


def tasks_with_several_cores(grid):
    build_ranks(grid)
    grid.script("job.sh", "#SBATCH --array=1-3 --cpus-per-task=2 -o %a.out\necho $SLURM_CPUS_PER_TASK; srun ./ranks")
    grid.type("infinity run job.sh")
    expect(grid.read_all("*.out"), {f"{i}.out": "2\ntogether: 1\nthreads: 2\n" for i in numbers(1, 3)})
    expect(grid.type("infinity run -n 2 --array 1-3 ./ranks"), "together: 2\nthreads: 2\n" * 3)


def tasks_on_several_hosts(grid):
    build_ranks(grid)
    expect(grid.type("infinity run -n 4 --array 1-3 ./ranks"), "together: 4\nthreads: 4\n" * 3)
    grid.script("job.sh", "#SBATCH --array=1-3 -N 2 -n 2 -o %a.out\nmpirun ./ranks\n"
                "srun sh -c 'echo $INFINITY_HOST $SLURM_ARRAY_TASK_ID' | sort")
    grid.type("infinity run job.sh")
    expect(grid.read_all("*.out"), {f"{i}.out": f"together: 2\nthreads: 2\nash {i}\nelm {i}\n" for i in numbers(1, 3)})


def max_fails(grid):
    grid.script("broken", f"[ $1 -le 3 ] || {HOLD}; exit 1")
    grid.type("infinity run --array 1-100 --max-fails 3 ./broken {}", status=TASKS_FAILED)
    expect(grid.query("job show broken-1")["cause"]["code"], "too-many-fails")
    expect(grid.tasks("broken-1", "state"), ["failed"] * 3 + ["cancelled"] * 97)
    expect(grid.held(), [])


def stops_keep_unsaved_tasks(grid):
    grid.script("brief", "sleep 0.3; [ $1 != 8 ] || sleep 1.5; [ $1 != 7 ]")
    grid.type("infinity run --array 1-99%1 --max-fails 1 ./brief {}", status=TASKS_FAILED)
    expect(grid.tasks("brief-1", "state")[:7], ["done"] * 6 + ["failed"])
    grid.type("infinity submit --name steady --array 1-999%1 sleep 0.2")
    await_value(lambda: grid.count("steady-1", "done") >= 10, True)
    n_done = grid.count("steady-1", "done")
    grid.type("infinity job cancel steady-1")
    await_value(lambda: grid.query("job show steady-1")["state"], "cancelled")
    assert grid.count("steady-1", "done") >= n_done


def separate_folders_deliver_early(grid):
    grid.script("apart", "sleep 0.5; echo >$1.out")
    grid.type("infinity submit -n 4 --separate-folders --array 1-999 ./apart {}")
    await_value(lambda: bool(grid.read_all("**/1.out")), True)
    grid.type("infinity job cancel apart-1")
    grid.await_settled()


def check_only_failure(grid, job, index, reason):
    tasks = [task for task in grid.query(f"job tasks {job}") if task["state"] != "done"]
    assert [(task["index"], task["state"], reason in task["reason"]) for task in tasks] == [(index, "failed", True)], tasks


def time_limit_is_per_task(grid):
    grid.script("slow", f"sleep 0.5; [ $1 != 2 ] || {HOLD}")
    grid.type("infinity run --array 1-32 --time-limit 3s ./slow {}", status=TASKS_FAILED)
    check_only_failure(grid, "slow-1", 2, "time limit")


def task_over_its_memory(grid):
    write_task(grid, "hungry", "[ $1 != 6 ] || dd if=/dev/zero of=/dev/null bs=300M || exit")
    grid.type("infinity run --array 1-12 --memory 100M ./hungry {}", status=TASKS_FAILED)
    check_only_failure(grid, "hungry-1", 6, "needed more than 100 MiB")
    check_outputs(grid, "hungry-1", [i for i in numbers(1, 12) if i != 6])


def progress_line(grid):
    grid.script("nap", "sleep 0.5")
    grid.type("TERM=xterm script -qec 'stty cols 120; infinity run --array 1-24 ./nap' ../terminal")
    lines = (grid.folder / "../terminal").read_bytes().split(b"\n")
    expect(sum(bool(re.search(rb"\d+ of 24 done, [^\r]* left", line)) for line in lines), 1)


def owner_stops(grid):
    write_task(grid, "stopped", f"[ $1 -le 4 ] || {HOLD}")
    grid.type("infinity submit --array 1-12 ./stopped {}")
    grid.await_held(4)
    grid.type("infinity host pause --stop", "elm")
    grid.await_held(0, "elm")
    grid.finish("stopped-1")
    grid.type("infinity host resume", "elm")
    grid.set_hosting("elm", True)
    check_outputs(grid, "stopped-1", numbers(1, 12))
    hosts = grid.tasks("stopped-1", "host")
    expect((hosts[:4].count("elm"), hosts[4:].count("elm")), (2, 0))


def hosts_join(grid):
    """Both a new member and the submitter take tasks from the lists of the busy slots."""
    write_task(grid, "wide", HOLD)
    grid.type("infinity submit --array 1-24 ./wide {}")
    grid.await_held(4)
    grid.join("fir")
    grid.await_held(6)
    grid.type("infinity host set --slots 1; infinity host start")
    grid.await_held(7)
    grid.finish("wide-1")
    check_outputs(grid, "wide-1", numbers(1, 24))
    expect(set(grid.tasks("wide-1", "host")), {"oak", "elm", "ash", "fir"})
    printed = grid.type("infinity submit --dry-run --array 1 true 2>&1; infinity submit --array 1 true")
    assert "per second" in printed and "Keep it on" not in printed, printed
    for host in "oak", "fir":
        grid.set_hosting(host, False)


def straggler(grid):
    write_task(grid, "uneven", f"[ $1 != 6 ] || {HOLD}")
    grid.type("infinity submit --array 1-12 ./uneven {}")
    [slow] = grid.await_held(1)
    [repeat] = [task for task in grid.await_held(2) if task != slow]
    assert repeat.host != slow.host
    grid.release([repeat])
    grid.type("infinity job wait uneven-1")
    check_outputs(grid, "uneven-1", numbers(1, 12))
    expect((grid.tasks("uneven-1", "host")[5], grid.held()), (repeat.host, []))


def submitter_is_off(grid):
    """The last task of each slot shows that its list is done."""
    write_task(grid, "night", f"if [ $1 -le 4 ] || [ $1 -gt 36 ]; then {HOLD}; else sleep 0.1; fi")
    grid.type("infinity submit --array 1-40 ./night {}")
    first = grid.await_held(4)
    await_value(lambda: grid.count("night-1", "running"), 4)
    grid.control("kill", "oak")
    grid.release(first)
    await_value(lambda: [task.index for task in grid.held("elm", "ash")], numbers(37, 40))
    grid.release(grid.held("elm", "ash"))
    grid.control("boot", "oak")
    # A task that ran again would never be released.
    grid.type("infinity job wait night-1")
    check_outputs(grid, "night-1", numbers(1, 40))


def submitter_stops_before_a_turn(grid):
    write_task(grid, "evening", HOLD)
    printed = grid.type("infinity submit --array 1-4 ./evening {}; infinity daemon stop 2>&1")
    assert "Stopping running jobs" not in printed, printed
    grid.release(grid.await_held(4))
    grid.type("infinity job wait evening-1")
    check_outputs(grid, "evening-1", numbers(1, 4))


def host_loses_power(grid):
    write_task(grid, "lost", f"[ $1 -le 4 ] || [ $INFINITY_HOST = ash ] || {HOLD}")
    grid.type("infinity submit --array 1-12 ./lost {}")
    grid.await_held(2)
    grid.control("kill", "elm")
    grid.type("infinity job wait lost-1")
    grid.control("boot", "elm")
    grid.set_hosting("elm", True)
    grid.await_settled()
    check_outputs(grid, "lost-1", numbers(1, 12))


def host_returns_with_duplicates(grid):
    """Both hosts finish elm's tasks. One of ash's keeps the array running until elm is back."""
    write_task(grid, "twice", HOLD)
    grid.type("infinity submit --array 1-4 ./twice {}")
    grid.await_held(4)
    await_value(lambda: grid.count("twice-1", "running"), 4)
    last = grid.held("ash")[0]
    grid.control("cut", "elm")
    await_value(lambda: grid.release(task for task in grid.held() if task.index != last.index)
                or len(grid.read_all("*.out")), 3)
    grid.control("heal", "elm")
    grid.await_agreement()
    grid.finish("twice-1")
    grid.await_settled()
    check_outputs(grid, "twice-1", numbers(1, 4))


def await_reason(grid, job, pattern):
    poll(lambda: re.fullmatch(pattern, grid.query(f"job show {job}")["reason"]), lambda: grid.query(f"job show {job}"))


def resume(grid, host):
    grid.type("infinity host resume", host)
    grid.set_hosting(host, True)


def suspended_tasks_move(grid):
    write_task(grid, "frozen", f"[ $1 -le 4 ] || [ $INFINITY_HOST = ash ] || {HOLD}")
    grid.set_hosting("ash", False)
    grid.type("infinity submit --array 1-12 ./frozen {}")
    grid.await_held(2)
    grid.type("infinity host pause", "elm")
    await_reason(grid, "frozen-1", "2 of 2 cores suspended: elm is paused")
    grid.set_hosting("ash", True)
    grid.type("infinity job wait frozen-1")
    resume(grid, "elm")
    grid.await_settled()
    check_outputs(grid, "frozen-1", numbers(1, 12))


def suspended_run_waits(grid):
    grid.script("waits", HOLD.replace("$SLURM_ARRAY_TASK_ID", "1"))
    grid.type("(infinity run --host elm ./waits; echo status $?) >said 2>&1 &")
    grid.await_held(1)
    grid.type("infinity host pause", "elm")
    await_reason(grid, "waits-1", "suspended: elm is paused")
    before = grid.query("job show waits-1")
    assert "job waits-1 is suspended" in grid.type("! infinity job exec waits-1 true 2>&1")
    poll(lambda: grid.query("job show waits-1").get("suspended-us", 0) > before.get("suspended-us", 0) + 3_000_000,
         lambda: "the suspended time does not grow")
    expect(grid.query("job show waits-1")["spent"], before["spent"])
    resume(grid, "elm")
    poll(lambda: "Resumed." in grid.read("said"), lambda: grid.read("said"))
    grid.finish("waits-1")
    poll(lambda: "status 0" in grid.read("said"), lambda: grid.read("said"))
    assert "Suspended: elm is paused." in grid.read("said"), grid.read("said")


def suspended_job_moves(grid):
    """The pause is known to last, so the job moves as soon as another host is free."""
    grid.script("moves", "trap 'echo saved >state; kill $!; exit 1' TERM\n[ -e state ] || { sleep 1h 1 & wait; }")
    grid.set_hosting("ash", False)
    grid.type("infinity submit --requeue ./moves")
    grid.await_held(1)
    grid.type("infinity host pause 2h", "elm")
    await_reason(grid, "moves-1", "suspended: elm is paused; moves when other hosts are free")
    grid.set_hosting("ash", True)
    grid.type("infinity job wait moves-1")
    job = grid.query("job show moves-1")
    expect((job["attempt"], job["hosts"], grid.read("state")), (2, ["ash"], "saved\n"))
    assert "infinity: suspended: elm is paused" in grid.type("infinity job log moves-1 2>&1")
    resume(grid, "elm")


def silent_host_is_kept_until_others_are_free(grid):
    grid.script("kept", "[ $INFINITY_HOST = ash ] || sleep 1h 1")
    grid.set_hosting("ash", False)
    grid.type("infinity host set --submitter-timeout 1s", "elm")
    grid.type("infinity submit ./kept")
    grid.await_held(1)
    await_value(lambda: grid.query("job show kept-1")["spent"] > 0, True)
    grid.control("cut", "elm")
    await_reason(grid, "kept-1", "waiting for elm.*")
    time.sleep(8)  # The host must not be given up after its grace period.
    expect(grid.query("job show kept-1")["attempt"], 1)
    grid.set_hosting("ash", True)
    grid.type("infinity job wait kept-1")
    grid.control("heal", "elm")
    grid.await_agreement()
    grid.type("infinity host set --submitter-timeout 60s", "elm")
    grid.await_settled()


def start_night(grid, name, options):
    """Switches oak off while elm holds the first task of an array in one slot."""
    grid.set_hosting("ash", False)
    grid.await_settled()
    grid.type(f"infinity submit --input . {options} ./{name} {{}}")
    first = grid.await_held(1)
    await_value(lambda: grid.count(f"{name}-1", "running"), 1)
    grid.control("kill", "oak")
    grid.release(first)


def await_task(grid, index):
    await_value(lambda: [task.index for task in grid.held("elm")], [index])
    return grid.held("elm")


def night_with_a_hungry_task(grid, name="greedy"):
    """The killed task also damages inputs and earlier outputs."""
    grid.type("mkdir gone; echo 1 | tee input gone/file")
    write_task(grid, name, f"""set -e; case $1 in
1) rm -r gone; ln -s input link; {HOLD};;
13) rm input 1.out link; echo >2.out; dd if=/dev/zero of=/dev/null bs=300M || true;;
16) test ! -e gone; grep -q 1 link; {HOLD};;
esac""")
    start_night(grid, name, "--memory 100M --array 1-16%1")
    grid.release(await_task(grid, 16))
    grid.control("boot", "oak")
    grid.type(f"infinity job wait {name}-1", status=TASKS_FAILED)
    grid.set_hosting("ash", True)
    check_only_failure(grid, f"{name}-1", 13, "needed more than 100 MiB")
    check_outputs(grid, f"{name}-1", numbers(1, 12) + numbers(14, 16))
    assert "of discarded work" in grid.type(f"infinity job show {name}-1")


def night_with_mounted_inputs(grid):
    grid.type("head -c 17M /dev/zero >large")
    night_with_a_hungry_task(grid, "mounted")


def finish_on_ash(grid, job, n_tasks):
    """Returns how many tasks elm has kept. The others run on ash."""
    grid.type("infinity host stop", "elm")
    grid.type("infinity host start", "ash")
    grid.control("boot", "oak")
    grid.finish(job)
    grid.set_hosting("elm", True)
    check_outputs(grid, job, numbers(1, n_tasks))
    return grid.tasks(job, "host").count("elm")


def night_with_a_power_failure(grid):
    """Task 13 lasts until a checkpoint is due, unless the disk is very slow."""
    write_task(grid, "dark", f"case $1$INFINITY_HOST in 1elm|14elm) {HOLD};; 13elm) sleep 4;; esac")
    start_night(grid, "dark", "--array 1-20%1")
    await_task(grid, 14)
    report = grid.type(f"cat {STATE_DIR}/leases/*/spool | grep -aoE '@task (end|save)'", "elm")
    grid.control("kill", "elm")
    grid.control("boot", "elm")
    expect(finish_on_ash(grid, "dark-1", 20), report[:report.rindex("save")].count("end"))


def night_at_the_disk_limit(grid):
    write_task(grid, "bulky", f"""case $1$INFINITY_HOST in
1elm) {HOLD};;
6elm) head -c 80M /dev/urandom >huge; {HOLD};;
esac; head -c 1M /dev/urandom >$1.dat""")
    grid.type("infinity host set --disk 64M", "elm")
    start_night(grid, "bulky", "--no-software --array 1-8%1")
    await_value(lambda: grid.type(f"find {STATE_DIR}/leases -maxdepth 2 -name job || true", "elm"), "")
    assert 1 <= finish_on_ash(grid, "bulky-1", 8) <= 5
    expect((len(list(grid.folder.glob("*.dat"))), grid.read_all("huge")), (8, {}))
    grid.type("infinity host set --disk 10G", "elm")


def checkpoints_arrive_early(grid):
    """Each slot continues its rows and its scratch file, and removes a file that was delivered."""
    write_task(grid, "early", f"echo $1 >>new; echo $1 >scratch; rm -f *.last; echo >$1.last; [ $1 -le 4 ] || {HOLD}")
    grid.type("infinity submit --array 1-12 ./early {}")
    held = grid.await_held(4)
    await_value(lambda: len(grid.read_all("*.out")), 4)
    grid.control("kill", "oak")
    grid.control("boot", "oak")
    expect(grid.count("early-1", "done"), 4)
    assert set(held) <= set(grid.held())
    grid.finish("early-1")
    check_outputs(grid, "early-1", numbers(1, 12))
    expect((sorted(map(int, grid.read("new").split())), grid.read_all("[1-4].last")), (numbers(1, 12), {}))


def start_endless_array(grid, name):
    """Returns once all slots work on lists that would take hours. The first task of each turn finds
    no outputs, and prints the time into its own."""
    grid.script(name, "began=$(ls | grep -q out || date +%s.%N); sleep 1; echo $began >$1.out")
    grid.type(f"infinity submit --array 1-40000 ./{name} {{}}")
    await_value(lambda: grid.count(f"{name}-1", "running"), 4)


def cancel_endless_array(grid, name):
    await_value(lambda: grid.count(f"{name}-1", "running"), 4)
    grid.type(f"infinity job cancel {name}-1")
    await_value(lambda: grid.query(f"job show {name}-1")["state"], "cancelled")
    expect(len(grid.read_all("*.out")), grid.count(f"{name}-1", "done"))


def run_on_all_slots(grid, host):
    """Returns the time at which the job started."""
    grid.type("mkdir ~/mpi; cp ranks ~/mpi; cd ~/mpi; infinity submit --name mpi -n 4 ./ranks", host)
    await_value(lambda: grid.query("job show mpi-1", host)["state"], "done")
    expect(grid.type("infinity job log mpi-1", host), "together: 4\nthreads: 4\n")
    return grid.query("job show mpi-1", host)["started-unix"] / 1e6


def own_job_gets_a_turn(grid):
    build_ranks(grid)
    start_endless_array(grid, "own")
    run_on_all_slots(grid, "oak")
    cancel_endless_array(grid, "own")


def other_user_gets_a_turn(grid):
    """The first outputs arrive while the array runs. That ends no turn. The job arrives after the
    shortest turn, so that the array must yield at once."""
    build_ranks(grid)
    start_endless_array(grid, "other")
    await_value(lambda: len(grid.read_all("[1-4].out")), 4)
    await_value(lambda: grid.count("other-1", "done") >= 40, True)
    await_value(lambda: grid.count("other-1", "running"), 4)
    started = run_on_all_slots(grid, "elm")
    cancel_endless_array(grid, "other")
    turns = [float(text) - started for text in grid.read_all("*.out").values() if text.strip()]
    assert sum(began < 0 for began in turns) == 4, f"no slot may have a second turn before the job: {turns}"


def set_prices(grid, credits):
    for host in "elm", "ash":
        grid.type(f"infinity host set --price {credits}", host)
    grid.await_agreement()
    await_value(lambda: {peer["price"] for peer in grid.query("peers") if peer["name"] in ("elm", "ash")}, {credits * CREDIT})


def small_balance_is_divided(grid):
    """The balance would not cover the time limit of a single task."""
    set_prices(grid, 1000)
    write_task(grid, "costly", HOLD)
    grid.type("infinity submit --max-price 1000 --array 1-8 ./costly {}")
    grid.await_held(4)
    account = grid.query("credits")
    assert 0.4 < account["escrowed"] / account["balance"] < 0.6, account
    grid.finish("costly-1")
    check_outputs(grid, "costly-1", numbers(1, 8))
    set_prices(grid, 1)


def maximum_cost_binds(grid):
    write_task(grid, "bound", "")
    grid.set_hosting("elm", False)
    grid.type("infinity submit --host elm --time-limit 10s --retries 0 --array 1-2 ./bound {}")
    grid.type("infinity host set --price 1000; infinity host start", "elm")
    set_prices(grid, 1000)
    poll(lambda: grid.query("job show bound-1").get("cause", {}).get("code") == "above-max-cost",
         lambda: grid.query("job show bound-1"))
    expect(grid.query("job show bound-1")["spent"], 0)
    set_prices(grid, 1)
    grid.type("infinity job wait bound-1")
    check_outputs(grid, "bound-1", [1, 2])


def new_sandbox_stays_frozen(grid):
    """Without cgroups, files that the host writes count toward the memory limit of a frozen task."""
    def list_stopped():
        return [int(pid) for pid in grid.type("pgrep --runstates T || true", "elm").split()]

    grid.type("mount -t tmpfs -o ro tmpfs /sys/fs/cgroup", "elm")
    grid.script("wait", f": >/tmp/filler; {HOLD}")
    grid.type("infinity submit --no-software --host elm --memory 64M --retries 0 --array 1-2%1 ./wait")
    task, = grid.await_held(1)
    grid.type("infinity host pause", "elm")
    poll(lambda: int(task.pid) in list_stopped(), list_stopped)
    grid.type(f"head -c 100M /dev/zero 1<>/proc/{task.pid}/root/tmp/filler || true", "elm")
    poll(lambda: int(task.pid) < max(list_stopped(), default=0), list_stopped)
    expect(grid.held(), [])
    grid.type("infinity host resume; umount /sys/fs/cgroup", "elm")
    grid.finish("wait-1", status=TASKS_FAILED)
    expect(grid.tasks("wait-1", "state"), ["failed", "done"])


def tasks_have_answers(grid):
    grid.script("task", """case $1 in
  1) echo working; echo 0.5; echo; echo noise >&2 ;;
  2) echo '@infinity answer 7 the sum'; seq 20000 ;;
  3) seq -s '' 3000 ;;
  5) echo early >&2; exit 2 ;;
  [67]) echo 1; echo "cannot open 'part-$1': no such file" >&2; echo 'Execution halted' >&2; exit 1 ;;
esac""")
    printed = grid.type("infinity run --array 1-7 ./task {} 2>&1 >/dev/null", status=TASKS_FAILED)
    assert "task task-1_6: the program exited with status 1: cannot open 'part-6': no such file.\n" in printed, printed
    grid.type("infinity daemon stop; infinity daemon start")
    long_number = "".join(map(str, numbers(1, 3000)))[:197] + "…"
    expect(grid.tasks("", "answer"), ["0.5", "7", long_number, "", "", "", ""])
    expect(grid.tasks("", "reason")[4:6], ["early", "cannot open 'part-6': no such file"])
    assert re.search(r"^ *1 +done .* 0\.5 ", grid.type("infinity job tasks"), re.M)
    await_value(lambda: [peer["hosting"] for peer in grid.query("peers") if peer["name"] in ("elm", "ash")], [True] * 2)


def tasks_are_a_table(grid):
    def read_table(arguments=""):
        return list(csv.DictReader(io.StringIO(grid.type(f"infinity job tasks --csv {arguments}"))))

    grid.write("lines", "".join(f"{mass} {n}\n" for mass in (0.5, -1) for n in (1, 2, 3)))
    grid.script("task", """set -- $1
[ "$*" != '-1 3' ] || { echo '=HYPERLINK("x")' >&2; exit 1; }
echo "energy = $1$2 eV, steps=$2" """)
    grid.type("infinity run -q --each-line lines ./task", status=TASKS_FAILED)
    table = read_table()
    expect([(row["value_1"], row["value_2"], row["energy"], row["steps"]) for row in table[2:5]],
           [("0.5", "3", "0.53", "3"), ("-1", "1", "-11", "1"), ("-1", "2", "-12", "2")])
    expect([row["state"] for row in table], ["done"] * 5 + ["failed"])
    expect([(row["task"], row["failure"]) for row in read_table("--failed")], [("6", "'=HYPERLINK(\"x\")")])
    expect(sorted(path.name for path in grid.folder.iterdir()), ["lines", "task"])
    grid.type("infinity job tasks --csv --json", status=2)

    # This table needs several pages, and none of its tasks can start.
    grid.type("infinity submit --name many --host fir --array 1-25000 true")
    expect([row["task"] for row in read_table("many-1")], list(map(str, numbers(1, 25000))))
    # The default columns are made from fewer keys than others.
    expect(grid.type("infinity jobs --all"), grid.type("infinity jobs --all --columns name,state,progress,time,hosts,note"))
    grid.type("infinity job cancel many-1")


def typo_stops_the_array(grid):
    grid.write("typo.py", "import sys, time\ntime.sleep(0.2)\nopen(f'dta/{sys.argv[1]}')\n")
    printed = grid.type("infinity run --array 1-500 /usr/bin/python3 typo.py {} 2>&1", status=TASKS_FAILED)
    expect(printed.count("Traceback"), 1)
    assert "task typo.py-1_1: the program exited with status 1: FileNotFoundError" in printed, printed
    job = grid.query("job show")
    expect(job["cause"]["code"], "first-tasks-failed")
    assert job["array"]["failed"] >= 10 and job["array"]["cancelled"] > 0, job["array"]

    # A retry runs all tasks anyway.
    grid.write("typo.py", "import os, sys\nos._exit(sys.argv[1] != '500')\n")
    grid.type("infinity job retry; infinity job wait", status=TASKS_FAILED)
    expect((grid.count("", "done"), grid.count("", "failed")), (1, 499))


def slow_success_continues_the_array(grid):
    grid.script("slow", f"[ $1 = 1 ] || exec sh -c 'sleep 0.3; exit 1'\n{HOLD}")
    grid.type("infinity submit --name late --host elm --array 1-40 ./slow {}")
    held = grid.await_held(1)
    poll(lambda: grid.count("", "failed") >= 10 and grid.count("", "running") == 1, lambda: grid.query("job show"))
    grid.release(held)
    grid.finish("late-1", status=TASKS_FAILED)
    expect(grid.tasks("", "state"), ["done"] + ["failed"] * 39)


GROUPS = {
    "basics": [slurm_script, indices_and_variables, hostile_names, files_go_to_one_host, output_is_whole_and_ordered,
               one_row_and_one_bill, failed_tasks_and_retry, plain_job_has_one_task, tasks_have_answers,
               tasks_are_a_table, decimal_ranges, decimals_keep_their_tasks],
    "tasks": [percent_limits, cancel_tasks, cancel_array, tasks_with_several_cores, tasks_on_several_hosts, max_fails,
              time_limit_is_per_task, task_over_its_memory, progress_line, retry_replaces_and_needs_result,
              shell_code_names_files, indices_select_values, other_placeholders, fix_and_retry, retry_with_new_limits,
              retry_of_updated_files, retry_after_a_rollback, retry_keeps_edits, removed_file_is_no_conflict,
              retry_uses_changed_directives, retry_uses_corrected_lines,
              retry_of_a_plain_job, companions_are_sent, lists_fit_the_disk, new_sandbox_stays_frozen,
              typo_stops_the_array, slow_success_continues_the_array],
    "sharing": [own_job_gets_a_turn, other_user_gets_a_turn, small_balance_is_divided, maximum_cost_binds,
                stops_keep_unsaved_tasks, separate_folders_deliver_early],
    "night": [checkpoints_arrive_early, night_with_a_hungry_task, night_with_mounted_inputs, night_with_a_power_failure,
              night_at_the_disk_limit],
    "suspended": [suspended_run_waits, suspended_job_moves, suspended_tasks_move,
                  silent_host_is_kept_until_others_are_free],
    "hosts": [serial_tasks_share_files, owner_stops, straggler, submitter_is_off, submitter_stops_before_a_turn,
              host_loses_power,
              host_returns_with_duplicates, hosts_join],
}

if __name__ == "__main__":
    run_cases(GROUPS, n_hosts=3)
