#!/usr/bin/env python3
"""Checks the question about the files that a job writes outside its folders.

usage: test-offered-outputs.py BUILD-DIR [CASE…]"""

import json
import re
import sys

sys.dont_write_bytecode = True
from array_grid import add_scratch, expect, run_cases
from dht_grid import STATE_DIR

RUN = "infinity run --no-software"


def list_shown(printed):
    return sorted(re.findall(r"^  (create|replace) +(.*?)  \(", printed, re.MULTILINE))


def find_command(printed):
    (command,) = re.findall(r"run: (infinity results \S+ --deliver.*)", printed)
    return command


def a_yes_delivers(grid):
    grid.type("mkdir ~/graphs; echo old >~/graphs/out.csv; echo secret >~/graphs/other")
    grid.script("plot", "echo new >out.csv; cd $(echo ~); mkdir -p graphs plots/a .tool; cp $OLDPWD/out.csv graphs\n"
                "echo 1 >plots/a/b; chmod 700 plots/a/b; echo 2 >.tool/state")
    shown = grid.answer("y", f"{RUN} ./plot")
    expect(list_shown(shown), [("create", "~/plots/a/b"), ("replace", "~/graphs/out.csv")])
    assert re.search(r"Output files are in .*~/graphs\s+and\s+~/plots/a", shown), shown
    expect(grid.type(f"cat ~/graphs/out.csv {STATE_DIR}/results/plot-1/replaced-inputs/*$HOME/graphs/out.csv; "
                     "stat -c %a ~/plots/a/b; test ! -e ~/.tool"), "new\nold\n644\n")
    job = grid.query("job show plot-1")
    expect([job[key] for key in ("delivery", "delivered-count", "offered-count", "attempt")], ["complete", 3, 0, 1])
    assert re.search(r"Outputs: +3 files, 10 B, copied to .*; 1 more in ", grid.type("infinity job show plot-1"))

    # The yes made no place, and the same files need no second one.
    expect(json.loads(grid.type(f"{RUN} --dry-run --json ./plot"))["files"].count("other"), 0)
    grid.script("peek", "test ! -e $(echo ~)/gra''phs")
    grid.type(f"{RUN} ./peek")
    assert "[y/n]" not in grid.answer("", f"{RUN} ./plot")


def without_a_terminal(grid):
    grid.type("mkdir ~/tables; echo old >~/tables/t")
    grid.script("table", "echo 1 >own; cd $(echo ~); mkdir tables; echo new >tables/t; echo 2 >tables/u")
    printed = grid.type(f"{RUN} ./table 2>&1")
    expect(list_shown(printed), [("create", "~/tables/u"), ("replace", "~/tables/t")])
    details = grid.type("infinity job show table-1")
    assert re.search(r"Outputs: +1 file, 2 B, copied to [^~]*; 2 more in ", details), details
    assert re.search("table-1 .*await your answer", grid.type("infinity jobs --all"))
    assert "table-1 waits for your answer" in grid.type("infinity jobs 2>&1")
    grid.type("infinity daemon stop; infinity daemon start")
    expect(find_command(grid.type("infinity results table-1 2>&1")), find_command(printed))

    # The command counts only for the list that came with it.
    grid.type("echo mine >~/tables/u")
    assert "have changed" in grid.type(f"{find_command(printed)} 2>&1", status=1)
    expect(grid.type("cat ~/tables/*"), "old\nmine\n")
    printed = grid.type("infinity results table-1 --deliver 2>&1", status=1)
    expect(list_shown(printed), [("replace", "~/tables/t"), ("replace", "~/tables/u")])
    grid.type(find_command(printed))
    expect(grid.type("cat ~/tables/*"), "new\n2\n")
    assert "table-1" not in grid.type("infinity jobs 2>&1")


def a_no_is_saved(grid):
    grid.script("notes", "cd $(echo ~); echo $1 >note-$1")
    grid.type("infinity submit --no-software ./notes a")
    shown = grid.answer("n", "infinity job wait notes-1")
    expect(find_command(shown), "infinity results notes-1 --deliver")
    assert "notes-1" not in grid.type("test ! -e ~/note-a; infinity jobs 2>&1")
    assert "[y/n]" not in grid.answer("", "infinity job wait notes-1; infinity results notes-1")
    grid.answer("y", find_command(shown))

    grid.type(f"{RUN} ./notes b; {RUN} ./notes c; infinity results rm notes-3")
    grid.answer("y", "infinity results notes-2")
    expect(grid.type("cat ~/note-*"), "a\nb\n")
    assert "notes-3" not in grid.type("infinity jobs 2>&1")


def changes_during_the_question(grid):
    def answer_after(line):
        grid.converse(lambda _: grid.type(line) + "y\n", "infinity results race-1 --deliver", status=1)

    grid.type("mkdir ~/race ~/elsewhere")
    grid.script("race", "cd $(echo ~); mkdir race; echo 1 >race/a")
    grid.type(f"{RUN} ./race")
    answer_after("echo mine >~/race/a")
    expect(grid.type("cat ~/race/a; rm ~/race/a"), "mine\n")
    answer_after("rmdir ~/race; ln -s elsewhere ~/race")
    expect(grid.type("ls -A ~/elsewhere"), "")


def many_files(grid):
    grid.script("frames", "cd $(echo ~); mkdir -p frames; for i in $(seq 15); do echo $i >frames/$1-$i; done")
    printed = grid.type(f"{RUN} --array 1-3 ./frames {{}} 2>&1")
    expect(list_shown(printed), [])
    assert "wrote 45 files outside" in printed, printed
    grid.answer("y n", find_command(printed))
    grid.type("test ! -e ~/frames")
    expect(len(list_shown(grid.answer("y y y", find_command(printed)))), 45)
    expect(grid.type("ls ~/frames | wc -l"), "45\n")


def awkward_names(grid):
    names = ["a b", "$(touch x)", "it's", "*", "ü", "a\\n", "-1.5.dat", "a  (1 B)"]
    refused = """.hidden w/.hidden/a w/-rf w/a.py w/Makefile w/.git/config w/repo/HEAD w/repo/refs/a w/new/pyvenv.cfg
        bin/a sw/lib/a.dat sw/share/a sw/etc/a env/data R/x86-library/4/p/DESCRIPTION tools/ls modules/p/a.txt
        linked/a w/link w/folder w/file/a w/program w/script dotfiles/rc keys/config state/a
        w/a.c w/a.ipynb w/a.desktop dotfiles/fish""".split()
    grid.type("cd; mkdir -p w/folder sw/bin sw/share env tools real dotfiles keys state; ln -s real linked; "
              "touch w/file env/pyvenv.cfg dotfiles/rc state/identity state/jobs.db real/b; ln -s ../real/b w/link; "
              "echo 1 >w/program; chmod +x w/program; echo '#!/bin/sh' >w/script; ln -s dotfiles/rc .rc; ln -s keys .gnupg; "
              "mkdir -p .config/fish; touch dotfiles/fish; ln -s ~/dotfiles/fish .config/fish/config.fish")
    grid.write("names", "\n".join([f"w/{name}" for name in names] + refused) + "\n")
    grid.script("odd", 'while read -r name; do (cd $(echo ~); mkdir -p "./$(dirname "./$name")"; echo x >"./$name"); done <names\n'
                "cd $(echo ~); echo '#!/bin/sh' >w/new-script; cp /bin/true w/elf; ln -s /etc/passwd w/new-link")
    snapshot = "cd; find . -path ./infinity -prune -o ! -type d -printf '%p %s\\n'"
    before = set(grid.type(snapshot).splitlines())
    printed = grid.type(f"PATH=$PATH:~/tools PYTHONPATH=~/modules {RUN} ./odd 2>&1")
    assert len(list_shown(printed)) == len(names), printed
    assert "outside the job's folders are in the result" in printed, printed
    grid.type(find_command(printed))
    expect(set(grid.type(snapshot).splitlines()) ^ before, {f"./w/{name} 2" for name in names})


def scratch_folders(grid):
    add_scratch(grid)
    user = grid.type("id -un").strip()
    grid.type(f"mkdir -p /scratch/{user} /scratch/group /scratch/in /tmp/in; touch /scratch/in/x /tmp/in/x")
    grid.script("spill", f"cd /scratch; mkdir -p {user}/17 group/new other; echo 1 | tee in/a /tmp/in/a {user}/a {user}/17/a "
                "group/new/a other/a")
    printed = grid.type(f"USER={user} {RUN} -i /scratch/in -i /tmp/in ./spill 2>&1")
    expect(list_shown(printed), [("create", "/scratch/group/new/a"), ("create", f"/scratch/{user}/a")])
    grid.type(find_command(printed))
    expect(set(grid.type("find /scratch /tmp/in -name a").split()),
           {"/scratch/in/a", "/tmp/in/a", "/scratch/group/new/a", f"/scratch/{user}/a"})


def dependent_jobs(grid):
    grid.type("mkdir ~/stage; echo old >~/stage/x")
    grid.script("first", "cd $(echo ~); mkdir stage; echo new >stage/x")
    grid.script("second", 'cat /dev/null "$@"')
    grid.type(f"{RUN} ./first; {RUN} --after first-1 ./second")
    printed = grid.type(f"{RUN} --after first-1 -i ~/stage ./second ~/stage/x 2>&1", status=125)
    assert "infinity results first-1 --deliver" in printed, printed
    grid.answer("y", "infinity results first-1 --deliver")
    expect(grid.type(f"{RUN} --after first-1 -i ~/stage ./second ~/stage/x"), "new\n")


def modes_follow_the_umask(grid):
    grid.script("modes", "umask 077; mkdir $1 ~/$1; touch $1/a ~/$1/a")
    grid.type("infinity daemon stop; umask 077; infinity daemon start")
    for mask, modes in ("022", "755\n644\n"), ("007", "770\n660\n"):
        grid.type(find_command(grid.type(f"umask {mask}; {RUN} --name m{mask} ./modes {mask} 2>&1")))
        grid.type(f"infinity results m{mask} --to copy{mask}")
        for folder in mask, f"~/{mask}", f"copy{mask}/{mask}":
            expect(grid.type(f"stat -c %a {folder} {folder}/a"), modes)
    grid.type("infinity daemon stop; infinity daemon start")


if __name__ == "__main__":
    run_cases({"all": [a_yes_delivers, without_a_terminal, a_no_is_saved, changes_during_the_question, many_files,
                       awkward_names, dependent_jobs, modes_follow_the_umask, scratch_folders]}, 2)
