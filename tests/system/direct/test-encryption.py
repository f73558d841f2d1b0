#!/usr/bin/env python3
"""Checks the encryption in the ranks, with a tap between the bare hosts elm and ash.

usage: test-encryption.py BUILD-DIR [GROUP|CASE…]"""

import collections
import pathlib
import shlex
import shutil
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(HERE.parent))
from array_grid import await_value, expect, run_cases
from program_cases import MICROMAMBA, create_conda_environment, create_root_file_system
from tap import PAYLOAD, list_tcp_segments, observe

ENCRYPTED = "direct sockets, encrypted"
OTHER_TRANSPORT = "only Open MPI's TCP"
HEADER_BYTES = 20
COMPILERS = ("mpicc.openmpi", "mpicc.mpich")
SOURCE = shlex.quote(str(HERE / "sealed-ranks.c"))
PYTHON = f"""from mpi4py import MPI
import subprocess
world = MPI.COMM_WORLD
for size in (1, 100, 30000):
    assert world.allgather({PAYLOAD} * size) == [{PAYLOAD} * size] * 2
    subprocess.run("true")
if world.rank == 0:
    print("intact")
"""
FORTRAN = f"""program marker
  use mpi
  character(len=17) :: sent(9000) = "{PAYLOAD.decode()}", received(9000)
  call MPI_Init(i)
  call MPI_Comm_rank(MPI_COMM_WORLD, me, i)
  call MPI_Sendrecv(sent, 17 * 9000, MPI_CHARACTER, 1 - me, 0, received, 17 * 9000, MPI_CHARACTER, 1 - me, 0, &
                    MPI_COMM_WORLD, MPI_STATUS_IGNORE, i)
  if (me == 0 .and. all(sent == received)) print "(a)", "intact"
  call MPI_Finalize(i)
end program
"""


def build(grid, compiler, first="true"):
    grid.type(f"{first}; {compiler} -pthread -o ranks {SOURCE}")


def submit(grid, command, first="true", options="--retries 0"):
    return grid.type(f"{first}; infinity submit --host elm,ash -n 2 --time-limit 150s {options} {command}").strip()


def finish(grid, job):
    """Returns the job's path."""
    output = grid.type(f"infinity job wait {job} >&2 || status=$?; infinity job log {job}; exit $status")
    expect([line for line in output.splitlines() if not line.startswith("infinity: ")], ["intact"])
    return grid.query(f"job show {job}")["network"]


def run_tapped(grid, command, first="true"):
    """Returns the job's path, and whether the marker was on the wire."""
    finish(grid, submit(grid, command, first))  # The hosts exchange the software, which would overflow the tap.
    with observe(grid, "elm", peer="ash") as packets:
        path = finish(grid, submit(grid, command, first))
    return path, PAYLOAD in b"".join(packets)


def check_hidden(grid, command, first="true"):
    expect(run_tapped(grid, command, first), (ENCRYPTED, False))


def check_forwarded(grid, command, path="forwarded"):
    shown, is_visible = run_tapped(grid, command)
    assert shown.startswith(path) and OTHER_TRANSPORT in shown and not is_visible, (shown, is_visible)


def transports(grid):
    for compiler in COMPILERS:
        build(grid, compiler)
        check_hidden(grid, "./ranks exchange")
        check_hidden(grid, "./ranks threads")
        expect(finish(grid, submit(grid, "./ranks race")), ENCRYPTED)
        expect(run_tapped(grid, "--unencrypted ./ranks exchange"), ("direct sockets, unencrypted", True))


def keys_are_never_shared(grid):
    """Both ranks start each connection with messages of the same size. With one key, their headers would be equal."""
    build(grid, "mpicc.openmpi")
    finish(grid, submit(grid, "./ranks exchange"))
    with observe(grid, "elm", peer="ash") as packets:
        for _ in range(2):
            expect(finish(grid, submit(grid, "./ranks exchange")), ENCRYPTED)
    starts = collections.Counter(data[:HEADER_BYTES] for data in list_tcp_segments(packets) if len(data) > HEADER_BYTES)
    expect(starts.most_common(1)[0][1], 1)


def job_script(grid):
    """A rank's own variables don't remove the library."""
    build(grid, "mpicc.openmpi")
    grid.script("job.sh", "#SBATCH -N 2 -n 2\nsrun env LD_PRELOAD= ./ranks exchange")
    check_hidden(grid, "./job.sh")


def mpi4py(grid):
    grid.write("marker.py", PYTHON)
    check_hidden(grid, "python3 marker.py")


def fortran(grid):
    if not shutil.which("gfortran"):
        return "needs the package gfortran"
    grid.write("marker.f90", FORTRAN)
    grid.type("mpifort.openmpi -o marker marker.f90")
    check_hidden(grid, "./marker")
    return None


def suspension(grid):
    for compiler in COMPILERS:
        build(grid, compiler)
        finish(grid, submit(grid, "./ranks exchange"))
        with observe(grid, "elm", peer="ash") as packets:
            job = submit(grid, "./ranks hold")
            held = grid.await_held(1)
            grid.type("infinity host pause", "ash")
            await_value(lambda job=job: "suspended" in grid.query(f"job show {job}")["reason"], True)
            grid.release(held)
            grid.type("infinity host resume", "ash")
            expect(finish(grid, job), ENCRYPTED)
        assert PAYLOAD not in b"".join(packets)


def constructor_waits_for_a_listener(grid):
    """The library is in every program of the job, and must not need the loader's lock."""
    grid.write("plugin.c", """#include <pthread.h>
        #include <sys/socket.h>
        static void *serve (void *unused) { listen (socket (AF_INET, SOCK_STREAM, 0), 1); return 0; }
        __attribute__ ((constructor)) static void start (void) {
          pthread_t thread;
          pthread_create (&thread, 0, serve, 0);
          pthread_join (thread, 0);
        }""")
    grid.write("load.c", '#include <dlfcn.h>\nint main (void) { return !dlopen ("./plugin.so", RTLD_NOW); }')
    grid.type("cc -shared -fPIC -o plugin.so plugin.c; cc -o load load.c")
    grid.type(f"infinity job wait {submit(grid, './load')}")


def misuse(grid):
    """The rank's own socket is forwarded."""
    for compiler in COMPILERS:
        build(grid, compiler)
        check_forwarded(grid, "./ranks misuse", f"{ENCRYPTED}; partly forwarded")


def replaced_calls(grid):
    """The transport's data would not reach the encryption."""
    grid.write("bypass.c", """#include <sys/syscall.h>
        long writev (long fd, void *buffers, long n) {
          long result = SYS_writev;
          __asm__ volatile ("syscall" : "+a" (result) : "D" (fd), "S" (buffers), "d" (n) : "rcx", "r11", "memory");
          extern int *__errno_location (void);
          if (result < 0) *__errno_location () = -result;
          return result < 0 ? -1 : result;
        }""")
    build(grid, "mpicc.openmpi -rdynamic bypass.c")
    check_forwarded(grid, "./ranks exchange")


def untested_setting(grid):
    build(grid, "mpicc.mpich")
    check_forwarded(grid, "env UCX_TCP_PUT_ENABLE=y ./ranks exchange")


def only_one_end_encrypts(grid):
    build(grid, "mpicc.mpich")
    grid.script("rank", '[ "$PMI_RANK" = 0 ] || export UCX_TCP_PUT_ENABLE=no; exec ./ranks exchange')
    check_forwarded(grid, "./rank")


def damage_ends_the_attempt(grid):
    for compiler, mode, n_retries in zip(COMPILERS, ("damage", "cut"), (1, 0), strict=True):
        build(grid, compiler)
        job = submit(grid, f"./ranks {mode}", options=f"--retries {n_retries}")
        printed = " ".join(grid.type(f"! infinity job wait {job} 2>&1; infinity job log {job}").split())
        assert "changed or cut off on the network" in printed and "intact" not in printed, printed
        expect(grid.query(f"job show {job}")["attempt"], n_retries + 1)


def crash_is_no_damage(grid):
    build(grid, "mpicc.openmpi")
    grid.type(f"infinity job wait {submit(grid, './ranks crash')}", status=7)


def conda(grid):
    if not MICROMAMBA:
        return "needs micromamba"
    grid.write("marker.py", PYTHON)
    for implementation in ("openmpi>=5", "mpich"):
        prefix = grid.folder.parent / implementation[:5]
        create_conda_environment(prefix, "python", "mpi4py", implementation)
        first = f"export CONDA_PREFIX={prefix} PATH={prefix}/bin:$PATH OMPI_CC=cc MPICH_CC=cc"
        check_hidden(grid, "python marker.py", first)
        build(grid, f"mpicc -Wl,-rpath,{prefix}/lib", first)
        check_hidden(grid, "./ranks threads", first)
    return None


def image(grid):
    root = grid.folder.parent / "root.tar"
    create_root_file_system(root, "openmpi-bin")
    build(grid, "mpicc.openmpi")
    check_hidden(grid, f"--image {root} ./ranks exchange")


GROUPS = {
    "programs": [transports, keys_are_never_shared, job_script, mpi4py, fortran, suspension,
                 constructor_waits_for_a_listener],
    "faults": [misuse, replaced_calls, untested_setting, only_one_end_encrypts, damage_ends_the_attempt, crash_is_no_damage],
    "downloads": [conda, image],
}

if __name__ == "__main__":
    run_cases(GROUPS, 3, bare=True)
