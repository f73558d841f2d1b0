#!/usr/bin/env python3
"""Checks that outputs return to the very folders that a job got, and that old versions are kept.

usage: test-returned-outputs.py BUILD-DIR [CASE…]"""

import json
import re
import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, expect, run_cases

RUN = "infinity run --no-software"
SUBMIT = "infinity submit --no-software"


def make_project(grid):
    grid.type("mkdir p data; touch p/.infinityignore; echo 1 >data/x")


def run_script(grid, text, options="", status=0):
    """Runs a script in the project, and returns all that the command printed."""
    grid.script("p/job", text)
    return grid.type(f"cd p; {RUN} {options} ./job 2>&1", status=status)


def find_notice(grid, code):
    """Returns the last job's only notice with this code."""
    [notice] = [notice for notice in grid.query("job show")["notices"] if notice["code"] == code]
    return notice


def list_names(grid, kind):
    return {item["kind"]: item["names"] for item in grid.query("job show")["notice-lists"]}.get(kind)


def sibling_log(grid):
    grid.type("mkdir .git scripts data logs; echo 1 >data/x")
    grid.script("scripts/sibling.sh", "#SBATCH --output=../logs/sibling.out\nmkdir -p ../results\n"
                "cat ../data/x >../results/y\necho finished")
    grid.type(f"cd scripts; {RUN} -i .. sibling.sh")
    expect(grid.type("cat results/y logs/sibling.out; ls scripts"), "1\nfinished\nsibling.sh\n")


def log_in_input(grid):
    make_project(grid)
    printed = run_script(grid, "#SBATCH -o ../data/%x.out -e ../x.err\necho 2 >new; echo done",
                         "--name logger -i ../data --retrieve new")
    assert "does not get the folder of" in printed, printed
    expect(grid.type("cat data/*.out; ls p | grep -c 'slurm-.*-x.err'"), "done\n1\n")


def log_folder_with_symbols(grid):
    grid.script("job.sh", f"#SBATCH -J {grid.folder.name}\n#SBATCH -o {grid.folder.parent}/%x/%u/%x.log\necho done")
    printed = grid.type(f"mkdir $(id -un); {RUN} job.sh 2>&1")
    assert "does not get the folder of" not in printed, printed
    expect(grid.type(f"cat $(id -un)/{grid.folder.name}.log"), "done\n")


def submitit_logs(grid):
    grid.script("job.sh", "mkdir -p multirun/.submitit/7_0; cd multirun/.submitit/7_0\n"
                          "echo 1 | tee 7_0_0_log.out >../7_submission.sh")
    printed = grid.type(f"{RUN} ./job.sh 2>&1")
    assert "Warning" not in printed, printed
    expect(grid.type("find multirun -type f"), "multirun/.submitit/7_0/7_0_0_log.out\n")


def log_in_approved_folder(grid):
    make_project(grid)
    grid.type("ln -s $PWD/data ~/data-link")
    grid.script("p/job", "#SBATCH -o ../data/out -e /home/owner/data-link/err\ncat ../data/*x; ls ../data >&2")
    assert "does not get" not in grid.answer("y", f"cd p; {RUN} ./job")
    grid.type(f"rm data/out; cd p; {RUN} ./job")
    expect(grid.type("cat data/out; grep x data/err; ls p"), "1\nx\njob\n")


def input_folders(grid):
    make_project(grid)
    grid.type("mkdir one; echo 1 >one/file")
    printed = run_script(grid, "echo 2 | tee ../data/x ../data/new ../data/a.py ../one/file ../one/beside",
                         "-q --name writer -i ../data -i ../one/file")
    expect(grid.type("cat data/x data/new one/file; ls data one"), "2\n2\n2\ndata:\nnew\nx\n\none:\nfile\n")
    backups = re.search(r"changed 2 files .*old versions are in (.*)", printed)[1]
    expect(grid.type(f"cat {backups}/outside-workdir$PWD/data/x"), "1\n")
    fetch = re.search(r"one/beside .*\nhint: to deliver it, run: (.*)", printed)[1]
    expect(grid.type(f"{fetch}; cat one/beside"), "2\n")

    grid.type("rm data/new; infinity results writer-1 --to other; test ! -e data/new")
    expect(grid.type("infinity results writer-1 --to p; cat data/new"), "2\n")
    grid.type("infinity results writer-1 --to p $PWD/data/a.py; rm data/a.py")

    run_script(grid, "rm ../data/new ../data/x; touch ../data/later", "-i ../data --to ../other")
    expect(grid.type("ls data"), "new\nx\n")
    run_script(grid, "rm ../data/new ../data/x", "-i ../data")
    expect(grid.type("ls data"), "x\n")


def approved_folders(grid):
    """The script names one folder, and a link leads to the other. The second run has the saved yes."""
    make_project(grid)
    grid.type("mkdir ~/store; echo 1 >~/store/x; ln -s ~/store p/linked")
    grid.script("p/job", "for dir in ../data linked; do echo $1 >$dir/new$1; echo $1 >$dir/x; done")
    expect(grid.answer("y", f"cd p; {RUN} ./job 2").count("[y/n]"), 1)
    expect(grid.type("cat data/* ~/store/* | xargs"), "2 2 2 2\n")
    grid.type(f"cd p; {RUN} ./job 3")
    expect(grid.type("cat data/* ~/store/* | xargs; test -L p/linked"), "2 3 3 2 3 3\n")


def array_in_input_folder(grid):
    make_project(grid)
    run_script(grid, "cd ../data; n=$SLURM_ARRAY_TASK_ID; echo $n >>x; echo $n >out$n; mkdir -p l; ln -s ../x l/$n",
               "-i ../data --array 2-7")
    expect(grid.type("sort data/x | xargs; cat data/out? | xargs; ls data/l | xargs"),
           "1 2 3 4 5 6 7\n2 3 4 5 6 7\n2 3 4 5 6 7\n")
    grid.type(f"cd p; {SUBMIT} --name clash -i ../data --array 1-2 /bin/sh -c "
              f"'{HOLD}; cat ../data/x; echo $SLURM_ARRAY_TASK_ID >../data/x'")
    grid.await_held(2)
    grid.finish("clash-1", status=125)


def moved_folders(grid):
    make_project(grid)
    grid.script("p/job", f"{HOLD.replace('$SLURM_ARRAY_TASK_ID', '1')}; echo 2 | tee out ../data/out")
    for name, options in ("moved", ""), ("gone", "--array 1-1"):
        grid.type(f"cd p; {SUBMIT} --name {name} {options} -i ../data ./job")
        grid.await_held(1)
        grid.type("mv p old; mv data old-data" + ("; mkdir p data" if name == "moved" else ""))
        grid.finish(f"{name}-1", status=125)
        job = grid.query(f"job show {name}-1")
        expect(job["delivery"], "incomplete")
        assert f"run: infinity results {name}-1 --to DIR" in job["notice"], job["notice"]
        expect(grid.type("find . -name out; ls -d p data 2>&- | wc -l"), "2\n" if name == "moved" else "0\n")

        expect(grid.type(f"infinity results {name}-1 --to p; cat p/out"), "2\n")
        expect(grid.query(f"job show {name}-1")["delivery"], "incomplete")
        grid.type(f"infinity results {name}-1 --to p outside-workdir")
        expect(grid.query(f"job show {name}-1")["delivery"], "complete")
        grid.type("rm -rf p data; mv old p; mv old-data data")


def destination_in_moved_project(grid):
    make_project(grid)
    grid.script("p/job", f"{HOLD.replace('$SLURM_ARRAY_TASK_ID', '1')}; echo 2 >out")
    grid.type(f"cd p; {SUBMIT} --name inner --to runs/1 ./job")
    grid.await_held(1)
    grid.type("mv p old; mkdir p")
    grid.finish("inner-1", status=125)
    expect(grid.type("ls -A p"), "")


def paths_from_subfolder(grid):
    grid.type("mkdir .git scripts; echo top >log")
    grid.script("scripts/job", f"echo own >log; touch new.py; {HOLD.replace('$SLURM_ARRAY_TASK_ID', '1')} || true")
    grid.type(f"cd scripts; {SUBMIT} --name below -i .. ./job")
    grid.await_held(1)
    expect(grid.type("for f in log ./log scripts/log ../log; do infinity job get below-1 $f; done"),
           "top\nown\nown\ntop\n")
    grid.finish("below-1")
    expect(grid.type("cd scripts; infinity results below-1 --to . scripts/new.py; ls"), "job\nlog\nnew.py\n")


def project_on_overlay(grid):
    """As in a container, where the first output gives the project a new birth time."""
    grid.type("mkdir -p lower/p upper work merged; touch lower/p/.infinityignore;"
              "mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work overlay merged")
    try:
        grid.type(f"cd merged/p; {SUBMIT} --name layered /bin/sh -c "
                  f"'{HOLD.replace('$SLURM_ARRAY_TASK_ID', '1')}; echo 1 >out'")
        grid.await_held(1)
        grid.type("touch merged/p/first")
        grid.finish("layered-1")
        expect(grid.type("cat merged/p/out"), "1\n")
    finally:
        grid.type("umount -l merged; rm -rf work")


def earlier_results_and_programs(grid):
    make_project(grid)
    grid.type("cp /bin/true p/own")
    run_script(grid, "echo 1 >answer; cp /bin/false tool")
    printed = run_script(grid, "echo 2 >answer; cp /bin/true tool; cp /bin/false own", "-q")
    assert "changed" not in printed, printed
    changed = find_notice(grid, "changed")
    expect(changed["paths"], ["answer", "tool"])
    backups = changed["other-directory"]
    expect(grid.type(f"p/tool; p/own; cat {backups}/answer p/answer"), "1\n2\n")


def current_folder(grid):
    make_project(grid)
    grid.type(f"mkdir p/.work; cd p/.work; {RUN} -i .. /bin/sh -c 'echo 1 >a'; cd ..;"
              f"{RUN} --no-project /bin/sh -c 'echo 2 >b'; cd ../data; {RUN} /bin/sh -c 'echo 3 >c'")
    expect(grid.type("cat p/.work/a p/b data/c"), "1\n2\n3\n")
    assert ".state/x" in run_script(grid, "mkdir .state; touch .state/x")
    grid.type("test ! -e p/.state")


def folders_with_outputs(grid):
    make_project(grid)
    for script, folders in [("mkdir -p out/a out/b; touch out/a/1 out/b/2", ["p/out"]),
                            ("touch ../data/y", ["data"]),
                            ("mkdir plots; touch plots/1 ../data/z", ["data", "p/plots"]),
                            ("mkdir 1 2 3 4; touch 1/x 2/x 3/x 4/x", ["p"]),
                            ("mkdir ~/.tool empty .lint; touch ~/.tool/state .lint/CACHEDIR.TAG", [])]:
        printed = run_script(grid, script, "-i ../data")
        paths = [f"{grid.folder}/{folder}" for folder in folders]
        expect(grid.query("job show")["output-folders"], paths)
        expect(re.findall("Output files are in (.*)", printed), [" and ".join(paths)] if paths else [])
    grid.type("mkdir a b c d e")
    printed = run_script(grid, "touch ../a/x ../b/x ../c/x ../d/x ../e/x", "-i ../a -i ../b -i ../c -i ../d -i ../e")
    expect(grid.query("job show")["output-folders"], [f"{grid.folder}/{name}" for name in "abcde"])
    assert f"{grid.folder}/c and 2 more" in printed, printed
    assert "are in ~/infinity/results/kept-1\n" in run_script(grid, "touch new.py", "--name kept")


def one_reason_for_each_message(grid):
    make_project(grid)
    grid.type("mkdir -p ~/'my p'/ignored; echo ignored >~/'my p'/.infinityignore")
    printed = grid.type(f"cd ~/'my p'; {RUN} --name many /bin/sh -c "
                        "'mkdir ignored; touch ignored/x .h ./-r; for n in $(seq 30); do touch $n.py; done' 2>&1")
    expect(re.findall("Warning: (.*) were not copied to ~/my p: (.*)", printed),
           [("files in unsent folders", "ignored/x."), ("new scripts", "1.py, 10.py, 11.py and 27 more."),
            ("hidden files", ".h."), ("names that start with a dash", "-r.")])
    lists = {item["kind"]: item["names"] for item in grid.query("results many-1")["notice-lists"]}
    expect(len(lists["withheld-code"]), 30)
    expect(grid.query("job show")["notice-lists"], grid.query("results many-1")["notice-lists"])
    copy = re.search("hint: to copy one that you trust, run: (.*) FILE", printed)[1]
    expect(grid.query(copy.removeprefix("infinity ") + " 1.py")["withheld"], [])
    grid.type("ls ~/'my p'/1.py")


def json_has_whole_lists(grid):
    def lists_of(record):
        return {item["kind"]: item["names"] for item in record["notice-lists"]}

    make_project(grid)
    grid.type("""cd p; echo '*.raw' >.infinityignore; touch $(seq -f %g.raw 150)
        mkdir -p ~/own; for name in seq tac nl od; do cp /bin/true ~/own/$name; done
        printf '#!/bin/sh\\n# seq tac nl od\\n' >lists.sh; chmod +x lists.sh""")
    in_project = "cd p; PATH=~/own:$PATH"
    printed = grid.type(f"{in_project} infinity run ./lists.sh 2>&1")
    assert "another version of nl, od, seq and 1 more" in printed, printed
    lists = lists_of(grid.query("job show"))
    expect(lists["other-versions"], ["nl", "od", "seq", "tac"])
    expect(sum(name.endswith(".raw") for name in lists["skipped"]), 150)
    printed = grid.type(f"{in_project} infinity run --dry-run ./lists.sh")
    assert "OTHER VERSIONS\nnl\nod\nseq\ntac\n" in printed, printed


def byproducts_get_no_message(grid):
    make_project(grid)
    for n in 1, 2:
        run_script(grid, f"""mkdir -p ~/.tool .lint cache .snakemake/metadata .snakemake/other
            touch ~/.tool/state .lint/CACHEDIR.TAG .lint/x cache/.gitignore .snakemake/other/x
            echo {n} | tee .snakemake/metadata/x $(mktemp) >$(mktemp -d)/x
            ln -sf /tmp/.cache/tool/log debug.log""")
        expect(grid.query("job show")["notice"], "")
    grid.type("cd p; test ! -e .lint; test ! -e .snakemake/other; test ! -e cache/.gitignore")
    printed = run_script(grid, "mkdir ~/results ~/.ssh; echo 1 | tee ~/results/x ~/.ssh/config >/tmp/table")
    assert "discarded: /tmp/table.\n" in printed and "in the result: ~/.ssh/config.\n" in printed, printed
    assert "wrote 1 file outside its folders" in printed, printed


def size_includes_replaced_files(grid):
    make_project(grid)
    grid.type("head -c 3M /dev/urandom >p/state")
    run_script(grid, "head -c 2M /dev/urandom >state", "--name sized")
    result = grid.query("results sized-1")
    expect(result["size-bytes"], int(grid.type(f"du -s -B1 {result['directory']}").split()[0]))
    assert result["size-bytes"] > 5 << 20, result


def retry_names_one_backup(grid):
    make_project(grid)
    run_script(grid, "echo 1 | tee out >left; exit 1", "--name again", status=1)
    grid.script("p/job", "echo 2 >out")
    grid.type("infinity job retry again-1; infinity job wait again-1")
    notice = grid.query("job show again-1")["notice"]
    assert "old versions" not in notice and "tasks" not in notice, notice
    expect(grid.type(f"cat {find_notice(grid, 'changed')['other-directory']}/out"), "1\n")


def only_originals_are_reported(grid):
    make_project(grid)
    grid.type("echo mine >p/original")
    for n, options in enumerate(["", "", "--array 1", "--array 1"]):
        printed = run_script(grid, f"echo {n} | tee edited original >out", options)
        reported = [["original"], [], ["edited"], []][n]
        expect(re.findall(r"The job changed .*: (.*)\. The old", printed), reported)
        expect(grid.query("job show")["notice"] != "", bool(reported))
        expect(sorted(list_names(grid, "changed")), ["edited", "original", "out"] if n else ["original"])
        if n == 1:
            grid.type("echo mine >p/edited")


def array_reports_an_original_once(grid):
    make_project(grid)
    grid.type("echo mine >p/state")
    printed = run_script(grid, 'if grep mine state; then echo 0 >state; else echo 1 >>state; fi', "--array 1-3%1")
    expect(re.findall(r"The job changed .*: (.*)\. The old", printed), ["state"])
    expect(grid.type("cat p/state"), "0\n1\n1\n")


def appending_is_quiet(grid):
    make_project(grid)
    grid.type("echo header >p/mine.csv")
    for options in "", "", "--array 1-4", "--array 1-4":
        run_script(grid, "date +%N >>mine.csv; date +%N >>new.csv", options)
        expect(grid.query("job show")["notice"], "")
        assert "mine.csv" in (list_names(grid, "changed") or []) + (list_names(grid, "appended") or [])
    expect(grid.type("wc -l <p/mine.csv; wc -l <p/new.csv"), "11\n10\n")


def export_lists_all_files(grid):
    make_project(grid)
    run_script(grid, "mkdir ~/.tool; touch ~/.tool/state .h; echo 1 | tee a b c d >e; ln -s none link", "--name all")
    grid.type("mkdir copy; echo mine | tee copy/a copy/b copy/c >copy/d")
    report = json.loads(grid.type("infinity results all-1 --to copy --json 2>/dev/null", status=125))
    expect((report["conflicts"], report["withheld"]), (list("abcd"), [".h"]))
    expect(report["disabled-links"], [{"name": "link", "target": "none"}])
    assert report["outside"][0].endswith("/.tool/state") and ".tool" not in report["notice"], report
    last = report["notices"][-1]
    expect((last["code"], last["severity"], last["paths"], last["paths-more"]), ("conflicts", "error", list("abc"), 1))
    expect(grid.query("results all-1 --to copy --force")["replaced"], list("abcd"))
    expect([notice["code"] for notice in grid.query("results all-1")["notices"] if notice.get("topic") != "routine"],
           ["disabled-links", "withheld-hidden"])


run_cases({"all": [sibling_log, log_in_input, log_folder_with_symbols, submitit_logs,
                   log_in_approved_folder, input_folders, approved_folders, array_in_input_folder,
                   destination_in_moved_project, paths_from_subfolder, project_on_overlay,
                   moved_folders, earlier_results_and_programs, current_folder, folders_with_outputs,
                   one_reason_for_each_message, json_has_whole_lists, byproducts_get_no_message,
                   size_includes_replaced_files, retry_names_one_backup, only_originals_are_reported,
                   array_reports_an_original_once, appending_is_quiet, export_lists_all_files]}, n_hosts=2)
