#!/usr/bin/env python3
"""Checks which folder is a job's project, and the question about other paths.

usage: test-projects.py BUILD-DIR [CASE…]"""

import json
import os
import re
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases
from dht_grid import STATE_DIR

RUN = "infinity run --no-software"


def expect_message(grid, line, text, status=0):
    printed = grid.type(f"{line} 2>&1", status=status)
    assert text in printed, printed
    return printed


def list_sent(grid, arguments, folder="."):
    return json.loads(grid.type(f"cd {folder}; {RUN} --dry-run --json {arguments}"))["files"]


def make_thesis(grid):
    grid.type("mkdir -p ~/labs/raw thesis/.git thesis/data thesis/scripts; echo raw >~/labs/raw/a; echo 1 >thesis/data/x")
    grid.script("thesis/scripts/job.sh", "#SBATCH -o log\ncat ../data/x ~/labs/raw/* >out")


def one_question(grid):
    make_thesis(grid)
    run = "cd thesis/scripts; infinity run job.sh"
    printed = expect_message(grid, "cd thesis/scripts; echo y | infinity run job.sh", "no terminal", status=125)
    assert re.search(r"/thesis +the repository, also what Git ignores: 2 files", printed), printed
    assert re.search(r"~/labs/raw +named in job.sh: 1 file, 4 B", printed), printed
    # An empty line is no answer, and a no is not saved.
    shown = grid.answer("'' n", run, status=125)
    expect((shown.count("[y/n]"), "infinity places add" in shown), (2, True))
    expect(grid.query("jobs --all"), [])

    shown = grid.answer("y", run)
    expect(shown.count("[y/n]"), 1)
    assert f"Sends {grid.folder}/thesis and other paths (3 files, " in shown and ".git" not in shown, shown
    expect(grid.type(f"rm thesis/scripts/out; {run}; cat out"), "1\nraw\n")

    listed = grid.type("cd thesis/scripts; infinity run --dry-run job.sh")
    assert listed.index("APPROVED") < listed.index("SKIPPED") < listed.index("SOFTWARE"), listed
    grid.type("cd thesis/scripts; " + re.search("To withdraw an answer, run: (.*)", listed)[1].replace("PATH", "~/labs/raw"))
    grid.type(run, status=125)


def approval_is_for_one_folder(grid):
    make_thesis(grid)
    grid.answer("y", "cd thesis/scripts; infinity submit job.sh && infinity job wait")
    grid.type("echo ': ~/labs' >>thesis/scripts/job.sh")
    expect(grid.list_offers("job.sh", "cd thesis/scripts"), ["/home/owner/labs"])
    grid.type("cp -a thesis copy; rm -r thesis; mv copy thesis")
    assert f"{grid.folder}/thesis" in grid.list_offers("job.sh", "cd thesis/scripts")


def advice_works(grid):
    make_thesis(grid)
    grid.type("cd thesis/scripts; echo key >key; chmod 600 key; echo env >.env; echo 'cat key .env >>out' >>job.sh")
    command = grid.find_answer(f"cd thesis/scripts; {RUN} job.sh").replace("--leave-out", "--private")
    expect(grid.type(f"cd thesis/scripts; {command}; {RUN} job.sh; cat out"), "1\nraw\nkey\nenv\n")

    grid.type("mkdir p; cd p; echo 2 >own; echo key >key; chmod 600 key")
    grid.script("p/sim", "cat own key >out")
    command = grid.find_answer(f"cd p; {RUN} ./sim").replace("--leave-out", "--private")
    expect(grid.type(f"cd p; {command}; {RUN} ./sim; cat out"), "2\nkey\n")


def large_projects(grid):
    grid.type("mkdir a b; touch a/own b/own; truncate -s 101M a/big")
    expect(grid.find_answer(f"cd a; {RUN} /bin/cp own copy"), f"infinity places add {grid.folder}/a")
    expect(grid.list_offers("--input . cp own copy", "cd a"), [])
    expect(grid.list_offers("--each 'b*' cp own copy", "cd a"), [])
    # Outputs may be what has made it large.
    grid.type(f"cd b; {RUN} /bin/cp own copy; truncate -s 101M big")
    expect(grid.list_offers("cp own copy", "cd b"), [])


def inputs_always_add(grid):
    grid.type("mkdir p; touch outside other p/a p/b p/c p/.hidden p/x.o; echo '*.o' >p/.infinityignore")
    expect_message(grid, f"cd p; {RUN} --input a /bin/cat b", "drop that --input, or add --no-project", status=125)
    expect(list_sent(grid, "--input .hidden --input x.o cat b", "p"), [".hidden", "a", "b", "c", "x.o"])
    expect(list_sent(grid, "--no-project --input a cat b", "p"), ["a", "b"])
    expect([os.path.basename(path) for path in list_sent(grid, "--input ../outside cat ../other", "p")],
           ["a", "b", "c", "outside"])
    expect(grid.type("cd p; infinity run --no-project sh -c 'ls >new'; cat new"), "new\n")


def markers(grid):
    grid.type("mkdir s; touch c s/job")
    expect_message(grid, f"{RUN} /bin/true", "No input files are sent")
    for marker in ".git", ".infinityignore", "pyproject.toml", "pixi.toml", "Makefile":
        grid.write(marker, "")
        assert "c" in list_sent(grid, "true"), marker
        expect(list_sent(grid, "true", "s"), [])
        expect(list_sent(grid, "sh job", "s"), ["c", "s/job"] if marker.startswith(".") else ["job"])
        grid.type(f"rm {marker}")
    grid.type("mkdir -p ~/.git ~/x/s; touch ~/x/c ~/x/s/job")
    expect(list_sent(grid, "sh job", "~/x/s"), ["job"])
    if os.geteuid() == 0:
        grid.type("mkdir .git; chown 1234 .git")
        expect(list_sent(grid, "sh job", "s"), ["job"])


def markers_of_the_wrong_kind(grid):
    """A host can return a folder with the name of a makefile, and its links dangle."""
    grid.type(f"mkdir s; touch c s/job; echo 'mkdir Makefile; touch Makefile/a' | {RUN} /bin/sh; test -d Makefile")
    expect(list_sent(grid, "true"), [])
    grid.type("mkdir pyproject.toml pixi.toml .infinityignore")
    expect(list_sent(grid, "true"), [])
    grid.type("rm -r Makefile .infinityignore; ln -s /dev/null/x Makefile; ln -s /dev/null/x .git")
    expect(list_sent(grid, "true"), [])
    expect(list_sent(grid, "sh job", "s"), ["job"])
    grid.type("rm Makefile; ln -s c Makefile")
    assert "c" in list_sent(grid, "true")

    # A directive may name an environment, which is sent with its private files.
    grid.type("mkdir -p a/pyvenv.cfg b; touch b/conda-meta")
    for folder in "a", "b":
        grid.script("job", f"#INFINITY --with ./{folder}")
        expect_message(grid, "infinity run --dry-run ./job", "on the command line", status=125)


def paths_that_are_never_offered(grid):
    grid.type("mkdir -p ~/.ssh ~/.config/gh ~/data ignored .git; touch ~/.ssh/id ~/.bashrc /tmp/loose ignored/a .git/HEAD")
    grid.write(".infinityignore", "ignored\n")
    grid.script("job.sh", f"#SBATCH -o log\n. ~/.bashrc\nls ~ ~/ ~/.ssh/id ~/.config ~/missing {STATE_DIR}/results /etc/passwd "
                          "/usr/share /tmp /tmp/loose /scratch / /home ignored/a .git/HEAD ~/data")
    expect(grid.list_offers("job.sh"), ["/home/owner/data", "/tmp/loose"])


def scratch_is_not_special(grid):
    """A folder there is offered, reported as missed, and written back."""
    grid.type("touch .infinityignore; mkdir /tmp/ada-scratch; cd /tmp/ada-scratch; mkdir in other; echo 7 >in/a; touch other/b")
    grid.script("job.sh", "cat /tmp/ada-scratch/in/a >/tmp/ada-scratch/in/out; "
                          "cat $(echo /tmp /ada-scratch/other/b | tr -d ' '); ls /tmp/ada-scratch/in; echo")
    expect(grid.list_offers("./job.sh"), ["/tmp/ada-scratch/in"])
    printed = grid.answer("y", "infinity run ./job.sh")
    assert "looked for /tmp/ada-scratch/other" in printed, printed
    expect(grid.type("cat /tmp/ada-scratch/in/out; rm -r /tmp/ada-scratch"), "7\n")


def file_of_another_repository(grid):
    """The program includes its neighbors. One question also covers what they need."""
    grid.type("mkdir -p p model/.git model/src lone sources/util; touch p/.infinityignore lone/a sources/util/__init__.py")
    grid.write("model/src/main.py", "import os, util; print(open(os.path.dirname(__file__) + '/' + 'inc' + 'luded').read())")
    grid.write("model/src/included", "computed")
    grid.write("model/secrets.yaml", "")
    first = f"cd p; export PYTHONPATH={grid.folder}/sources"
    command = "python3 ../model/src/main.py ../lone/a"
    expect(grid.list_offers(command, first),
           [f"{grid.folder}/{name}" for name in ("lone/a", "model", "model/secrets.yaml", "sources/util")])
    grid.answer("l", f"{first}; infinity run {command}")
    expect(grid.type(f"{first}; infinity run -q {command}"), "computed\n")


def other_ways_to_name_a_path(grid):
    grid.type("mkdir -p ~/store/many ~/store/set p/.git; cd ~/store; touch a b c d set/1; cd many; touch $(seq 20)")
    grid.write("p/sim.py", "import os\nopen(os.path.expanduser('~/store/a'))\n")
    grid.script("p/vars.sh", 'top=$HOME/store\ncat "$top/b" "$top/set/$1"')
    grid.type("cd p; ls -d ~/store/many/* >list; mkdir links; ln -s ~/store/c links/c")
    store = "/home/owner/store"
    expect(grid.list_offers("python3 sim.py", "cd p"), [f"{store}/a", f"{store}/c"])
    expect(grid.list_offers("./vars.sh", "cd p"), [store])
    expect(grid.list_offers("--each-line list cat", "cd p"), [f"{store}/c", f"{store}/many"])
    expect(grid.list_offers("cat ~/store/d ~/store/set", "cd p"), [f"{store}/c", f"{store}/d", f"{store}/set"])
    expect_message(grid, f"cd p; {RUN} --no-project /bin/cat ~/store/set links/c",
                   f"add --input '{store}/set' --input '{store}/c'", status=125)


def links_stay_links(grid):
    grid.type("mkdir -p ~/disk/data p; echo 1 >~/disk/data/a; ln -s disk ~/alias; ln -s ~/disk/data p/data")
    grid.script("p/sim", "readlink -f data; cat data/a ~/alias/data/a")
    grid.answer("y", f"cd p; {RUN} ./sim")
    expect(grid.type(f"cd p; {RUN} ./sim"), "/home/owner/disk/data\n1\n1\n")
    expect(grid.type(f"cd p; {RUN} --each 'data/*' /bin/cat"), "1\n")
    expect_message(grid, f"cd p; {RUN} --no-project --each 'data/*' /bin/cat", "links to '/home/owner/disk/data/a'", status=125)


def retries_ask_too(grid):
    grid.script("job", "exit 1")
    grid.type(f"mkdir -p ~/later; echo 1 >~/later/a; {RUN} --name again ./job", status=1)
    grid.script("job", "cat ~/later/a >out")
    expect_message(grid, "infinity job retry again-1", "~/later/a", status=1)
    grid.answer("y", "infinity job retry again-1 && infinity job wait again-1")
    expect(grid.read("out"), "1\n")


def unprintable_names(grid):
    grid.type(r"""mkdir a b; touch .infinityignore a/Icons b/cafe "a/$(printf 'Icon\r')" """)
    assert "\na/Icon" in grid.type(f"{RUN} --dry-run /bin/true").split("SKIPPED")[1]
    expect(list_sent(grid, "true"), ["a/Icons", "b/cafe"])
    for name in r"Icon\r", r"caf\351", r"#1 [\342\200\213]":
        grid.type(f"""name=$(printf '{name}'); echo 1 | tee "a/$name" >"b/$name" """)
        refusal = grid.type(f"{RUN} /bin/true 2>&1", status=125)
        assert "cannot send 2 inputs" in refusal, refusal
        grid.write(".infinityignore", grid.read(".infinityignore") + refusal.split(".infinityignore: ")[1])
        expect(list_sent(grid, "true"), ["a/Icons", "b/cafe"])
    grid.type(r"""ln -s cafe "b/$(printf 'link\r')" """)
    assert "cannot send input '" in grid.type(f"{RUN} /bin/true 2>&1", status=125)


def pattern_sends_the_project(grid):
    grid.type("mkdir 'a [1]'; cd 'a [1]'; seq 2 >a.dat; seq 3 >b.dat; echo secret >.env")
    expect(grid.type(f"cd 'a [1]'; {RUN} -q /bin/sh -c 'cat a.dat *.dat | wc -l'"), "7\n")
    expect(list_sent(grid, "sh -c 'echo $(cat ?.dat)'", "'a [1]'"), ["a.dat", "b.dat"])
    for code in "cat *.csv", "echo $((2 * 3)) $?", "case 1 in *) ;; esac", "ls /usr/*":
        expect(list_sent(grid, f"sh -c '{code}'", "'a [1]'"), [])


def pattern_without_a_project(grid):
    count = "/bin/sh -c 'cat a.dat *.dat | wc -l'"
    grid.type("mkdir 'a [1]'; for d in 'a [1]' ~; do seq 2 >\"$d/a.dat\"; seq 3 >\"$d/b.dat\"; done")
    refusal = expect_message(grid, f"cd 'a [1]'; {RUN} --no-project {count}", "a [1]/b.dat'", status=125)
    assert "a.dat" not in refusal, refusal
    expect(grid.type(f"cd 'a [1]'; {RUN} -q --no-project -i b.dat {count}"), "7\n")

    for code in r"expr 2 \* 3", 'echo "*" $((2 * 3))', "a=*.dat", "[[ a == * ]]", "cd $(mktemp -d); rm *", "ls ?.d*/":
        expect(grid.list_offers(f"bash -c '{code}'", "cd"), [])
    expect(grid.list_offers("--array 1-2 sh -c 'cat {}* $(dirname {})/*'", "cd"), [])
    expect(grid.list_offers("sh -c 'cat ~/?.{dat,csv}'", "cd 'a [1]'"), ["/home/owner/a.dat", "/home/owner/b.dat"])
    expect(grid.list_offers(count, "cd"), ["/home/owner/b.dat"])
    expect(grid.list_offers("bash -c 'files=(none b*.dat)'", "cd"), ["/home/owner/b.dat"])
    for code, offered in [('p="b*.dat"; [ -n "$p" ] && cat $p', ["/home/owner/b.dat"]), ('p="b*.dat"; echo "$p"', []),
                          ("for f in none/*; do echo $(basename $f); done", [])]:
        expect(grid.list_offers(f"sh -c '{code}'", "cd"), offered)
    offers = json.loads(grid.type(f"cd; chmod 600 b.dat; {RUN} --dry-run --json {count}; chmod 644 b.dat"))["offers"]
    expect([offer["kind"] for offer in offers], ["private"])
    grid.answer("y", f'cd; {RUN} /bin/sh -c "cat a.dat *.dat | wc -l >count"')
    expect(grid.type("cat ~/count; rm ~/count ~/?.dat"), "7\n")


def pattern_in_a_parent(grid):
    grid.type("for n in 1 2; do mkdir -p runs/$n; echo $n >runs/$n/out; done; touch runs/1/.infinityignore")
    gather = "/bin/sh -c 'cat ../*/out'"
    expect(grid.list_offers(gather, "cd runs/1"), [f"{grid.folder}/runs/2/out"])
    expect(grid.list_offers("sh -c 'cat ../1/o*; rm -f ../*/none'", "cd runs/1"), [])
    expect(grid.type(f"cd runs/1; {RUN} -q --no-project -i out -i ../2/out {gather}"), "1\n2\n")

    grid.type("for n in $(seq 3 12); do mkdir runs/$n; echo $n >runs/$n/out; done")
    expect(grid.list_offers(gather, "cd runs/1"), [f"{grid.folder}/runs"])
    grid.answer("y", f"cd runs/1; {RUN} {gather}")
    expect(grid.type(f"cd runs/1; {RUN} -q {gather} | sort -n").split(), [str(n) for n in range(1, 13)])

    grid.type("mkdir -p ~/Downloads/sub; cd ~/Downloads; echo a >a.dat; echo b >b.dat; touch other")
    expect(grid.list_offers("sh -c 'cat ../*.dat'", "cd ~/Downloads/sub"),
           ["/home/owner/Downloads/a.dat", "/home/owner/Downloads/b.dat"])
    grid.type("rm -r ~/Downloads")


def pattern_in_a_cycle_of_links(grid):
    grid.type("ln -s . ~/loop1; ln -s . ~/loop2")
    grid.script("job.sh", f"echo ~/{'loop?/' * 35}none")
    expect_message(grid, f"{RUN} ./job.sh", "only a part of")
    grid.type("rm ~/loop?")


def unprintable_outputs(grid):
    grid.script("job", r"""echo $1 >"$(printf 'caf\351.txt')"; d=$(printf '5%%\r'); mkdir "$d"; echo $1 >"$d/$1" """)
    for number in 1, 2:
        expect_message(grid, f"{RUN} ./job {number}", f"not printable UTF-8: 5%25%0D/{number} and caf%E9.txt")
        expect(grid.read("caf%E9.txt"), f"{number}\n")
    expect(grid.type("cat 5%25%0D/*"), "1\n2\n")
    grid.type(f"""{RUN} --array 1-2 /bin/sh -c 'echo {{}} >"$(printf "task{{}}\\t")"'""")
    expect(grid.type("cat task1%09 task2%09"), "1\n2\n")
    assert "renamed" not in grid.type(f"{RUN} /bin/touch a%20b 100% 5%decay 2>&1")


def wait_for_several(grid):
    for status in 0, 3, 4:
        grid.type(f"infinity submit --no-software --name ends{status} /bin/sh -c 'exit {status}'")
    printed = grid.type("infinity job wait ends0-1 ends3-1 ends4-1 ends0-1 2>&1", status=3)
    expect(printed.count("Job ends"), 3)  # each job once
    assert printed.index("Job ends0-1") < printed.index("\n\nWaiting for job ends3-1.") < printed.index("Job ends3-1"), printed
    grid.type("infinity job wait ends0-1 ends0-1")
    refusal = grid.type("infinity job wait ends0-1 absent 2>&1", status=125)
    assert "'absent'" in refusal and "Job ends" not in refusal, refusal


def parent_as_input(grid):
    grid.type("mkdir empty; echo 1 >in")
    grid.type("cd empty; infinity submit --no-software --name first -i .. --array 1-2 /bin/cp ../in ../out{};"
              f"{RUN} --after first-1 -i .. --retrieve sum /bin/sh -c 'cat ../out? >sum'")
    expect(grid.type("cat out2 empty/sum"), "1\n1\n1\n")


def git_head(grid):
    loose, packed, detached = "a" * 40, "b" * 40, "c" * 64
    for name, text in {".git/HEAD": "ref: refs/heads/main", ".git/refs/heads/main": loose, ".git/config": "secret",
                       ".git/packed-refs": f"{'d' * 40} refs/heads/main\n{packed} refs/heads/c++",
                       ".git/worktrees/w/HEAD": "ref: refs/heads/c++", ".git/worktrees/w/commondir": "../..",
                       "w/.git": "gitdir: ../.git/worktrees/w", "d/.git/HEAD": detached, "a": ""}.items():
        grid.write(name, text + "\n")
    for folder, commit in (".", loose), ("w", packed), ("d", detached):
        job = json.loads(grid.type(f"cd {folder}; {RUN} --json /bin/true"))
        expect_message(grid, f"infinity job show {job['name']}", f"Git HEAD: {commit}\n")
        expect(json.loads(grid.type(f"cat '{job['result']}/manifest.json'"))["git-head"], commit)
    expect_message(grid, f"{RUN} -q --dry-run --input .git true", "whole history")
    expect({"a", ".git/HEAD", ".git/config"} & set(list_sent(grid, "--input .git true")), {"a", ".git/HEAD"})


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"all": [one_question, approval_is_for_one_folder, advice_works, large_projects, inputs_always_add,
                       markers, markers_of_the_wrong_kind, paths_that_are_never_offered, scratch_is_not_special, file_of_another_repository,
                       other_ways_to_name_a_path,
                       links_stay_links, retries_ask_too, unprintable_names, unprintable_outputs,
                       pattern_sends_the_project, pattern_without_a_project, pattern_in_a_parent,
                       pattern_in_a_cycle_of_links, wait_for_several, parent_as_input, git_head]}, n_hosts=2)
