#!/usr/bin/env python3
"""Checks on a terminal that a yes approves only paths that are on the screen, whatever a host has named its files.

usage: test-question.py BUILD-DIR [CASE…]"""

import json
import os
import sys
import unicodedata

sys.dont_write_bytecode = True
from array_grid import HOLD, expect, run_cases

REFUSED = 125
RUN = "infinity run -q --no-software ./job"
# Each name that a host could choose, and how the question must show it.
NAMES = {
    " " * 40: r"\x20" * 40,
    "a  the project: 1 file": r"a\x20\x20the project: 1 file",
    "\u3164\u2800\u00a0" * 8: r"\u3164\u2800\u00a0" * 8,
    "Private\ufe0f\u034f": r"Private\ufe0f\u034f",
    "漢" * 80: "漢" * 80,
}


def get_screen(shown, n_columns, n_rows):
    """Returns the text that is left on a terminal after `shown`. Lines that have wrapped are joined again."""
    rows, column = [""], 0
    for character in shown:
        width = 2 if unicodedata.east_asian_width(character) in "WF" else 1
        if character != "\n" and column + width > n_columns:
            rows.append("")
            column = 0
        rows[-1] += character
        column += width
        if character == "\n":
            rows.append("")
            column = 0
    return "".join(rows[-n_rows:])


def plant_links(grid, names):
    """Makes a project with a link to a private folder, and links that bury it. They are in folders with blank names,
    and their targets have the `names`. Returns the offers as the question must show them."""
    grid.script("p/job", "touch ran")
    grid.type("mkdir -p ~/Private; touch ~/Private/a; ln -s ~/Private p/0")
    blank = grid.folder.joinpath("p", *[" " * 200] * 3)
    blank.mkdir(parents=True)
    paths = ["~/Private"]
    for number, name in enumerate(names):
        grid.write(f"{number}/{name}/a", "")
        (blank / str(number)).symlink_to(grid.folder / str(number) / name)
        paths.append(f"{grid.folder}/{number}/{NAMES.get(name, name)}")
    return paths


def expect_nothing_approved(grid, paths):
    expect(len(grid.list_offers("--no-software ./job", "cd p")), len(paths))
    assert not (grid.folder / "p/ran").exists()


def check_every_path_is_seen(grid, n_columns, n_rows):
    """The user presses Enter a few times before each yes."""
    paths = plant_links(grid, list(NAMES) * 3)
    screens = []

    def respond(shown):
        if shown.count("[y/n]") % 3 != 0:
            return "\n"
        screens.append(get_screen(shown + "yes", n_columns, n_rows))
        return "yes\n"

    grid.converse(respond, f"cd p; stty cols {n_columns} rows {n_rows} <&2 && {RUN}")
    print("".join(f"# {line}\n" for line in screens[0].splitlines()), end="")
    assert len(screens) > 1 and all("job would also get these" in screen for screen in screens), screens
    expect([path for path in paths if not any(f"\n  {path}  " in screen for screen in screens)], [])
    grid.type(f"cd p; rm ran; {RUN}; test -e ran")


def usual_terminal(grid):
    check_every_path_is_seen(grid, 80, 24)


def small_terminal(grid):
    check_every_path_is_seen(grid, 41, 17)


def no_on_a_later_page(grid):
    paths = plant_links(grid, list(NAMES) * 3)
    shown = grid.answer("y n", f"cd p; stty cols 80 rows 24 <&2 && {RUN}", status=REFUSED)
    expect(shown.count("[y/n]"), 2)
    expect_nothing_approved(grid, paths)


def typing_ahead_answers_nothing(grid):
    paths = plant_links(grid, list(NAMES) * 3)
    keys = iter(["y\n" * 20, "n\n"])
    shown = grid.converse(lambda _: next(keys), f"cd p; stty cols 80 rows 24 <&2 && {RUN}", status=REFUSED)
    expect(shown.count("[y/n]"), 2)
    expect_nothing_approved(grid, paths)


def path_that_does_not_fit(grid):
    paths = plant_links(grid, ["/".join([" " * 200] * 3)])
    shown = grid.answer("y y", f"cd p; stty cols 80 rows 24 <&2 && {RUN}", status=REFUSED)
    assert "does not fit on the screen" in shown, shown
    expect_nothing_approved(grid, paths)
    shown = grid.answer("y", f"cd p; stty cols 120 rows 50 <&2 && {RUN}")
    assert "/".join([r"\x20" * 200] * 3) in get_screen(shown, 120, 50), shown


def job_file(grid):
    """Its paths are confirmed in the same way."""
    names = [f"data-{number:02}" for number in range(30)]
    for name in names:
        grid.write(f"{name}/a", "")
    inputs = "".join(f"[Input {number}]\nPath=../{name}/a\n" for number, name in enumerate(names, 1))
    grid.write("p/a.infinity-job", f"[Infinity Job]\nVersion=1\nProgram=/bin/true\n{inputs}")
    screens = []

    def respond(shown):
        screens.append(get_screen(shown, 80, 24))
        return "y\n"

    grid.converse(respond, "cd p; stty cols 80 rows 24 <&2 && infinity run -q --no-software a.infinity-job")
    expect([name for name in names if not any(f"  {grid.folder}/{name}/a  " in screen for screen in screens)], [])


def folder_in_place_of_a_file(grid):
    grid.script("p/job", "cat ../data ../data/* ../more/* 2>/dev/null || true")
    grid.type("echo 1 >data; mkdir more; echo 2 >more/a")
    grid.answer("y", f"cd p; {RUN}")
    expect(grid.type(f"cd p; {RUN}"), "1\n2\n")
    grid.type("rm data; mkdir data; echo secret >data/a; echo 3 >more/b")
    expect(grid.type(f"cd p; {RUN} 2>/dev/null", status=REFUSED), "")
    grid.answer("y", f"cd p; {RUN}")
    expect(grid.type(f"cd p; {RUN}"), "secret\n2\n3\n")
    # The answers of 0.11.0 don't say which paths were files.
    grid.type("sed -i /^Files=/d $INFINITY_HOME/approvals/*")
    expect(grid.type(f"cd p; {RUN}"), "secret\n2\n3\n")


def refusals_name_three(grid):
    grid.script("p/job", "true")
    grid.type("touch a b c d e")
    printed = grid.type(f"cd p; {RUN.replace('-q', '-q --no-project')} ../a ../b ../c ../d ../e 2>&1", status=REFUSED)
    assert printed.count("--input") == 3 and "and 2 more" in printed, printed
    # Nobody can be asked when a dependent job reads its files.
    grid.type(f"cd p; infinity submit --name first sh -c 'SLURM_ARRAY_TASK_ID=1; {HOLD}'; "
              "infinity submit --name second --after first-1 ./job; ln -s ../a ../b ../c ../d ../e .")
    grid.finish("first-1")
    printed = grid.type("! infinity job wait second-1 2>&1")
    assert "' and 2 more, which you have not approved" in printed, printed


def dry_run_lists_all_unusable_hosts(grid):
    hosts = ",".join(f"absent{number}" for number in range(6))
    cause = json.loads(grid.type(f"infinity run --dry-run --json --host {hosts} true"))["plan"]["cause"]
    expect((len(cause["unusable"]), cause["unusable-more"]), (6, 0))


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"all": [usual_terminal, small_terminal, no_on_a_later_page, typing_ahead_answers_nothing,
                       path_that_does_not_fit, job_file, folder_in_place_of_a_file, refusals_name_three,
                       dry_run_lists_all_unusable_hosts]}, n_hosts=2)
