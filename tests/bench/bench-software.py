#!/usr/bin/env python3
"""Measures what it costs to send a job's software: first runs on bare hosts, repeated runs, short
jobs against an earlier build, and the memory of infinityd. Each time is that of a whole
`infinity run`. Needs root and the packages lammps, rsync, zstd and openssh-server."""

import contextlib
import functools
import hashlib
import json
import os
import pathlib
import shutil
import statistics
import sys
import tempfile
import time

import job_costs
import lab_grid
import openssh
import rows
from lab_grid import HOME, SUBMITTER, LabGrid

MELT = pathlib.Path(__file__).with_name("in.melt")
# Without input, LAMMPS only starts, so no simulation dilutes the time of the transfer.
EMPTY_LAMMPS = ["lmp", "-in", "/dev/null", "-log", "none"]
CONDA_PACKAGES = ["python=3.12", "openmpi>=5", "mpi4py", "numpy", "scipy"]
CONDA_MIN_FILES = 10_000
MEMORY_FILES = 30_000
LARGE_VENV_PACKAGES = ["matplotlib", "numba", "pandas", "scikit-learn"]
LARGE_VENV_MIN_MIB = 600
CHOICE_HOSTS = 4
SWARM_HOSTS = 8
SWARM_MBIT = 200
CLEAR_TIMEOUT_S = 60
WARM_UPS = 2
# Short jobs vary by more than the differences that are measured.
SHORT_JOBS_PER_ROUND = 4
ANALYSIS = """import matplotlib.pyplot, numba, numpy, pandas

@numba.njit(cache=True)
def accumulate(steps):
    positions = numpy.zeros(len(steps))
    for i in range(1, len(steps)):
        positions[i] = 0.99 * positions[i - 1] + steps[i]
    return positions

pandas.Series(accumulate(numpy.random.default_rng().normal(size=1000))).plot()
matplotlib.pyplot.savefig("walk.png")
"""


def skip(what, reason):
    print(f"skipped {what}, because {reason}", file=sys.stderr)


def time_command(command, text_input=""):
    began = time.monotonic()
    lab_grid.run(command, text_input)
    return time.monotonic() - began


def time_job(lab, *arguments):
    return time_command([*lab.enter(SUBMITTER), "env", "-C", lab.directory, lab.infinity, "run", *arguments])


def alternate(rounds, *sides):
    """Returns the times of each side. The side that goes first changes with each round."""
    times = [[] for _ in sides]
    for first in range(rounds):
        for index in range(first, first + len(sides)):
            times[index % len(sides)].append(sides[index % len(sides)]())
    return times


def ratio_row(what, ours, theirs, limit):
    return rows.Row(what, "s", statistics.median(ours), statistics.median(theirs),
                    statistics.median(a / b for a, b in zip(ours, theirs)), limit, ours, theirs)


def clear_caches(lab):
    """Retries, because a lease pins its entry for a moment after the job has ended."""
    deadline = time.monotonic() + CLEAR_TIMEOUT_S
    for host in lab.hosts[1:]:
        while json.loads(lab.on(host, lab.infinity, "cache", "--json")):
            if time.monotonic() > deadline:
                sys.exit(f"the cache of {host} is still in use after {CLEAR_TIMEOUT_S} s")
            lab.on(host, lab.infinity, "cache", "clear")


def hash_files(top):
    """Maps the hash of each non-empty file below `top` to one of its relative paths."""
    return {hashlib.sha256(path.read_bytes()).digest(): str(path.relative_to(top)) for path in top.rglob("*")
            if not path.is_symlink() and path.is_file() and path.stat().st_size > 0}


def list_downloaded(host_root):
    """Returns one path for each content that the host has cached and did not have in its /usr."""
    [tree] = host_root.glob(f"{HOME[1:]}/infinity/software/entries/[!k]*/tree")  # not a kept cache
    installed = hash_files(host_root / "usr")
    return sorted(path for content, path in hash_files(tree).items() if content not in installed)


def measure_first_run(options):
    """rsync gets its list of files for free, and makes neither links nor duplicates."""
    new_node, hashed, copies, files = [], [], [], []
    for _ in range(options.rounds):
        with LabGrid(options.build_dir, 2, bare=True) as lab, openssh.Servers(lab, [SUBMITTER]) as servers:
            host = lab.hosts[1]
            new_node.append(time_job(lab, "-n", "1", *EMPTY_LAMMPS))
            files = files or list_downloaded(pathlib.Path(f"/proc/{lab.pids[host]}/root"))
            # A bare host has no rsync, so only its network is used.
            copies.append(time_command(
                [*lab.enter(host, "--net"), "rsync", "-a", "--files-from=-", "-e", f"ssh -F {servers.client_config}",
                 f"{lab.addresses[SUBMITTER]}:/", f"{lab.directory}/copy"], "\n".join(files)))
            clear_caches(lab)
            hashed.append(time_job(lab, "-n", "1", *EMPTY_LAMMPS))
    rsync = f"rsync -a of {len(files):,} files, {sum(os.path.getsize('/' + path) for path in files) >> 20} MiB"
    yield ratio_row(f"first run of LAMMPS, cold hash cache; {rsync}", new_node, copies, "<= 3")
    yield ratio_row("first run of LAMMPS, warm hash cache; the same", hashed, copies, "<= 3")


def measure_swarm(options):
    """The submitter's hash cache is warm, because hashing would add the same time to both sides."""
    with LabGrid(options.build_dir, 1 + SWARM_HOSTS, bare=True) as lab:
        def time_first_run(n_hosts):
            clear_caches(lab)
            return time_job(lab, "--nodes", str(n_hosts), *EMPTY_LAMMPS)

        time_first_run(1)
        for host in lab.hosts:
            lab_grid.run([lab.infinity, "lab", "rate", "--name", lab.name, host, str(SWARM_MBIT)])
        times = alternate(options.rounds, lambda: time_first_run(SWARM_HOSTS), lambda: time_first_run(1))
    yield ratio_row(f"first run of LAMMPS on {SWARM_HOSTS} hosts at {SWARM_MBIT} Mbit/s; on one", *times,
                    "<= 5")


def measure_host_choice(options):
    """Each round has a new grid, in which another host gets the first job. The bytes are all that
    the hosts receive, including gossip."""
    def measure_job(lab, *arguments):
        def count_mib():
            return sum(job_costs.count_received_bytes(lab.pids[host]) for host in lab.hosts[1:]) / job_costs.MIB

        before = count_mib()
        time_job(lab, "-n", "1", *arguments, *EMPTY_LAMMPS)
        return count_mib() - before

    first, second = [], []
    for number in range(options.rounds):
        with LabGrid(options.build_dir, 1 + CHOICE_HOSTS, bare=True) as lab:
            first.append(measure_job(lab, "--host", lab.hosts[1 + number % CHOICE_HOSTS]))
            second.append(measure_job(lab))
    yield rows.Row(f"sent for a second job of LAMMPS, one of {CHOICE_HOSTS} hosts has it, worst round; the first job",
                   "MiB", max(second), min(first), max(second) / min(first), "<= 0.01", second, first)


def find_large_venv(options, cleanup):
    if options.large_venv:
        return os.path.abspath(options.large_venv)
    prefix = os.path.join(cleanup.enter_context(tempfile.TemporaryDirectory(dir=options.build_dir)), "venv")
    lab_grid.run(["/usr/bin/python3", "-m", "venv", prefix])
    lab_grid.run([f"{prefix}/bin/pip", "install", *LARGE_VENV_PACKAGES])
    return prefix


def measure_first_venv_job(options):
    """Each job has new nodes, so no hash is cached. The reference is a local pipe, which neither
    verifies nor encrypts, and it copies only the venv. The job also gets Python and its libraries."""
    with contextlib.ExitStack() as cleanup:
        prefix = find_large_venv(options, cleanup)
        size_mib = int(lab_grid.run(["du", "-sm", prefix]).split()[0])
        if size_mib < LARGE_VENV_MIN_MIB:
            sys.exit(f"'{prefix}' has {size_mib} MiB, but this benchmark needs {LARGE_VENV_MIN_MIB}")

        def time_first_job():
            with LabGrid(options.build_dir, 2, bare=True) as lab:
                os.sync()
                return time_job(lab, "-n", "1", "--with", prefix, f"{prefix}/bin/python3", "-c", "import numpy")

        def time_copy():
            with tempfile.TemporaryDirectory(prefix="infinity-bench-") as copy:
                os.sync()
                return time_command(["bash", "-eo", "pipefail", "-c", 'tar -C "$0" -c . | zstd -1 -T0 | zstd -d | '
                                     'tar -C "$1" -x; "$1/bin/python3" -c "import numpy"', prefix, copy])

        times = alternate(options.rounds, time_first_job, time_copy)
    yield ratio_row(f"first job with a venv of {size_mib} MiB; tar and zstd", *times, "<= 3")


def compare_repeated_runs(what, rounds, sent, installed):
    alternate(WARM_UPS, sent, installed)
    ours, theirs = alternate(rounds, sent, installed)
    return rows.Row(f"repeated run of {what}, extra time; whole run if installed", "s",
                    statistics.median(a - b for a, b in zip(ours, theirs)), statistics.median(theirs), None, "<= 1",
                    reference_runs=theirs)


def find_conda_prefix(options, cleanup):
    if options.conda:
        return os.path.abspath(options.conda)
    if not shutil.which("micromamba"):
        return None
    # Every lab can see the build directory.
    prefix = os.path.join(cleanup.enter_context(tempfile.TemporaryDirectory(dir=options.build_dir)), "conda")
    lab_grid.run(["micromamba", "create", "--yes", "--prefix", prefix, "--channel", "conda-forge", *CONDA_PACKAGES])
    return prefix


def compare_conda(rounds, prefix, bare, full):
    """The reference's hosts have the environment in /usr/local. Its Open MPI works only at the
    original path, so both sides use the system's mpiexec."""
    n_files = sum(len(names) for _, _, names in os.walk(prefix))
    if n_files < CONDA_MIN_FILES:
        sys.exit(f"'{prefix}' has {n_files:,} files, but this benchmark needs {CONDA_MIN_FILES:,}")
    for host in full.hosts[1:]:
        full.on(host, "sh", "-ec", 'mount -t tmpfs -o mode=755 none /usr/local; cd /usr/local; mkdir bin conda; '
                'mount --bind "$0" conda; ln -s ../conda/bin/python3 bin/conda-python', prefix)
        full.on(host, full.infinity, "host", "set", "--offers", "conda-python")
    script = ["-c", "import numpy, scipy.linalg, sys; assert scipy.__file__.startswith(sys.argv[1])"]
    return compare_repeated_runs(
        f"conda with {n_files:,} files", rounds,
        lambda: time_job(bare, "--nodes", "2", "--with", prefix, f"{prefix}/bin/python3", *script, prefix),
        lambda: time_job(full, "--nodes", "2", "--no-software", "conda-python", *script, "/usr/local/conda"))


def measure_repeated_run(options):
    with contextlib.ExitStack() as cleanup:
        prefix = find_conda_prefix(options, cleanup)
        bare = cleanup.enter_context(LabGrid(options.build_dir, 3, bare=True))
        full = cleanup.enter_context(LabGrid(options.build_dir, 3, name=f"{bare.name}-full", policy=["--offers", "lmp"]))
        for lab in bare, full:
            shutil.copy(MELT, lab.directory)
        job = ["--nodes", "2", "--no-project", "lmp", "-in", MELT.name, "-log", "none"]
        yield compare_repeated_runs("LAMMPS", options.rounds, lambda: time_job(bare, *job),
                                    lambda: time_job(full, "--no-software", *job))
        if prefix:
            yield compare_conda(options.rounds, prefix, bare, full)
        else:
            skip("the conda environment", "micromamba is not installed; name an existing environment with --conda")


def measure_second_job(options):
    """The environment has no byte code at first, as after `uv sync`. The runs at home use a copy,
    so that they compile nothing for the job."""
    with LabGrid(options.build_dir, 2, bare=True) as lab:
        home, job = pathlib.Path(lab.directory, "home"), pathlib.Path(lab.directory, "job")
        lab_grid.run(["/usr/bin/python3", "-m", "venv", str(job / "env")])
        lab_grid.run([str(job / "env/bin/pip"), "install", "--no-compile", "pandas", "matplotlib", "numba"])
        (job / "analyze.py").write_text(ANALYSIS, encoding="utf-8")
        shutil.copytree(job, home, symlinks=True)

        def time_script(folder, *launcher):
            return time_command([*lab.enter(SUBMITTER), "env", "-C", str(folder), "-u", "PYTHONDONTWRITEBYTECODE",
                                 *launcher, "env/bin/python", "analyze.py"])

        sides = lambda: time_script(job, lab.infinity, "run", "-n", "1"), lambda: time_script(home)
        alternate(1, *sides)
        os.sync()
        times = alternate(options.rounds, *sides)
    yield ratio_row("later jobs with pandas, Matplotlib and Numba; later runs at home", *times, "<= 1.75")


def measure_short_jobs(options):
    """The baseline's hosts need Open MPI, so they are never bare."""
    if not options.baseline:
        skip("the comparison with an earlier build", "--baseline was not given")
        return
    with LabGrid(options.build_dir) as full, LabGrid(options.build_dir, name=f"{full.name}-bare", bare=True) as bare, \
            LabGrid(options.baseline, name=f"{full.name}-baseline") as baseline:
        # Outside the current folder, the program brings no project with it.
        program = os.path.join(os.path.abspath(options.build_dir), "tests", "bench", "trivial-mpi")
        for what, nodes, command in (("taskadd", [], ["taskadd", "--generate", "1000"]),
                                     ("trivial MPI program, 4 nodes", ["--nodes", "4"], [program])):
            sides = [functools.partial(time_job, lab, *nodes, *command) for lab in (full, bare, baseline)]
            # Fill every host's cache, because the planner may choose any.
            for lab in full, bare, baseline:
                time_job(lab, "--nodes", "4", *command)
            alternate(WARM_UPS, *sides)
            on_full, on_bare, before = alternate(options.rounds * SHORT_JOBS_PER_ROUND, *sides)
            yield ratio_row(f"{what}; the baseline", on_full, before, "<= 1.25")
            yield ratio_row(f"{what}, bare hosts; the baseline", on_bare, before, "<= 1.25")


def read_memory_mib(pid, field):
    status = pathlib.Path(f"/proc/{pid}/status").read_text(encoding="utf-8")
    return int(status.split(f"{field}:")[1].split()[0]) / 1024


def measure_memory(options):
    """The files are distinct, and fill enough packs to keep every thread busy."""
    with LabGrid(options.build_dir, 2, bare=True) as lab:
        prefix = pathlib.Path(lab.directory, "prefix")
        for number in range(MEMORY_FILES):
            path = prefix / f"lib/python3.12/site-packages/package_{number // 500}/part_{number // 10}/module_{number}.py"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(os.urandom(4096).hex(), encoding="utf-8")
        pids = [lab.daemon_pid(host) for host in lab.hosts]
        idle = [read_memory_mib(pid, "VmRSS") for pid in pids]
        for _ in range(options.rounds):
            time_job(lab, "-n", "1", "--with", str(prefix), "sh", "-c", f"test -s {path}")
        for role, pid, idle_mib in zip(("submitter", "host"), pids, idle):
            yield rows.Row(f"{MEMORY_FILES:,} files, the {role}'s peak memory above idle; idle", "MiB",
                           read_memory_mib(pid, "VmHWM") - idle_mib, idle_mib, None, "<= 100")


def main():
    parts = {"repeated-run": measure_repeated_run, "first-run": measure_first_run, "swarm": measure_swarm,
             "short-jobs": measure_short_jobs, "memory": measure_memory, "second-job": measure_second_job,
             "host-choice": measure_host_choice, "first-venv-job": measure_first_venv_job}
    parser = rows.parser(__doc__)
    parser.add_argument("--only", choices=parts, help="run only this part")
    parser.add_argument("--baseline", metavar="BUILD-DIR", help="compare short jobs with this earlier build")
    parser.add_argument("--conda", metavar="PREFIX",
                        help="use this conda environment, which needs scipy (default: create one with micromamba)")
    parser.add_argument("--large-venv", metavar="PREFIX",
                        help="use this venv of about 700 MiB, which needs numpy (default: create one with pip)")
    parser.add_argument("--install", action="store_true", help="install OpenSSH's server if it is missing")
    options = parser.parse_args()
    options.build_dir = os.path.abspath(options.build_dir)
    openssh.ensure(options.install)
    if not shutil.which("lmp") or not shutil.which("rsync") or not shutil.which("zstd"):
        sys.exit("this benchmark needs the packages lammps, rsync and zstd")
    table = [row for name, measure in parts.items() if options.only in (None, name) for row in measure(options)]
    return rows.finish(table, options.json)


if __name__ == "__main__":
    sys.exit(main())
