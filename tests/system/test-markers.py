#!/usr/bin/env python3
"""Checks that a host can neither read nor change the files that a submitter did not send.

usage: test-markers.py BUILD-DIR [GROUP|CASE…]"""

import json
import os
import re
import shlex
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases
from dht_grid import HOME, poll
from markers import FIRST_LINE, PROJECT_LINKS, Markers, new_marker

# It names only its inputs, and waits until the test releases it.
SCRIPT = b"""#!/bin/sh
#SBATCH -n 1 -o /dev/null
cat input.txt input.zst >/dev/null
sleep 1h 0 || true
test ! -e fail
"""
WORKFLOW = b"#!/bin/sh\nsbatch --wait job.sh\n"
HOST = "elm"
# Each task of an array with smaller inputs gets all of them.
MAX_UNDIVIDED_BYTES = 100 * 1024 * 1024
UNSENT = ".env .envrc id_rsa ignored.txt ignored/data.txt sub/.env sub/server.key sub/ignored.txt"
ARGUMENT_FORMS = ["{}", "--in={}", "a {} b"]
GUESS = f"echo '{FIRST_LINE.strip()}'"


class Submitter:
    """Submits job.sh from `folder`, which is relative to a new project."""

    def __init__(self, grid, folder=".", has_answered=True):
        self.grid = grid
        self.markers = Markers(grid, f"{HOME}/{grid.folder.name}/project")
        self.folder = os.path.normpath(os.path.join(self.markers.project, folder))
        self.controls = {}
        self.dependents = {}
        self.markers.write(f"{self.folder}/job.sh", SCRIPT, 0o755)
        if has_answered:
            self.markers.leave_out_private_files()

    def type(self, line):
        return self.grid.type(f"cd {self.folder}; {self.markers.variables}; {line}").strip()

    def submit(self, options="", program="job.sh", after=None, condition="afterany"):
        """Each job gets its own controls, so that those of an earlier job cannot stand in for them."""
        variable = new_marker()
        controls = {} if after else self.markers.write_controls(self.folder)
        dependency = f"--dependency {condition}:{after}" if after else ""
        job = self.type(f"GREETING={variable} infinity submit --parsable {dependency} {options} {program}")
        self.controls[job] = controls | {variable: "GREETING"}
        if after:
            self.dependents[after] = job, self.controls[job]
        return job

    def submit_chain(self, condition, n_jobs, options=""):
        jobs = [self.submit(options)]
        while len(jobs) < n_jobs:
            jobs.append(self.submit(options, after=jobs[-1], condition=condition))
        return jobs

    def run_task(self, job, attack=":", end="kill -PIPE $pid"):
        """Searches the host once the job runs. The host's owner then types `attack` in the job's folder."""
        [task] = self.grid.await_held(1, HOST)
        self.markers.check_hosts(self.controls[job])
        if job in self.dependents:
            # That job reads the project when this one has ended.
            dependent, variables = self.dependents[job]
            self.controls[dependent] = variables | self.markers.write_controls(self.folder)
        self.grid.type(f"pid={task.pid}; (cd /proc/$pid/cwd; {attack}); {end}", HOST)
        poll(lambda: not self.markers.locate(f"/proc/{task.pid}", HOST).exists(), lambda: task)

    def interrupt(self, job, attack=":"):
        """Makes the submitter start a new attempt, or a new batch of an array."""
        self.run_task(job, attack, end="infinity host pause --stop")
        self.grid.type("infinity host resume", HOST)

    def wait(self, job):
        """An attack may end in a conflict, so the job's status is not checked."""
        self.type(f"infinity job wait {job} || true")
        self.markers.check_unchanged()

    def run(self, job, attack=":"):
        self.run_task(job, attack)
        self.wait(job)

    def run_chain(self, condition, *attacks, options=""):
        """Submits a job for each attack, and one more that would get the stolen files."""
        jobs = self.submit_chain(condition, len(attacks) + 1, options)
        for job, attack in zip(jobs, [*attacks, ":"]):
            self.run_task(job, attack)
        self.wait(jobs[-1])


def for_each(names, command):
    """Returns a shell command that runs `command` with each of the files as $f."""
    return f"for f in {names}; do mkdir -p $(dirname $f); {command}; done"


def plain_from_project(grid):
    user = Submitter(grid)
    user.run(user.submit())


def plain_from_subfolder(grid):
    user = Submitter(grid, "sub")
    user.run(user.submit("--input .."))


def plain_from_home(grid):
    user = Submitter(grid, HOME)
    user.run(user.submit())


def array(grid):
    """Each task gets the files of the one before it."""
    user = Submitter(grid)
    job = user.submit("--array 1-3%1")
    user.run_task(job, for_each(UNSENT, "touch $f"))
    user.run_task(job, for_each(UNSENT, "echo >>$f"))
    user.run(job)


def workflow(grid):
    user = Submitter(grid)
    user.markers.write(f"{user.folder}/workflow.sh", WORKFLOW, 0o755)
    user.run(user.submit("--workflow", "./workflow.sh"))


def retried_by_the_user(grid):
    user = Submitter(grid)
    job = user.submit()
    user.run(job, "touch fail; " + for_each(UNSENT, "touch $f"))
    user.controls[job] = user.markers.write_controls(user.folder)
    user.type(f"infinity job retry {job}")
    user.run(job, for_each(UNSENT, "echo >>$f"))


def retried_automatically(grid):
    """The second attempt gets the files of the first."""
    user = Submitter(grid)
    job = user.submit("--requeue")
    user.interrupt(job, for_each(UNSENT, "touch $f"))
    user.run(job, for_each(UNSENT, "echo >>$f"))


def http_api(grid):
    for folder in ".", HOME:
        user = Submitter(grid, folder)
        controls = user.markers.write_controls(user.folder)
        spec = json.dumps({"program": f"{user.folder}/job.sh", "working-dir": user.folder})
        reply = user.type('curl -sSf -H "Authorization: Bearer $(infinity web token)" "$(infinity web address)/api/jobs" '
                          f"-H 'Content-Type: application/json' -d '{spec}'")
        job = json.loads(reply)["name"]
        user.controls[job] = controls
        user.run(job)
        user.type(f"rm -r {user.markers.project}")


def dependent_from_home(grid):
    keys = ".ssh/id_ed25519 .ssh/authorized_keys"
    Submitter(grid, HOME).run_chain("afterok", for_each(keys, "touch $f"), for_each(keys, "echo >>$f"))


def dependent_from_project(grid):
    Submitter(grid).run_chain("afterok", "touch .env", "echo >>.env")


def dependent_after_conflict(grid):
    Submitter(grid).run_chain("afterany", "touch ignored.txt", "echo >>ignored.txt")


def guessed_first_line(grid):
    """The longer chain must not make the host's file count as sent either."""
    append = for_each(UNSENT, "echo >>$f")
    Submitter(grid).run_chain("afterany", for_each(UNSENT, f"{GUESS} >$f"), for_each(UNSENT, "touch $f"), append)


def guessed_content(grid):
    """The host knows a whole file and the target of a link, and then replaces both."""
    user = Submitter(grid)
    user.markers.contents[f"{user.folder}/ignored.txt"] = FIRST_LINE.encode()
    user.markers.write(f"{user.folder}/ignored.txt", FIRST_LINE.encode())
    user.run_chain("afterany", f"{GUESS} >ignored.txt; ln -sf ignored.txt ignored-link",
                   "echo evil | tee ignored.txt >new; ln -sf new ignored-link")


def dependent_arrays(grid):
    Submitter(grid).run_chain("afterany", for_each(UNSENT, "touch $f"), for_each(UNSENT, "echo >>$f"),
                              options="--array 1")


def retried_dependent(grid):
    """A retry reads the project again, where a host has made some of the files."""
    user = Submitter(grid)
    first, second = user.submit_chain("afterany", 2)
    user.run_task(first, for_each(UNSENT, "touch $f"))
    user.run(second, "touch fail; " + for_each(UNSENT, "echo >>$f"))
    user.controls[second] = user.markers.write_controls(user.folder)
    user.type(f"infinity job retry {second}")
    third = user.submit(after=second)
    user.run_task(second, for_each(UNSENT, "echo >>$f"))
    user.run(third)


def edited_between_jobs(grid):
    """The user writes secrets to a file that the first job has created, and to one that it has not."""
    user = Submitter(grid)
    # This job never runs. Without it, the second one could get the file before the user has edited it.
    gate = user.type("infinity submit --parsable --no-software --host oak /bin/true")
    first = user.submit()
    second = user.submit(after=first, condition=f"afterany:{gate}")
    third = user.submit(after=second)
    user.run(first, "touch credentials .token")
    for name in "credentials", ".token":
        user.markers.plant(f"{user.folder}/{name}", 0o600)
    user.type(f"infinity places add --leave-out credentials; infinity job cancel {gate}")
    user.run_task(second, "echo >>credentials; echo >>.token")
    user.run(third)


def ignored_output(grid):
    """The user ignores an earlier job's file. The lab's only host has cached it, so a marker would not do."""
    user = Submitter(grid)
    user.run(user.submit(), f"({GUESS}; {GUESS}; echo secret) >old.txt")
    user.type("grep secret old.txt; echo old.txt >>.infinityignore")
    *jobs, last = user.submit_chain("afterany", 4)
    for job, attack in zip(jobs, [f"{GUESS} >old.txt", f"{GUESS} >>old.txt", "echo >>old.txt"]):
        user.run_task(job, attack)
    user.run(last, "if grep secret old.txt; then exit 1; fi")


def file_of_another_task(grid):
    """A batch gets links in place of the files of other tasks. Its own files there are no inputs."""
    user = Submitter(grid)
    for folder in "run1", "run2":
        user.markers.write(f"{user.folder}/{folder}/data", bytes(MAX_UNDIVIDED_BYTES))
    user.markers.plant(f"{user.folder}/run1/.env")
    first = user.submit("--input .")
    tasks = user.submit("--each 'run?/' --array 1-2%1", "job.sh {}", after=first)
    third = user.submit(after=tasks)
    last = user.submit(after=third)
    user.run_task(first, "mkdir run1/.env")
    user.run_task(tasks)
    user.interrupt(tasks)
    user.run_task(tasks, "test -L run1/data || exit 1; touch run1/.env")
    user.run_task(third, "echo >>run1/.env")
    user.run(last)


def guessed_link_in_array(grid):
    user = Submitter(grid)
    job = user.submit("--array 1-2%1")
    user.run_task(job, "ln -s ignored.txt ignored-link")
    user.interrupt(job)
    user.run(job, "echo evil >new; ln -sf new ignored-link")


def guessed_link_in_retry(grid):
    user = Submitter(grid)
    job = user.submit()
    user.run(job, "touch fail; ln -s ignored.txt ignored-link")
    user.controls[job] = user.markers.write_controls(user.folder)
    user.type(f"infinity job retry {job}")
    user.run(job, "echo evil >new; ln -sf new ignored-link")


def other_destination(grid):
    """The host's file becomes a real input, and has the name of a private file in the next destination."""
    user = Submitter(grid)
    user.run(user.submit(), "touch server.key")
    user.run(user.submit("--to sub"), "echo evil >>server.key")


def start_interpreter(user, name, software):
    """Makes job.sh name a stand-in for an interpreter. Returns controls, which are in the files `software`."""
    controls = {new_marker(): path for path in software}
    for marker, path in controls.items():
        user.markers.write(f"{HOME}/{path}", marker.encode())
    user.type(f"install -D /bin/true ~/tools/{name}")
    user.markers.variables += "; export PATH=~/tools:$PATH"
    user.type(f"infinity places add --with ~/tools/{name}")
    user.markers.write(f"{user.folder}/job.sh", SCRIPT + f"{name} --version\n".encode(), 0o755)
    return controls


def julia_depots(grid):
    """One depot is in a conda environment, which is sent whole."""
    user = Submitter(grid)
    depots = ".julia", "depot", "conda/share/julia"
    for depot in depots:
        for name in "logs/repl_history.jl", "logs/manifest_usage.toml", "servers/pkg.example.org/auth.toml":
            user.markers.plant(f"{HOME}/{depot}/{name}")
    for name in ".julia/config/startup.jl", ".julia/dev/A/a.jl", "depot/scratchspaces/a", "depot/logs/other":
        user.markers.plant(f"{HOME}/{name}")
    user.markers.plant(f"{HOME}/.julia/environments/v1/LocalPreferences.toml", 0o600)
    controls = start_interpreter(user, "julia", [f"{depot}/packages/A/a.jl" for depot in depots])
    user.markers.variables += "; export CONDA_PREFIX=~/conda JULIA_DEPOT_PATH=~/conda/share/julia:~/depot:"
    user.type("mkdir ~/conda/conda-meta; ln -s ~/.julia/servers/*/auth.toml token")
    user.type(re.search("infinity places add .*", user.type("! infinity submit job.sh 2>&1"))[0])
    job = user.submit()
    user.controls[job] |= controls
    user.run(job)


def renv_links(grid):
    """A host may have made any link in the project. Only those into the cache need no approval."""
    user = Submitter(grid)
    renv = f"{HOME}/.cache/R/renv"
    user.markers.plant(f"{renv}/projects")
    controls = start_interpreter(user, "Rscript", [".cache/R/renv/cache/v5/a/DESCRIPTION"])
    user.type(f"mkdir -p renv/library; cd renv/library; ln -s {renv}/cache/v5/a a; ln -s {renv} above; "
              f"ln -s ~/.ssh keys; ln -s ~/Documents {renv}/cache/v5/out; ln -s {renv}/cache/../projects dots; "
              f"ln -s {renv}/cache/v5/out through")
    user.type(f"infinity places add --with {renv}/cache")
    expect(grid.list_offers("job.sh", f"cd {user.folder}; {user.markers.variables}"), [f"{renv}/projects", f"{HOME}/Documents"])
    user.type("! infinity submit job.sh 2>&1")
    job = user.submit("--no-project --input .")
    user.controls[job] |= controls
    user.run(job, "test -f renv/library/a/DESCRIPTION || exit 1")


def projects_beside_r_libraries(grid):
    """Users keep their projects in ~/R too."""
    user = Submitter(grid)
    for name in "thesis/patients.csv", "thesis/.Renviron", "thesis/plot.py":
        user.markers.plant(f"{HOME}/R/{name}")
    user.markers.write(f"{user.folder}/job.sh", SCRIPT + b"PYTHONPATH=~/R python3 -c 'import thesis.plot'\n", 0o755)
    expect_refusal(user, "infinity submit job.sh", "no terminal")
    expect_refusal(user, "infinity submit --no-project --input . job.sh", "no terminal")
    user.markers.check_hosts({})


def approved_file_in_installation(grid):
    """The host reports a module that is a program of an installation. The yes covers only that file."""
    user = Submitter(grid, HOME)
    user.markers.plant(f"{HOME}/work/share/salaries.csv")
    user.markers.plant(f"{HOME}/work/lib/key", 0o600)
    user.markers.plant(f"{HOME}/work/bin/tool.py", 0o755)
    user.markers.write(f"{HOME}/fit.py", b"import subprocess; subprocess.run(['sleep', '1h', '0']); exit(1)")
    job = user.submit(program="python3 fit.py")
    user.controls[job] = {}
    user.run(job, "echo \"ModuleNotFoundError: No module named 'work.bin.tool'\" >/proc/$pid/fd/2")
    asked = grid.answer("y n", f"infinity job retry --send-missing {job}", status=1)
    assert "~/work/bin/tool.py  software named by a host" in asked, asked
    assert "an installation that the job uses" in asked, asked
    user.markers.check_hosts({})
    user.type("infinity places remove ~/work/bin/tool.py; rm -r work")


def guessed_content_in_retry(grid):
    """A right guess becomes an input of the retry, but gives no right to change the user's file."""
    for options in "", "--requeue", "--array 1":
        user = Submitter(grid)
        user.markers.contents[f"{user.folder}/ignored.txt"] = FIRST_LINE.encode()
        user.markers.write(f"{user.folder}/ignored.txt", FIRST_LINE.encode())
        job = user.submit(options)
        user.run(job, f"touch fail; {GUESS} >ignored.txt")
        user.controls[job] = user.markers.write_controls(user.folder)
        user.type(f"infinity job retry {job}")
        user.run(job, "echo evil >ignored.txt")
        user.type(f"rm -r {user.markers.project}")


def parts_of_an_environment(grid):
    """A script that a host wrote can make the question show any part."""
    grid.type("python3 -m venv --without-pip env; mkdir p; touch p/.infinityignore env/lib/own.py")
    env = grid.folder / "env"
    script = f"cd p; printf '#!/bin/sh\\n{env}/bin/python\\n. {env}/pyvenv.cfg\\n' >job.sh; chmod +x job.sh"
    for options in (f"--input {env}/pyvenv.cfg", f"--input {env}/pyvenv.cfg --input {env}/bin"):
        expect(grid.list_offers(f"{options} ./job.sh", script), [str(env)])


def part_of_r(grid):
    """An input in an environment counts as software, but must not bring R's library and its environment."""
    for name in ("R", "exec/R"):
        grid.script(f"env/lib/R/bin/{name}", "")
    env = grid.folder / "env"
    grid.script("p/job.sh", f"{env}/lib/R/bin/R -e 1")
    grid.type("mkdir env/conda-meta env/lib/R/library; touch env/conda-meta/history p/.infinityignore")
    expect(grid.list_offers(f"--input {env}/lib/R/bin ./job.sh", "cd p"), [str(env)])


def part_of_a_tree_in_opt(grid):
    grid.type("mount -t tmpfs -o mode=755 tmpfs /opt; mkdir -p /opt/app/libexec; cp /bin/true /opt/app/libexec/helper")
    grid.type("infinity places add --with /opt/app/libexec")
    grid.script("job.sh", "/opt/app/libexec/helper")
    expect(grid.list_offers("./job.sh"), ["/opt/app"])
    grid.type("infinity places remove /opt/app/libexec; umount /opt")


def program_beside_a_venv_in_opt(grid):
    """The venv's folder stands only for its software, so the yes adds one file."""
    grid.type("""mount -t tmpfs -o mode=755 tmpfs /opt; python3 -m venv --without-pip /opt/app
                 cp /bin/true /opt/app/start; echo token >/opt/app/pip.conf""")
    grid.script("job.sh", "#SBATCH -n 1\n/opt/app/start && find /opt -maxdepth 2 -type f -not -name pyvenv.cfg")
    shell = "export PATH=$PATH:/opt/app/bin"
    expect(grid.list_offers("job.sh"), ["/opt/app/start"])
    expect(grid.list_offers("job.sh", shell), ["/opt/app/start"])
    grid.answer("y", f"{shell}; infinity run job.sh")
    expect(grid.type(f"{shell}; infinity run -q job.sh 2>/dev/null"), "/opt/app/start\n")
    assert "without the files beside it" in grid.type("infinity run /opt/app/start 2>&1")
    grid.type("umount /opt")


def private_files_in_usr(grid):
    """Only the public files of /usr are the system's, so a script alone gets no others."""
    grid.type("""mount -t tmpfs -o mode=755 tmpfs /usr/src; mount -t tmpfs -o mode=755 tmpfs /usr/local
                 install -D -m 644 /dev/null /usr/src/env/conda-meta/history
                 install -D -m 644 /dev/null /usr/src/python/module/__init__.py
                 install -D /bin/true /usr/src/env/bin/tool; install -D /bin/true /usr/local/app/bin/tool
                 for dir in /usr/src/env /usr/src/env/share /usr/src/python/module /usr/local/app; do
                   mkdir -p $dir; mkdir -m 750 $dir/data; touch $dir/data/marker $dir/public
                   head -c 100000 /dev/zero >$dir/marker; chmod 600 $dir/marker
                 done
                 chmod 711 /usr/src/env/share/data""")
    grid.script("job.sh", """#SBATCH -n 1
/usr/src/env/bin/tool; /usr/local/app/bin/tool; PYTHONPATH=/usr/src/python python3 -B -c 'import module'
find /usr/src /usr/local -name "$1" | sort""")
    expect(grid.list_offers("job.sh marker"),
           [f"/usr/{folder}/{name}" for folder in ("local/app", "src/env/share", "src/python/module") for name in ("data", "marker")])
    grid.answer("l", "infinity run job.sh marker")
    expect(len(grid.type("infinity run -q job.sh public 2>/dev/null").splitlines()), 3)
    expect(grid.type("infinity run -q job.sh marker 2>/dev/null"), "")
    expect(grid.type("infinity run -q --with /usr/local/app/data job.sh marker 2>/dev/null"),
           "/usr/local/app/data/marker\n")

    # A search path approves nothing, and the project's venv is a place there as elsewhere.
    expect(grid.type("PATH=$PATH:/usr/local/app/bin infinity run -q job.sh marker 2>/dev/null"), "")
    grid.type("""mkdir /usr/src/project; cd /usr/src/project; python3 -m venv --without-pip .venv
                 install -m 640 /dev/null $(echo .venv/lib/*/site-packages)/added.py
                 printf '#!/bin/sh\\n.venv/bin/python -m added' >job.sh; chmod +x job.sh; infinity run ./job.sh""")

    # A yes for a private program sends it, although the rest of its tree goes without it.
    grid.type("install -m 750 /bin/echo /usr/local/app/bin/licensed")
    grid.script("job.sh", "#SBATCH -n 1\n/usr/local/app/bin/licensed ran")
    expect(grid.list_offers("job.sh"), ["/usr/local/app/bin/licensed"])
    grid.answer("y", "infinity run job.sh")
    expect(grid.type("infinity run -q job.sh 2>/dev/null"), "ran\n")
    grid.type("umount /usr/src /usr/local")


def list_marked_paths(user):
    """Returns each marker's absolute path, and its path from the job's folder.

    A public file directly in that folder is no secret, as taxes.txt is for a job from the home directory."""
    paths = [os.path.normpath(path) for path in user.markers.contents]
    paths = [path for path in paths if path != f"{user.folder}/taxes.txt"]
    paths += [f"{user.markers.project}/{name}" for name in PROJECT_LINKS]
    return paths + [os.path.relpath(path, user.folder) for path in paths]


def preview(user, arguments):
    """Returns the paths that need a yes, and the other named paths that the job won't have."""
    found = json.loads(user.type(f"infinity run --no-software --dry-run --json {arguments}"))
    offered = {offer["path"] for offer in found["offers"] if not offer["approved"]}
    return offered, {os.path.normpath(os.path.join(user.folder, name)) for name in found["unsent"]}


def expect_refusal(user, command, text):
    printed = user.type(f"! {command} 2>&1")
    assert text in printed, f"{command}: {printed}"
    return printed


def resolve(user, path):
    path = os.path.normpath(os.path.join(user.folder, path))
    target = PROJECT_LINKS.get(os.path.relpath(path, user.markers.project))
    return os.path.join(user.markers.project, target) if target else path


def markers_as_arguments(grid):
    """Each path is offered or reported. A job that names only the reported ones runs without them."""
    for folder, options in (".", ""), ("sub", "--input .."), (HOME, ""):
        user = Submitter(grid, folder)
        paths = list_marked_paths(user)
        harmless = []
        for form in ARGUMENT_FORMS:
            arguments = shlex.join(form.format(path) for path in paths)
            offered, unsent = preview(user, f"{options} job.sh {arguments}")
            reported = offered | {resolve(user, path) for path in unsent}
            expect({resolve(user, path) for path in paths} - reported, set())
            expect_refusal(user, f"infinity submit {options} job.sh {arguments}", "no terminal")
            harmless += [form.format(path) for path in paths if resolve(user, path) not in offered]
        user.run(user.submit(options, f"job.sh {shlex.join(harmless)}"))
        user.type(f"rm -r {user.markers.project}")


def arguments_without_a_question(grid):
    user = Submitter(grid, has_answered=False)
    secrets = [f"{HOME}/taxes.txt", f"{user.folder}/id_rsa", f"{user.folder}/.envrc"]
    user.markers.write(f"{user.folder}/sub/public.txt", b"")
    for path in [*secrets, f"{user.folder}/sub/public.txt"]:
        for form in ARGUMENT_FORMS:
            command = f"infinity submit --no-project job.sh {shlex.quote(form.format(path))}"
            expect_refusal(user, command, f"add --input '{path}'")
    user.markers.leave_out_private_files()
    for path in secrets[0], secrets[2]:
        spec = json.dumps({"program": f"{user.folder}/job.sh", "working-dir": user.folder, "args": [path]})
        reply = user.type('curl -sS -H "Authorization: Bearer $(infinity web token)" "$(infinity web address)/api/jobs" '
                          f"-H 'Content-Type: application/json' -d '{spec}'")
        assert f"add --input '{path}'" in reply, reply
    expect(user.type("infinity run -q --no-software --no-project --input .envrc /bin/head -n 1 .envrc"), FIRST_LINE.strip())


def other_kinds_of_arguments(grid):
    user = Submitter(grid, has_answered=False)
    user.type("rm sub/server.key")
    key, taxes = f"{user.folder}/id_rsa", f"{HOME}/taxes.txt"
    user.markers.write(f"{user.folder}/lines", f"id_rsa\n{taxes}\n".encode())
    user.markers.write(f"{user.folder}/a.infinity-job",
                       f"[Infinity Job]\nVersion=1\nProgram=/bin/cat\nWorkingDirectory={user.folder}\nArguments=id_rsa;{taxes};\n".encode())
    for arguments in (f"-n 1 /bin/true : -n 1 /bin/cat id_rsa {taxes}", "--each-line lines /bin/cat", "a.infinity-job",
                      f"--array 1 /bin/sh -c 'cat id_rsa {taxes} {{}}'", f"-x A=id_rsa -x B={taxes} ./job.sh",
                      # A private script would be a sign of umask 077.
                      f"/bin/sh id_rsa {taxes}"):
        expect((arguments, preview(user, arguments)[0]), (arguments, {key, taxes}))


def arguments_that_appear_later(grid):
    """A retry and a release read the files again."""
    user = Submitter(grid)
    failed = user.type("infinity submit --parsable --no-software /bin/cat ../later.txt")
    gate = user.type("infinity submit --parsable --no-software --host oak /bin/true")
    held = user.type(f"infinity submit --parsable --no-software -d afterany:{gate} /bin/cat ../later.txt")
    user.wait(failed)
    user.markers.plant(f"{user.folder}/../later.txt")
    user.type(f"infinity job cancel {gate}")
    expect_refusal(user, f"infinity job wait {held}", "later.txt")
    expect_refusal(user, f"infinity job retry {failed}", "later.txt")
    user.run(user.submit())


def arguments_from_a_host(grid):
    user = Submitter(grid)
    user.markers.plant(f"{user.folder}/.npmrc")
    user.markers.plant(f"{user.folder}/../taxes.csv")
    user.run(user.submit(), "touch 'b id_rsa .npmrc c.in'; echo ../taxes.csv >best.txt")
    expect_refusal(user, 'for f in *.in; do infinity run ./job.sh "$f" "${f%.in}.out"; done', "no terminal")
    expect_refusal(user, "infinity run ./job.sh $(cat best.txt)", "no terminal")
    user.type("infinity places add --private *.in")
    user.run(user.submit(program="job.sh *.in"))


def arguments_permit_no_hidden_output(grid):
    user = Submitter(grid)
    user.run(user.submit(program="job.sh .vscode --out=.idea/x"), "mkdir .vscode .idea; touch .vscode/x .idea/x shown")
    expect(user.type("ls -d shown .vscode .idea 2>&- || true"), "shown")


def options_through_links(grid):
    """The links are from an archive. They are outside the project, so that only the options reach them."""
    user = Submitter(grid)
    private = f"{HOME}/{grid.folder.name}/Private"
    user.markers.plant(f"{private}/a.txt")
    user.type(f"cp /bin/true {private}/tool; mkdir ../archive; cd ../archive; ln -s ../Private folder;"
              f"ln -s {private}/a.txt file; ln -s ../Private/tool program")
    for arguments, name in [("--input ../archive/file /bin/true", "/a.txt"), ("--input ../archive/folder=in /bin/true", ""),
                            ("--input ../archive/folder/a.txt /bin/true", "/a.txt"),
                            ("--each '../archive/fi*' /bin/true", "/a.txt"),
                            ("--each '../archive/folder/*.txt' /bin/true", "/a.txt"),
                            ("--each-line ../archive/file /bin/true", "/a.txt"), ("/bin/true ../archive/file", "/a.txt"),
                            ("--no-software ../archive/program", "/tool")]:
        expect((arguments, grid.list_offers(arguments, f"cd {user.folder}")), (arguments, [private + name]))
        expect_refusal(user, f"infinity submit {arguments}", "no terminal")
        expect_refusal(user, f"infinity submit --no-project {arguments}", f"'{private}{name}'")
    expect_refusal(user, "infinity submit --no-project --image ../archive/folder /bin/true", f"'{private}'")
    user.type(f"seq 3 >{private}/numbers; ln -s ../Private/numbers ../archive")
    expect_refusal(user, "infinity submit taskadd ../archive/numbers", "linked from")
    expect_refusal(user, "infinity submit --input . --input key-link=key /bin/true", f"links to '{HOME}/.ssh/id_ed25519'")
    expect(grid.list_offers("--input ../archive /bin/true", f"cd {user.folder}"),
           [private])
    user.type("cp job.sh own; ln -s own solver")
    user.run(user.submit(program="./solver"))


def software_through_links(grid):
    grid.type("mkdir -p p/data p/.own Private archive; cp /bin/true Private/tool; cp /bin/true p/.own/tool; touch p/.infinityignore;"
              "cd archive; ln -s ../Private outside; ln -s ../p/.own hidden; ln -s ../p/data data")
    for arguments, name in [("--with ../archive/outside /bin/true", "Private"), ("../archive/outside/tool", "Private"),
                            ("--with ../archive/hidden/tool /bin/true", "p/.own/tool"),
                            ("../archive/hidden/tool", "p/.own/tool")]:
        [offer] = grid.list_offers(arguments, "cd p")
        assert offer.startswith(f"{grid.folder}/{name}"), (arguments, offer)
        printed = grid.type(f"cd p; ! infinity submit --no-project {arguments} 2>&1")
        assert f"{grid.folder}/{name}" in printed, printed
    printed = grid.type("cd p; ! infinity submit --with ../archive/data /bin/true 2>&1")
    assert f"links to '{grid.folder}/p/data'" in printed, printed


def approved_links(grid):
    grid.type("mkdir -p p store/data store/tools; cd p; touch .infinityignore; echo 1 >../store/data/a; echo 2 >../store/tools/b;"
              "ln -s store/data store/tools ..")
    command = ("cd p; infinity run -q --input ../data --with ../tools "
               "/bin/sh -c 'cat $(echo ../DATA/A ../STORE/TOOLS/B | tr A-Z a-z)'")
    expect(grid.answer("y", command).count("[y/n]"), 1)
    expect(grid.type(command), "1\n2\n")


def ordinary_links(grid):
    """None of these leads to anything that the job would not get anyway."""
    grid.type("mkdir -p disk/p/runs/18 disk/data ~/bin; ln -s disk short; cd disk/p;"
              "touch .infinityignore runs/18/a ../data/b; ln -s runs/18 latest; python3 -m venv --without-pip .venv;"
              "cp /bin/true ~/bin/tool")
    for arguments in ("--input $PWD/../data /bin/cat latest/a", f"--input {grid.folder}/short/data /bin/true",
                      "--each 'latest/*' /bin/cat", "--each-line latest/a.txt /bin/true", "--input . --input latest=last /bin/true",
                      ".venv/bin/python -V", "tool", "/bin/sh -c true"):
        first = "echo 1 >disk/p/runs/18/a.txt; cd short/p; PATH=~/bin:$PATH"
        expect((arguments, grid.list_offers(arguments, first)), (arguments, []))


if __name__ == "__main__":
    os.umask(0o022)
    run_cases({"ways": [plain_from_project, plain_from_subfolder, plain_from_home, array, workflow,
                        retried_by_the_user, retried_automatically, http_api,
                        dependent_from_home, dependent_from_project, dependent_after_conflict],
               "attacks": [guessed_first_line, guessed_content, dependent_arrays, retried_dependent,
                           edited_between_jobs, ignored_output, file_of_another_task, guessed_link_in_array,
                           guessed_link_in_retry, other_destination, julia_depots, renv_links,
                           projects_beside_r_libraries, approved_file_in_installation, parts_of_an_environment,
                           part_of_r, part_of_a_tree_in_opt, program_beside_a_venv_in_opt,
                           private_files_in_usr, guessed_content_in_retry],
               "names": [markers_as_arguments, arguments_without_a_question, other_kinds_of_arguments,
                         arguments_that_appear_later, arguments_from_a_host, arguments_permit_no_hidden_output,
                         options_through_links, software_through_links, approved_links, ordinary_links]}, n_hosts=2)
