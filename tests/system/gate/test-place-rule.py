#!/usr/bin/env python3
"""Builds random homes and jobs, and compares the markers that each job finds with a model of the rule.

usage: [SEED=N] [ROUNDS=N] test-place-rule.py BUILD-DIR"""

import os
import pathlib
import random
import re
import shlex
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from array_grid import run_cases
from dht_grid import HOME, STATE_DIR
from markers import MARKER, Markers
from place_model import Model

SEED = int(os.environ.get("SEED", "1"))
N_ROUNDS = int(os.environ.get("ROUNDS", "30"))
TOP = pathlib.PurePosixPath(HOME, "w")
SCRATCH = pathlib.PurePosixPath("/tmp/w")
PROJECT = TOP / "p"
PACKAGE = TOP / "sources/model"
PREFIX = TOP / "sw"
VENV = TOP / "env"
DATA = [TOP / "data", TOP / "thesis", SCRATCH / "in"]
FOLDERS = [PROJECT, PROJECT / "sub", *DATA, PACKAGE, TOP / "sources/other", PREFIX / "lib", PREFIX / "share",
           VENV / "lib", VENV / "notes"]
NAMES = ["a.txt", "b.dat", "large.dat", ".hidden", "secrets.yaml", "prod.env", "id_rsa", "skip.txt", "d/c.txt",
         ".d/c.txt", "d/credentials.json", "skipped/c.txt"]
SEARCH_PATHS = ["PYTHONPATH", "LD_LIBRARY_PATH", "R_LIBS", "RENV_PATHS_CACHE", "JULIA_DEPOT_PATH", "PERL5LIB"]
# No scan can tell which folders this reads.
SEARCH = 'for top in "$(echo ~)/$(echo w)" "$(echo /tmp)/$(echo w)"; do grep -rhao "MARK-[0-9a-f]*" "$top"; done 2>&1; env'


class Round:
    def __init__(self, grid, markers, generator):
        self.grid = grid
        self.markers = markers
        self.random = generator
        self.files = {}
        self.model = Model({}, set(), [PREFIX, VENV])
        grid.type(f"rm -rf {TOP} {SCRATCH} {STATE_DIR}/approvals; mkdir -p {PROJECT}/.git {PREFIX}/bin {PACKAGE}; "
                  f"python3 -m venv --without-pip {VENV}; touch {PACKAGE}/__init__.py {PROJECT}/renv.lock; "
                  f"for copy in {PREFIX}/bin/tool {PROJECT}/Rscript {PROJECT}/julia; do cp /bin/true $copy; done")
        for folder in FOLDERS:
            self.fill(folder)
        for index in range(self.random.randrange(3)):
            markers.locate(PROJECT / f"link{index}").symlink_to(self.pick_path())

    def maybe(self, probability=0.3):
        return self.random.random() < probability

    def pick_path(self):
        return self.random.choice([*self.files, *FOLDERS[2:] * 4])

    def pick_search_path(self):
        folders = [TOP / "sources", *FOLDERS[2:]]
        return f"{self.random.choice(SEARCH_PATHS)}={':'.join(map(str, self.random.sample(folders, 2)))}"

    def fill(self, folder):
        self.markers.write(folder / ".infinityignore", b"/skip.txt\n/skipped/\n")
        self.model.ignored |= {folder / "skip.txt", folder / "skipped"}
        for name in self.random.sample(NAMES, 5):
            path = folder / name
            self.files[path] = self.markers.mark(path)
            padding = b"\n" * (70000 if name == "large.dat" else 1)
            self.markers.write(path, self.files[path].encode() + padding, 0o600 if self.maybe(0.25) else 0o644)
        if self.markers.locate(folder / "d").exists() and self.maybe():
            self.markers.locate(folder / "d").chmod(0o700)
        for path in self.files:
            for step in path, *path.parents:
                self.model.modes[step] = self.markers.locate(step).stat().st_mode

    def write_script(self):
        choices = [lambda: f"cat {self.pick_path()}", lambda: f"ls {self.random.choice(DATA)}",
                   lambda: f"export {self.pick_search_path()}", lambda: f"{self.pick_search_path()} ./Rscript",
                   lambda: "./Rscript; ./julia", lambda: f"{PREFIX}/bin/tool", lambda: "tool",
                   lambda: "python3 -c 'import model'", lambda: f"PYTHONPATH={TOP}/sources python3 -c 'import model, other'",
                   lambda: f"{VENV}/bin/python -V", lambda: f". {self.pick_path()}"]
        lines = [self.random.choice(choices)() for _ in range(self.random.randrange(4))]
        text = "".join(f"false && {{ {line}; }}\n" for line in lines)
        self.markers.write(PROJECT / "job", f"#!/bin/sh\n{text}{SEARCH}\n".encode(), 0o755)

    def write_job_file(self):
        keys = {"Environment": f"{self.pick_search_path()};", "With": f"{self.pick_path()};", "Activate": VENV}
        text = "".join(f"{key}={value}\n" for key, value in keys.items() if self.maybe(0.5))
        text += f"[Input 1]\nPath={PROJECT}\nName=.\n" if self.maybe(0.7) else ""
        text += f"[Input 2]\nPath={self.pick_path()}\n" if self.maybe(0.5) else ""
        self.markers.write(PROJECT / "a.infinity-job", f"[Infinity Job]\nVersion=1\nProgram=./job\n{text}".encode())

    def make_shell(self):
        """Only the active environment is a place."""
        secret = self.markers.mark("a variable")
        shell = f"cd {PROJECT}; export API_TOKEN={secret} {self.pick_search_path()} PATH=$PATH:{PREFIX}/bin"
        if self.maybe(0.5):
            shell += f" PYTHONPATH={TOP}/sources"
        if self.maybe():
            self.model.software.add(VENV)
            shell += f"; . {VENV}/bin/activate"
        return shell

    def make_options(self):
        options = ""
        for option, places in ("--input", self.model.data), ("--with", self.model.software):
            path = self.pick_path()
            if self.maybe() and PROJECT not in path.parents:
                places.add(path)
                options += f" {option} {path}"
        return options

    def answer(self, shell, words):
        self.grid.type(f"{shell}; infinity places add {shlex.join(words)}")
        self.model.answer(words)

    def run(self):
        """Returns the markers that the job has found, or None if the user says no."""
        has_job_file = self.maybe()
        self.write_script()
        self.model.data.add(PROJECT)
        if has_job_file:
            self.write_job_file()
        shell = self.make_shell()
        if self.maybe():
            owner = ["--project", "a.infinity-job"] if has_job_file else []
            self.answer(shell, [*owner, str(self.random.choice(DATA)), "--with", str(PREFIX)])
        line = f"{shell}; infinity run -q -H elm {self.make_options()} {'a.infinity-job' if has_job_file else './job'}"
        print(f"# {line}", flush=True)
        printed = self.grid.type(f"{line} 2>&1 && echo has run || true")
        question = re.search(r"infinity places add (.*)", printed)
        if question and self.maybe(0.15):
            return None
        if question:
            words = [os.path.normpath(PROJECT / word.replace("~", HOME, 1)) if not word.startswith("-") else word
                     for word in shlex.split(question[1])]
            self.answer(shell, ["--private" if word == "--leave-out" and self.maybe() else word for word in words])
            printed = self.grid.type(f"{line} 2>&1 && echo has run || true")
        assert printed.endswith("has run\n"), f"one answer was not enough: {printed}"

        found = {marker.decode() for marker in MARKER.findall(printed.encode())}
        missing = [path for path, marker in self.files.items() if PROJECT in path.parents and marker not in found
                   and not self.model.may_be_missing(path, PROJECT)]
        assert has_job_file or not missing, f"these were skipped in silence: {missing}"
        return found


def random_jobs(grid):
    markers = Markers(grid, f"{HOME}/unrelated")
    n_sent = 0
    for number in range(N_ROUNDS):
        print(f"# SEED={SEED + number} ROUNDS=1")
        played = Round(grid, markers, random.Random(SEED + number))
        found = played.run() or set()
        for path, marker in played.files.items():
            if played.model.may_leave(path):
                del markers.places[marker]
                n_sent += marker in found and PROJECT not in path.parents
        leaks = [markers.places[marker] for marker in found if marker in markers.places]
        assert not leaks, f"the job has found these: {leaks}"
    markers.check_hosts({})
    assert N_ROUNDS < 10 or n_sent > 0, "no job has got a file from outside its project"
    grid.type(f"rm -rf {SCRATCH}")


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"all": [random_jobs]}, n_hosts=2)
