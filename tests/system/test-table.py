#!/usr/bin/python3
"""Compares the jobs of a project with `infinity table`."""

import csv
import io
import re

from array_grid import expect, run_cases

SIM = """import sys
gamma, omega = map(float, sys.argv[1:3])
print(f"amplitude = {round(omega / gamma, 2)} mean power = 2.5 W")
"""
GIT = "git -c user.name=Ada -c user.email=ada@example.org -c init.defaultBranch=main"


def read_csv(grid, arguments):
    return list(csv.DictReader(io.StringIO(grid.type(f"infinity {arguments} --csv"))))


def list_cells(grid, arguments, *keys):
    return [tuple(row[key] for key in keys) for row in read_csv(grid, arguments)]


def week_of_jobs(grid):
    grid.write("sim.py", SIM)
    grid.type(f"{GIT} init -q; {GIT} add sim.py; {GIT} commit -qm first; {GIT} gc -q")
    commit = grid.type("git rev-parse HEAD")
    grid.type("infinity run --sweep gamma=0.05,0.1 --sweep omega=1.0,2.0 python3 sim.py {gamma} {omega}")
    grid.write("sim.py", SIM + "# tuned\n")
    grid.type("infinity run --name night python3 sim.py 0.11 0.95")
    grid.write("sim.py", SIM + "# tuned again\n")
    grid.type("infinity run --name night python3 sim.py 0.01 0.95")

    lines = [line.split() for line in grid.type("infinity table --sort -amplitude").splitlines()]
    expect(lines[0], ["NAME", "WHEN", "GAMMA", "OMEGA", "CODE", "AMPLITUDE", "MEAN_POWER"])
    code = lines[2][4]
    assert len(code) >= 7 and commit.startswith(code), code
    expect([[line[0], *line[2:]] for line in (lines[1], lines[2], lines[-1])],
           [["night-2", "0.01", "0.95", f"{code}+edits2", "95.0", "2.5", "W"],
            ["sim.py-1_2", "0.05", "2.0", code, "40.0", "2.5", "W"],
            ["night-1", "0.11", "0.95", f"{code}+edits", "8.64", "2.5", "W"]])
    expect(list_cells(grid, "job tasks sim.py-1", "task", "gamma", "omega", "amplitude")[1], ("2", "0.05", "2.0", "40.0"))

    # Without the sweep, nothing names the arguments.
    rows = grid.query("table 'night-*'")
    expect([(row["name"], row["task"], row["parameters"]) for row in rows],
           [("night-1", None, {"arg_1": 0.11}), ("night-2", None, {"arg_1": 0.01})])
    expect((rows[0]["answers"], rows[0]["units"]), ({"amplitude": 8.64, "mean_power": 2.5}, {"mean_power": "W"}))
    expect(grid.type("mkdir sub; cd sub; infinity table --csv").count("\n"), 7)


def submodule_is_not_called_committed(grid):
    grid.write("sim.py", "import lib.model\n")
    grid.type(f"mkdir lib; echo 'steps = 1' >lib/model.py; (cd lib; {GIT} init -q; {GIT} add .; {GIT} commit -qm lib)")
    grid.type(f"{GIT} init -q; {GIT} add sim.py lib 2>/dev/null; {GIT} commit -qm first")
    grid.type("echo 'steps = 2' >lib/model.py; infinity run --name edited python3 sim.py")
    [(code,)] = list_cells(grid, "table edited-1", "code")
    assert code.endswith("?") and grid.type("git rev-parse HEAD").startswith(code[:-1]), code


def large_source_is_not_called_committed(grid):
    grid.write("sim.py", SIM)
    grid.type(f"truncate -s 9M libsim.so; {GIT} init -q; {GIT} add sim.py; {GIT} commit -qm first")
    grid.type("infinity run --name library python3 sim.py 1 2")
    grid.type("yes '# a' | head -c 9M >tables.py; infinity run --name source python3 sim.py 1 2")
    (library,), (source,) = list_cells(grid, "table library-1 source-1", "code")
    assert grid.type("git rev-parse HEAD").startswith(library), library
    expect(source, library + "?")


def large_source_has_versions(grid):
    grid.write("sim.py", SIM)
    for name in "first", "second":
        grid.type(f"yes '# {name}' | head -c 9M >tables.py; infinity run --name {name} python3 sim.py 1 2")
    expect(list_cells(grid, "table first-1 second-1", "code"), [("v1",), ("v2",)])


def diff_shows_what_ran(grid):
    grid.write("sim.py", "import model\nsteps = 100\n")
    grid.write("model.py", "")
    grid.write("old.sh", "gone\n")
    grid.write("large.py", "# a\n" * 100000)
    grid.type("infinity run --name one -x SEED=1 -x API_TOKEN=first-secret --sweep a=1,2 python3 sim.py {a} --password second-secret")
    grid.write("sim.py", "import model\nsteps = 400 # \x1b[31m\n")
    grid.write("-new file.py", "added\n")
    grid.write("large.py", "# b\n" * 100000)
    grid.write("data.txt", "no code\n")
    grid.type("rm old.sh; infinity run --name two -x API_TOKEN=third-secret --with make python3 sim.py 3")
    grid.type("infinity run --name same -x API_TOKEN=third-secret --with make python3 sim.py 3; echo later >sim.py")

    found = {(row["kind"], row["path"]): row["lines"] for row in grid.query("job diff one-1_2 two-1")}
    expect(sorted(found), [("added", "-new file.py"), ("changed", "large.py"), ("changed", "sim.py"), ("command", ""),
                           ("removed", "old.sh"), ("software", ""), ("variables", "")])
    expect(found["variables", ""], "-API_TOKEN=(hidden)\n-SEED=1\n+API_TOKEN=(hidden)\n")
    assert re.fullmatch(r"-\S+ sim.py {a} --password \(hidden\)\n---sweep a=1,2\n\+\S+ sim.py 3\n", found["command", ""]), found
    assert re.match(r"\+make \d", found["software", ""]), found
    expect(found["changed", "large.py"], "")
    printed = grid.type("infinity job diff one-1 two-1")
    assert "\n import model\n-steps = 100\n+steps = 400 # " in printed, printed
    assert "secret" not in printed and "\x1b" not in printed, printed
    assert "have the same" in grid.type("infinity job diff two-1 same-1 2>&1")

    # The jobs share their files, which stay until the last of them is removed.
    grid.type("infinity job rm two-1")
    expect(grid.query("job diff one-1 same-1"), [{"kind": kind, "path": path, "lines": lines} for (kind, path), lines in found.items()])
    assert "two-1" in grid.type("infinity job diff one-1 two-1 2>&1", status=1)


def diff_hides_secrets(grid):
    for number in "12":
        grid.write("rows.csv", f"mass\n{number}\n")
        grid.type(f"infinity run --name hidden --sweep k=hush{number} --memory {number}00M sh -c 'true --token {{k}}; true --password -hush{number}'")
        grid.type("infinity run --name rows --each-row rows.csv echo {mass}")
    printed = grid.type("infinity job diff hidden-1 hidden-2")
    assert "hush" not in printed and "+--sweep k=(hidden)" in printed and "+--memory" in printed, printed
    assert "+--each-row" in grid.type("infinity job diff rows-1 rows-2")


def diff_has_the_named_files(grid):
    for number in "12":
        grid.write("job", f"cat $1 # {number}\n")
        grid.write("conf/rate.json", f'{{"rate": {number}}}\n')
        grid.type("infinity run --name named sh job conf/rate.json")
    expect([row["path"] for row in grid.query("job diff named-1 named-2")], ["conf/rate.json", "job"])


def retried_array_has_no_single_code(grid):
    grid.script("step", 'test "$1" = 1')
    grid.type("infinity run --name fixed --array 1-2 ./step {}", status=123)
    expect(list_cells(grid, "table", "code"), [("v1",), ("v1",)])
    grid.script("step", "true")
    grid.type("infinity job retry fixed-1; infinity job wait fixed-1")
    expect(list_cells(grid, "table", "code", "state"), [("?", "done"), ("?", "done")])


def variables_and_secrets(grid):
    grid.script("fit", 'echo "took = $TOOK"; echo "a warning = 5" >&2')
    grid.type("TOOK='900 ms' infinity run --env API_TOKEN=first-secret ./fit --password=second-secret")
    grid.type("infinity run --env TOOK='1.2 s' --env API_TOKEN=third-secret ./fit --password fourth-secret")
    expect(list_cells(grid, "table", "TOOK", "API_TOKEN", "password", "code", "took", "took_unit"),
           [("900 ms", "(hidden)", "(hidden)", "v1", "900", "ms"), ("1.2 s", "(hidden)", "(hidden)", "v1", "1200", "ms")])
    assert "secret" not in grid.type("infinity table; infinity table --json").replace("variables_and_secrets", "")
    expect(grid.tasks("fit-1", "answer"), ["took = 900 ms"])


def text_stays_text(grid):
    grid.script("say", 'echo "$1"; exit "${2:-0}"')
    grid.type("""infinity run ./say 'x=-A1' ; infinity run ./say '=HYPERLINK("a", 1)'; infinity run ./say '[1] 0.53'""")
    grid.type("infinity run ./say 7 3", status=3)
    expect(list_cells(grid, "table", "state", "answer", "output"),
           [("done", "", "x=-A1"), ("done", "", """'=HYPERLINK("a", 1)"""), ("done", "0.53", "[1] 0.53"), ("failed", "", "")])
    assert re.search(r"^say-4 .* failed ", grid.type("infinity table"), re.MULTILINE)


def arrays_and_lines(grid):
    grid.script("echo", 'echo "$@"')
    grid.write("lines", "mass=3 steps=10\n")
    grid.type("infinity run --name a --array 1-2 ./echo --mass {}; infinity run --name b --each-line lines ./echo")
    grid.type("infinity run --name c ./echo --mass 4")
    expect(list_cells(grid, "table", "name", "mass", "steps"),
           [("a-1_1", "1", ""), ("a-1_2", "2", ""), ("b-1_1", "3", "10"), ("c-1", "4", "")])


def scripts_and_steps(grid):
    grid.script("job.sh", "#SBATCH --time=1\necho 'energy = 4.2 eV'")
    grid.type("infinity submit --name script job.sh; infinity job wait script-1")
    grid.script("flow.sh", "sbatch --wait -J fit --wrap 'seq 1000; echo energy = 5 keV'\necho energy = 6 eV")
    grid.type("infinity run --workflow --name flow ./flow.sh")
    expect(list_cells(grid, "table", "job", "step", "energy"),
           [("script-1", "", "4.2"), ("flow-1", "", "6"), ("flow-1", "fit", "5000")])
    expect(grid.tasks("flow-1", "answer"), ["energy = 5 keV"])


def bad_requests(grid):
    assert "This project has no jobs" in grid.type("infinity table 2>&1")
    expect(grid.query("table"), [])
    grid.type("infinity run --name once true")
    for arguments, message in (("once-1 --sort speed", "cannot sort by 'speed': the columns are name, when,"),
                               ("nothing-1", "no such job 'nothing-1'"), ("'no*'", "no job matches 'no*'"),
                               ("--csv --json", "use either --csv or --json")):
        printed = grid.type(f"! infinity table {arguments} 2>&1")
        assert message in printed, printed


run_cases({"table": [diff_shows_what_ran, diff_hides_secrets, diff_has_the_named_files,
                     retried_array_has_no_single_code, week_of_jobs, variables_and_secrets, text_stays_text, arrays_and_lines, scripts_and_steps,
                     submodule_is_not_called_committed, large_source_has_versions,
                     large_source_is_not_called_committed, bad_requests]}, n_hosts=2)
