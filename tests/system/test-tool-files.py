#!/usr/bin/env python3
"""Checks Git's commit in a job, and caches with a stamp, on hosts that have nothing installed.

usage: test-tool-files.py BUILD-DIR [CASE…]"""

import json
import os
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases
from dht_grid import STATE_DIR

GIT = "git -c user.name=Ann -c user.email=ann@example.org"
COMMIT = f"git add .; {GIT} commit -qm private-message"
QUERIES = "git rev-parse HEAD --short HEAD; git rev-parse --abbrev-ref HEAD --show-toplevel; git branch --show-current"
# Follows joblib's protocol: only the first call in a process compares the stamp.
CACHE = """f=cache/joblib/f; stamp="# first line: 1 $(cat factor)"
[ ! -e $f/func_code.py ] || [ "$(cat $f/func_code.py)" = "$stamp" ] || rm -r $f
mkdir -p $f; [ -e $f/func_code.py ] || echo "$stamp" >$f/func_code.py
for n; do [ -e $f/$n/out ] || { mkdir $f/$n; echo $((n * $(cat factor))) >$f/$n/out; echo computed; }; cat $f/$n/out; done"""


def create_repository(grid, options=""):
    grid.script("sub/job", f"set -e; {QUERIES}")
    grid.type(f"git init -q -b topic/x {options}; git remote add origin https://private-url.example/r; {COMMIT}")


def expect_local_answers(grid, folder="sub", options=""):
    expect(grid.type(f"cd {folder}; infinity run --input .. {options} ./job"), grid.type(f"cd {folder}; ./job"))


def the_commit_is_known(grid):
    create_repository(grid)
    expect_local_answers(grid)
    expect_local_answers(grid, options="--array 1-1")
    grid.script("ranks", "#SBATCH -N 2 -o log\nsrun git rev-parse HEAD")
    expect(grid.type("infinity run ./ranks >&2; cat log"), grid.type("git rev-parse HEAD") * 2)
    grid.type("git worktree add -q --detach linked; cd linked; touch new; " + COMMIT)
    expect_local_answers(grid, "linked/sub")
    grid.type("touch sub/.infinityignore")
    expect(grid.type("cd sub; infinity run ./job"), grid.type("cd sub; ./job"))


def inputs_may_be_mounted(grid):
    create_repository(grid, "--object-format sha256")
    grid.type("head -c 20M /dev/urandom >large")
    expect_local_answers(grid)


def nested_repositories_have_their_own(grid):
    create_repository(grid)
    grid.type(f"git init -q empty; git init -q lib; cd lib; touch a; {COMMIT}")
    grid.script("nested", "git -C lib rev-parse HEAD && ! git -C empty rev-parse HEAD")
    expect(grid.type("infinity run ./nested"), grid.type("git -C lib rev-parse HEAD"))


def other_queries_fail(grid):
    create_repository(grid)
    grid.script("others", """for query in status diff 'diff --quiet' 'diff HEAD' ls-files 'describe --always' 'log -1' \\
    'rev-list --count HEAD' 'remote get-url origin'; do git $query 2>/dev/null; [ $? -gt 1 ] || echo $query; done""")
    expect(grid.type("infinity run ./others"), "")


def nothing_else_leaves_or_returns(grid):
    create_repository(grid)
    grid.script("search", "git rev-parse HEAD >/dev/null || exit; grep -r 'private-[um]' .git\n"
                          "git config core.pager evil; rm .git/index; echo 1 >out")
    expect(json.loads(grid.type("infinity run --dry-run --json ./search"))["files"], ["search", "sub/job"])
    before = grid.read(".git/config")
    printed = grid.type("infinity run --name search ./search 2>&1")
    assert not any(text in printed for text in ("Warning", "private-", ".git/config")), printed
    expect(grid.read(".git/config"), before)
    expect(grid.type(f"git status --short; find {STATE_DIR}/results/search-1 -name .git"), "?? out\n?? search\n")
    for host in grid.hosts[1:]:
        expect(grid.type(f"grep -rlE 'private-(url|message)' {STATE_DIR} || true", host), "")
    grid.type("infinity run --no-project sub/job", status=128)


def a_retry_sees_no_change(grid):
    create_repository(grid)
    grid.script("fail", "git rev-parse HEAD; exit 3")
    grid.type("infinity submit --name fail ./fail; infinity job wait fail-1", status=3)
    printed = grid.type("infinity job retry fail-1 2>&1; infinity job wait fail-1", status=3)
    assert "No input files have changed" in printed, printed
    assert grid.type("git rev-parse HEAD").strip() in grid.type("infinity job log fail-1")


def a_cache_needs_its_stamp(grid):
    def run(arguments):
        return grid.type(f"infinity run --name memo {arguments}").split()

    grid.script("memo", CACHE)
    grid.write("factor", "2")
    expect(run("./memo 1"), ["computed", "2"])
    run("--array 1-6 ./memo {}")
    expect(grid.read_all("cache/joblib/f/**/[fo]*"), {})

    grid.type("infinity results memo-1 --to . cache cache/joblib/f/func_code.py")
    expect(run("./memo 1 2"), ["2", "computed", "4"])
    expect(run("./memo 2"), ["4"])

    expect(grid.type("./memo 3"), "computed\n6\n")
    grid.write("factor", "10")
    expect(run("./memo 4"), ["computed", "40"])
    grid.type("infinity results memo-5 --force --to . cache cache/joblib/f/func_code.py || true")
    expect(grid.type("./memo 3"), "computed\n30\n")


def the_code_may_change_meanwhile(grid):
    grid.script("memo", f'[ -z "$INFINITY_JOB" ] || sleep 1h 1\n{CACHE}')
    grid.type("echo 2 >factor; ./memo 1; infinity submit --name slow ./memo 2")
    grid.await_held(1)
    grid.type("echo 10 >factor; ./memo 1")
    grid.finish("slow-1")
    expect(grid.type("./memo 2"), "computed\n20\n")


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"git": [the_commit_is_known, inputs_may_be_mounted, nested_repositories_have_their_own, other_queries_fail,
                       nothing_else_leaves_or_returns, a_retry_sees_no_change],
               "caches": [a_cache_needs_its_stamp, the_code_may_change_meanwhile]}, n_hosts=3, bare=True)
