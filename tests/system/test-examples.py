#!/usr/bin/env python3
"""Runs the projects in tasks/examples/ as their READMEs say.

usage: test-examples.py BUILD-DIR [CASE…]"""

import csv
import pathlib
import re
import shutil
import time

from array_grid import await_value, expect, run_cases

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "tasks/examples"


def read_commands(grid):
    return re.search(r"(?s)```sh\n(.*?)```", grid.read("README.md"))[1]


def follow_readme(grid):
    shutil.copytree(EXAMPLES / grid.folder.name, grid.folder, dirs_exist_ok=True)
    return grid.type(read_commands(grid))


def count_different_pictures(grid):
    return len({path.read_bytes() for path in grid.folder.rglob("*.png")})


def heat(grid):
    assert "after 4000 steps: 0.1287" in follow_readme(grid)
    expect(count_different_pictures(grid), 20)

    # A directory in the way of a picture stops this run after its first checkpoint.
    grid.type("rm -r frames; mkdir -p frames/000400.png; ! ./heat 4000; rmdir frames/000400.png")
    assert re.search("(?s)Resuming at step 200.*: 0.1287", grid.type("infinity run -n 2 ./heat 4000"))


def sweep(grid):
    follow_readme(grid)
    expect(count_different_pictures(grid), 48)
    expect({file["name"]: file["task"] for file in grid.query("results julia.py-1")["outputs"]},
           {f"images/{n:02}.png": str(n) for n in range(1, 49)})


def pictures_have_their_tasks_value(grid):
    grid.write("colors", "red\ndark green\n")
    grid.write("draw.sh", 'echo "$1" | tee "$2.PNG" >"$2.txt"\n')
    grid.type("infinity run --name draw --each-line colors sh draw.sh {} {#}")
    expect({file["name"]: file.get("task", "") for file in grid.query("results draw-1")["outputs"]},
           {"1.PNG": "red", "2.PNG": "dark green", "1.txt": "", "2.txt": ""})


def magnet(grid):
    """The whole curve would take a minute."""
    shutil.copytree(EXAMPLES / "magnet", grid.folder, dirs_exist_ok=True)
    printed = grid.type(read_commands(grid).replace("600-1500:25", "600-1500:900"))
    table = csv.DictReader(printed[printed.index("task,"):].splitlines())
    cold, hot = (float(row["magnetization"]) for row in table)
    assert cold > 0.99 and hot < 0.2, (cold, hot)


def slurm(grid):
    follow_readme(grid)
    expect(grid.read("primes.txt"), "78498\n")


def workflow(grid):
    follow_readme(grid)
    expect(grid.read("primes.txt"), "78498\n")


def waiting_job_names_another(grid):
    def find_next(job):
        return grid.query(f"job show {job}").get("cause", {}).get("then", {})

    grid.type("infinity submit --name melt --host elm -c 2 --time-limit 10m sh -c 'sleep 1h 1'", "ash")
    grid.await_held(1)
    grid.type("for i in 1 2; do infinity submit --name next --host elm true; done")
    await_value(lambda: find_next("next-1").get("program"), "melt-1")
    expect(find_next("next-1")["other"], "ash")
    assert 8 * 60 < find_next("next-1")["time"] / 1e6 - time.time() <= 11 * 60
    await_value(lambda: find_next("next-2").get("other"), "next-1")
    assert re.search(r"after ash's melt-1, by ", grid.type("infinity jobs"))
    grid.type("infinity job cancel melt-1", "ash")
    grid.type("infinity job wait next-1; infinity job wait next-2")
    await_value(lambda: "melt-1" in [lease.get("job-name") for lease in grid.query("host history", "elm")], True)


run_cases({"all": [heat, sweep, pictures_have_their_tasks_value, magnet, slurm, workflow, waiting_job_names_another]}, 3)
