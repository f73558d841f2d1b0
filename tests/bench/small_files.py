"""The part of bench-files.py that measures whole commands with many small files.

The reference runs the same program in a folder that stands for the host's. A local `rsync -a`
copies the files to or from there, and `sync` makes them as durable as Infinity does."""

import os
import pathlib
import statistics
import sys
import time

import job_costs
import lab_grid
import rows

N_FOLDERS, FILES_PER_FOLDER, FILE_BYTES = 100, 200, 2000
N_FILES = N_FOLDERS * FILES_PER_FOLDER
READ = f"test $(find data -type f -exec cat {{}} + | wc -c) = {N_FILES * FILE_BYTES}"
# Random data could start like a script, which an export would withhold.
WRITE = f"""for folder in $(seq {N_FOLDERS}); do
  mkdir -p data/$folder
  head -c {FILES_PER_FOLDER * FILE_BYTES} /dev/urandom | tr '#' x | split -b {FILE_BYTES} - data/$folder/
done"""


def time_script(lab, folder, script):
    """Returns the seconds that a shell script takes on the submitter, once all is idle and on disk."""
    job_costs.await_idle(lab)
    os.sync()
    begin = time.monotonic()
    lab.on(lab_grid.SUBMITTER, "env", "-C", str(folder), "sh", "-ec", script)
    return time.monotonic() - begin


def time_job(lab, folder):
    return time_script(lab, folder, f"'{lab.infinity}' run --input . ./job.sh")


def list_times(folder):
    return {path: path.stat().st_mtime_ns for path in folder.glob("data/*/*")}


def measure_reading(lab, number):
    """Returns the seconds of Infinity and of the reference. No node has seen the files before."""
    project = job_costs.make_project(lab, f"read-{number}", READ, {})
    lab_grid.run(["sh", "-ec", WRITE], cwd=project)
    time.sleep(job_costs.HASH_TRUST_S)
    reference_s = time_script(lab, project, f"rsync -a . '{project}.host'; sync -f .; cd '{project}.host'; sh job.sh")
    return time_job(lab, project), reference_s


def measure_writing(lab, project):
    """Likewise for a job that writes the files, whether or not `project` has them already."""
    host = pathlib.Path(f"{project}.host")
    host.mkdir(exist_ok=True)
    reference_s = time_script(lab, host, f"sh '{project}/job.sh'; rsync -a . '{project}.copy'; sync -f .")
    before = list_times(project)
    ours_s = time_job(lab, project)
    n_new = len(list_times(project).items() - before.items())
    if n_new != N_FILES:
        sys.exit(f"the job has written {n_new} files instead of {N_FILES}")
    return ours_s, reference_s


def make_row(what, limit, pairs):
    ours, reference = zip(*pairs, strict=True)
    ratio = statistics.median(own / other for own, other in pairs)
    return rows.Row(f"{what} {N_FILES} files of 2 kB; the program and a local rsync", "s", statistics.median(ours),
                    statistics.median(reference), ratio, limit, ours, reference)


def measure(lab, rounds):
    """Returns three rows. Nothing is deleted between rounds, because that slows some file systems."""
    # The host gets the software of the programs before anything is timed.
    time_job(lab, job_costs.make_project(lab, "software", "find . | head | split; seq 1 | cat | wc; mkdir data", {}))
    reads, writes, overwrites = [], [], []
    for number in range(rounds):
        reads.append(measure_reading(lab, number))
        project = job_costs.make_project(lab, f"write-{number}", WRITE, {})
        writes.append(measure_writing(lab, project))
        overwrites.append(measure_writing(lab, project))
    return [make_row("a first job gets", "<= 2", reads), make_row("a job writes", "<= 2", writes),
            make_row("a job overwrites", "<= 1.6", overwrites)]
