#!/usr/bin/env python3
"""Runs `./dev install` in a fresh clone of the last commit, deletes the clone, and then runs an MPI job.

usage: test-from-clone.py BUILD-DIR"""

import os
import pathlib
import shutil
import subprocess
import sys

SOURCE = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(SOURCE / "tests/system"))
from array_grid import expect
from lab_grid import Lab, run

HELLO = r"""#include <mpi.h>
#include <stdio.h>
int main (void) {
  int rank, size;
  MPI_Init (NULL, NULL);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  MPI_Comm_size (MPI_COMM_WORLD, &size);
  printf ("%d of %d\n", rank, size);
  return MPI_Finalize ();
}
"""


def install(folder, home):
    clone = folder / "clone"
    run(["git", "clone", "--quiet", str(SOURCE), str(clone)])
    variables = {name: value for name, value in os.environ.items() if not name.startswith(("INFINITY_", "XDG_"))}
    # The test's PATH starts with Debian's older compiler.
    variables.update(HOME=str(home), PATH=os.environ["PATH"].removeprefix("/usr/bin:"))
    if shutil.which("ccache"):
        variables["CCACHE_DIR"] = run(["ccache", "--get-config", "cache_dir"]).strip()
    subprocess.run(["./dev", "install"], cwd=clone, env=variables, stdin=subprocess.DEVNULL, stdout=sys.stderr, check=True)
    shutil.rmtree(clone)


def main():
    if not (SOURCE / ".git").exists():
        print("1..0 # SKIP the source tree is not a Git repository")
        return
    print("1..1")
    with Lab(sys.argv[1], 1) as lab:
        folder = pathlib.Path(lab.directory)
        home = folder / "home"
        (home / "project").mkdir(parents=True)
        (home / "project/hello.c").write_text(HELLO, encoding="utf-8")
        install(folder, home)
        output = lab.on("oak", "env", "-u", "INFINITY_HOME", f"HOME={home}", f"PATH={home}/.local/bin:/usr/bin", "sh", "-ec",
                        "cd ~/project; mpicc -o hello hello.c; infinity host set --slots 2; infinity run -q -n 2 ./hello")
        expect(sorted(output.splitlines()), ["0 of 2", "1 of 2"])
    print("ok 1 an installation works without its clone")


if __name__ == "__main__":
    main()
