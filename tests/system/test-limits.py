#!/usr/bin/python3
"""Exceeds each limit in docs/reference/limits.md. The refusal must name the limit, and fit in a cap on memory and
processor time, in the command and in infinityd."""

import pathlib
import re

from array_grid import expect, run_cases

PAGE = pathlib.Path(__file__).parents[2] / "docs/reference/limits.md"
MAX_BYTES = 1 << 30
MAX_CPU_S = 20
RUN = "infinity run --no-project"
ROWS = "infinity run --each-row rows.csv echo"


def repeat(count, words):
    """Returns shell code for `words`, once with each number in place of %g."""
    return f"$(seq -f '{words}' {count})"


# For each item, the shell commands that exceed its limit. Sizes are far above it where a file can be sparse.
EXCESSES = {
    "arguments and variables together": [f"{RUN} echo $(seq 20000)"],
    "variables of `--env`": [f"{RUN} {repeat(1025, '-x V%g=1')} true"],
    "inputs": [f"touch {repeat(1001, 'f%g')}; {RUN} {repeat(1001, '--input f%g')} true"],
    "files in the inputs": [f"mkdir many; mount -t tmpfs tmpfs many; (cd many; seq 250001 | xargs touch); "
                            f"trap 'umount many' EXIT; {RUN} --input many true"],
    "names in the path of an input": [f"d=$(printf 'd/%.0s' $(seq 61)); mkdir -p $d; touch $d/f; {RUN} --input d true",
                                      f"d=$(printf 'd/%.0s' $(seq 61)); mkdir -p $d; touch $d/f; {RUN} --input $d/f true"],
    "that path": [f"d=$(printf '%0250d/' $(seq 13)); mkdir -p $d; touch $d/f; {RUN} --input 0* true"],
    "patterns of `--retrieve`": [f"{RUN} {repeat(65, '--retrieve f%g')} true"],
    "patterns of `--checkpoint-files`": [f"{RUN} {repeat(65, '--checkpoint-files f%g')} true"],
    "entries of `--with`": [f"mkdir {repeat(257, 'f%g')}; {RUN} {repeat(257, '--with ./f%g')} true"],
    "jobs of `--after`": [f"infinity submit {repeat(1001, '--after job-%g')} true"],
    "programs after the first": [f"{RUN} -n 1 true {repeat(17, ': -n 1 true %g')}"],
    "hosts": [f"{RUN} -N 251 true"],
    "slots on one host": [f"{RUN} --slots 1025 true"],
    "retries": [f"{RUN} --retries 1001 true"],
    "time limit": [f"{RUN} --time-limit 31d true", f"{RUN} -t 31-0 true"],
    "name of a job": [f"{RUN} --name $(printf 'n%.0s' $(seq 201)) true"],
    "all options together": [f"seq -f 'h%g' 100000 >hosts; {RUN} --hostfile hosts true"],

    "tasks": [f"{RUN} --array 1-1000001 true", f"{RUN} --array 1-1000000000000 true",
              f"{RUN} --array 0.1-1000000000.0:0.1 echo", f"{RUN} --sweep a=1-1000000000000 echo {{a}}",
              f"{RUN} --sweep a=1-100000 --sweep b=1-100000 echo {{a}} {{b}}",
              "seq 5000000 >lines; infinity run --each-line lines echo",
              "printf '#!/bin/sh\\n#SBATCH --array=1-1000000000000\\n' >job.sh; infinity submit job.sh"],
    "number of a task": [f"{RUN} --array 2147483648 true"],
    "digits of a decimal number in a range": [f"{RUN} --array 0.1-0.2:0.0000000000000000001 echo"],
    "file of `--each-line`": ["truncate -s 1T lines; infinity run --each-line lines echo"],
    "line of that file": ["printf '%09000d' 1 >lines; infinity run --each-line lines echo"],
    "parameters of `--sweep`": [f"{RUN} {repeat(65, '--sweep p%g=1')} echo {repeat(65, '{p%g}')}"],
    "file of `--each-row`": [f"truncate -s 1T rows.csv; {ROWS} {{a}}"],
    "rows of that file": [f"(echo a; seq 100001) >rows.csv; {ROWS} {{a}}"],
    "columns of that file": [f"(seq -s, -f 'c%g' 16385; seq -s, 16385) >rows.csv; {ROWS} {{c1}}"],
    "columns that the command names": [f"(seq -s, -f 'c%g' 65; seq -s, 65) >rows.csv; {ROWS} {repeat(65, '{c%g}')}"],
    "their cells and names in one row": [f"printf 'a\\n%09000d' 1 >rows.csv; {ROWS} {{a}}"],
    "their cells and names in all rows": [f"(echo a; seq -f '%01000g' 2000) >rows.csv; {ROWS} {{a}}"],

    "job script": ["(printf '#!/bin/sh\\n#SBATCH -t 1\\n'; seq -f 'true %g' 500000) >job.sh; infinity submit job.sh",
                   "(echo '#!/bin/sh'; yes true) | infinity slurm sbatch"],
    "`#SBATCH` line": ["printf '#!/bin/sh\\n#SBATCH --comment=%09000d\\n' 1 >job.sh; infinity submit job.sh"],
    "job file": ["truncate -s 1T a.infinity-job; infinity submit a.infinity-job"],
    "file of `--hostfile`": [f"{RUN} --hostfile /dev/zero true", f"truncate -s 1T hosts; {RUN} --hostfile hosts true"],
    "`.infinityignore`": ["truncate -s 1T .infinityignore; touch data; infinity run cat data"],
    "exported identity": ["infinity identity import /dev/zero"],

    "key in the DHT": ["infinity put $(printf '%01025d' 1) value"],
    "value in the DHT": ["infinity put key </dev/zero"],
    "words of a search": ["infinity files search $(seq 17)"],
}


def read_limits():
    rows = re.findall(r"^\| (.+) \| (\d.*) \|$", PAGE.read_text(encoding="utf-8"), re.MULTILINE)
    return {item: limit.replace(",", "") for item, limit in rows}


def names_limit(message, limit):
    """A size may be given in bytes, and then without its unit."""
    number, _, unit = limit.partition(" ")
    plain = int(number) << {"KiB": 10, "MiB": 20}.get(unit, 0)
    return re.search(rf"\b({limit}|{plain})\b", message.replace(",", ""))


def cap_daemon(grid):
    """Limits infinityd to MAX_CPU_S from now."""
    used_s = int(grid.type("ps -o cputimes= -p $(pgrep -xo infinityd)"))
    grid.type(f"prlimit --pid $(pgrep -xo infinityd) --data={MAX_BYTES}: --cpu={used_s + MAX_CPU_S}:")


def refusals_name_their_limits(grid):
    limits = read_limits()
    expect(list(EXCESSES), list(limits))
    daemon = grid.type("pgrep -xo infinityd")
    cases = [(item, line) for item, lines in EXCESSES.items() for line in lines]
    wrong = []
    for number, (item, line) in enumerate(cases):
        grid.use_folder(f"case-{number}")
        cap_daemon(grid)
        printed = grid.type(f"prlimit --pid $$ --data={MAX_BYTES} --cpu={MAX_CPU_S}; ({line}) 2>&1 && echo accepted; true")
        if not names_limit(printed, limits[item]) or "accepted" in printed:
            wrong.append(f"{item}, {limits[item]}: {line}\n{printed[-400:]}")
    assert not wrong, "\n".join(wrong)
    expect(grid.type("pgrep -xo infinityd"), daemon)
    expect(grid.query("jobs --all"), [])
    grid.type("prlimit --pid $(pgrep -xo infinityd) --data=unlimited: --cpu=unlimited:")


def longest_name_gets_its_outputs(grid):
    grid.type(f"infinity run --name {'é' * 100} sh -c 'echo hi >out'")
    expect(grid.read("out"), "hi\n")


def longest_file_name_has_a_conflict_copy(grid):
    name = "é" * 125 + ".txt"
    grid.type(f"infinity run --name long sh -c 'echo theirs >{name}'")
    grid.write(f"other/{name}", "mine\n")
    grid.type("! infinity results long-1 --to other")
    expect(grid.read_all("other/*"), {f"other/{name}": "mine\n", f"other/{'é' * 122}.long-1.txt": "theirs\n"})


def long_script_is_read_or_named(grid):
    grid.write("../outside/data.txt", "42\n")
    late = f"cat {grid.folder.parent}/outside/data.txt"
    comments = ("#" * 99 + "\n") * 30000
    grid.script("long.sh", comments + late)
    expect(grid.list_offers("./long.sh"), [f"{grid.folder.parent}/outside/data.txt"])

    grid.write("table.py", f"{comments * 2}print(42)\n")
    printed = grid.type("infinity run python3 table.py 2>&1")
    assert "42\n" in printed and re.search("only a part of .*table.py.* 4 MiB", printed), printed

    grid.script("archive.sh", "#SBATCH -t 1\necho unpacked; exit\n" + "\0" * (5 << 20))
    assert "only a part" not in grid.type("infinity run archive.sh 2>&1")


run_cases({"limits": [refusals_name_their_limits, longest_name_gets_its_outputs, longest_file_name_has_a_conflict_copy,
                      long_script_is_read_or_named]}, n_hosts=1)
