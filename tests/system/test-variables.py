#!/usr/bin/env python3
"""Checks the question about the withheld variables that a job's code reads.

usage: test-variables.py BUILD-DIR [CASE…]"""

import json

from array_grid import STATE_DIR, expect, run_cases

VALUE = "a long value 7f3a9c"
EXPORT = f"export NOTE='{VALUE}' MY_TOKEN='{VALUE}' DISPLAY='{VALUE}'"


def preview(grid, arguments):
    return json.loads(grid.type(f"{EXPORT}; infinity run --dry-run --json {arguments}"))


def list_offers(grid, arguments):
    return [(offer["path"], offer["source"].removeprefix(f"{grid.folder}/"))
            for offer in preview(grid, arguments)["offers"] if offer["kind"] == "variable" and not offer["approved"]]


def expect_not_stored(grid):
    for host in grid.hosts:
        expect(grid.type(f"grep -rlaF -D skip '{VALUE}' {STATE_DIR} || true", host), "")


def numbers_are_sent(grid):
    expect(grid.type("MAX_TOKENS=512 BETAS=0.1,0.2,0.5,0.75,0.9 MY_PIN=1234 infinity run -q printenv | "
                     "grep '^MAX_TOKENS\\|^BETAS\\|^MY_PIN' | sort"), "BETAS=0.1,0.2,0.5,0.75,0.9\nMAX_TOKENS=512\n")


def uses_in_code(grid):
    grid.script("job", "true")
    for name, text, is_read in [("src/sim.py", "os.environ.get('NOTE')", True),
                                ("a.f90", 'call get_environment_variable("NOTE", note)', True),
                                ("a.ipynb", r'"os.environ[\"NOTE\"]"', True),
                                ("conf/a.yaml", "note: ${oc.env:NOTE}", True),
                                ("a.sh", "NOTE=${NOTE:-none}; echo $NOTE", True),
                                ("a.sh", "NOTE=mine; echo $NOTE", False),
                                ("a.sh", "echo $NOTES $DISPLAY # $NOTE", False),
                                ("a.py", "print('NOTE: slow')", False),
                                ("README.md", "echo $NOTE", False),
                                (".hidden/a.sh", "echo $NOTE", False)]:
        grid.write(name, text)
        expect((text, list_offers(grid, "./job")), (text, [("NOTE", name)] if is_read else []))
        (grid.folder / name).unlink()
    expect(list_offers(grid, "sh -c 'echo $NOTE'"), [("NOTE", "")])
    grid.type("""echo 'char *getenv (const char *); int main () { return !getenv ("NOTE"); }' | cc -x c - -o compiled""")
    expect(list_offers(grid, "./compiled"), [("NOTE", "compiled")])
    for options in "-x NOTE", "--export=NONE":
        expect(list_offers(grid, f"{options} ./compiled"), [])


def secrets_are_only_named(grid):
    grid.script("job", 'echo "[$MY_TOKEN]"')
    warning = "Warning: the job uses $MY_TOKEN, which is not sent to the hosts. Send it with '-x MY_TOKEN'.\n"
    expect(grid.type(f"{EXPORT}; infinity run -q ./job 2>&1"), warning + "[]\n")
    expect(preview(grid, "./job")["unsent-variables"], ["MY_TOKEN"])
    expect_not_stored(grid)


def later_readings_never_ask(grid):
    """The code reads the variable only after the submission."""
    grid.script("job", "test -e later.sh && . ./later.sh")
    first = grid.type(f"{EXPORT}; infinity submit --parsable ./job").strip()
    grid.finish(first, status=1)
    grid.set_hosting("elm", False)
    grid.set_hosting("oak", False)
    blocker = grid.type("infinity submit --parsable true").strip()
    held = grid.type(f"{EXPORT}; infinity submit --parsable --after {blocker} ./job").strip()
    expect_not_stored(grid)
    grid.write("later.sh", 'echo "[$NOTE]"')
    grid.set_hosting("elm", True)
    grid.finish(held)
    grid.type(f"{EXPORT}; infinity job retry {first}")
    grid.finish(first)
    for job in first, held:
        expect(grid.type(f"infinity job log {job}").splitlines()[-1], "[]")
    expect_not_stored(grid)


def question(grid):
    grid.script("job", 'echo "[$NOTE]"')
    printed = grid.type(f"{EXPORT}; infinity run ./job 2>&1", status=125)
    assert "NOTE" in printed and VALUE not in printed, printed
    assert VALUE not in json.dumps(preview(grid, "./job"))
    expect_not_stored(grid)
    assert f"[{VALUE}]" in grid.answer("y", f"{EXPORT}; infinity run ./job")
    # The answer is for the name.
    expect(grid.type("NOTE='another long value' infinity run -q ./job"), "[another long value]\n")
    expect(grid.type("NOTE='another long value' infinity run -q --export=NONE ./job"), "[]\n")


if __name__ == "__main__":
    # Only the last case sends the value.
    run_cases({"all": [numbers_are_sent, uses_in_code, secrets_are_only_named, later_readings_never_ask, question]},
              n_hosts=2)
