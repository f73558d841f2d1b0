#!/usr/bin/env python3
"""Drives both apps of `./dev demo --apps` through AT-SPI, as their two users would.

usage: test-demo-apps.py BUILD-DIR"""

import os
import pathlib
import subprocess
import sys

from demo_apps import SOURCE, bring_to_front, enter_session, find_window, get_folder, open_apps, run, show_job
from desktop import TIMEOUT_S, Steps, wait_for, walk

GRANT = 1_000_000
ROUNDING = 0.051  # the header bar shows one decimal
ADDRESSES = {"elm": "10.99.0.2", "ash": "10.99.0.3", "fir": "10.99.0.4"}

# Each of these programs copies data.txt to out.txt.
COPY_PY = "open('out.txt', 'w').write(open('data.txt').read())\n"
COPY_SH = "#!/bin/sh\n#SBATCH --job-name=melt --time=7 --output=out.txt\nsrun cat data.txt\n"
COPY_C = """#include <mpi.h>
#include <stdio.h>
int main (int argc, char **argv) {
  char text[9];
  int rank;
  MPI_Init (&argc, &argv);
  MPI_Comm_rank (MPI_COMM_WORLD, &rank);
  if (rank == 0 && argc == 1)
    fputs (fgets (text, sizeof text, fopen ("data.txt", "r")), fopen ("out.txt", "w"));
  return MPI_Finalize ();
}
"""


def wait_for_same_balance(lab, app, node):
    """Waits until the app shows the same balance as the command line, and returns it."""
    app.wait(f"the balance of {node}",
             lambda: abs(app.balance() - lab.json_on(node, "credits")["balance"] / 1e6) < ROUNDING)
    return lab.json_on(node, "credits")["balance"] / 1e6


def add_numbers(lab, client, host, steps):
    with steps.step("both apps are signed in and show the welcome grant"):
        assert (client.balance(), host.balance()) == (GRANT, GRANT)
    with steps.step("the owner disconnects and connects"):
        host.press("Disconnect")
        host.wait_shows("Disconnected")
        host.press("Connect")
        host.wait_shows("Ready for Jobs")
    with steps.step("the client has opened on the last project"):
        client.wait_shows("Runs 48 tasks")
    with steps.step("the submitter runs a file on three nodes"):
        client.bring_to_front()
        client.press("Add Integers")
        client.wait_shows("Random Integers")
        client.press("Choose File…")
        client.type_location("Input File", os.path.join(get_folder(), "numbers.txt"))
        client.press("Select")
        client.wait_shows("1,000,000 lines")
        client.set_number("Number of Nodes", 3)
        client.wait("a plan with elm and two other nodes",
                    lambda: any(text.startswith("Runs on ") and "elm" in text and "," in text for text in client.texts()))
        client.press("Run")
    with steps.step("the job's page shows the sum and its nodes"):
        # Jobs have the lowest priority, so on a busy machine they can outlast a wait for the window.
        client.wait_shows("taskadd-1")
        lab.on("oak", "job", "wait", "taskadd-1")
        client.wait_shows("500,000,500,000")
        for address in ADDRESSES.values():
            client.wait_shows(address)
        assert sorted(lab.json_on("oak", "job", "show", "taskadd-1")["hosts"]) == sorted(ADDRESSES)
    with steps.step("one balance has fallen and the other has risen"):
        assert wait_for_same_balance(lab, client, "oak") < GRANT < wait_for_same_balance(lab, host, "elm")
    with steps.step("the submitter downloads the sum"):
        saved = pathlib.Path(get_folder(), "saved")
        saved.mkdir()
        client.bring_to_front()
        client.press("Download")
        client.type_location("Select Destination Folder", str(saved))
        client.press("Save")
        wait_for("the sum", lambda: [path.read_text() for path in saved.rglob("sum.txt")] == ["500000500000\n"])


def choose_project(client, name, program, files):
    """Writes a project, and selects its folder. Only a program in a subfolder is not suggested."""
    folder = pathlib.Path(get_folder(), name)
    for file, text in {"data.txt": name, **files}.items():
        (folder / file).parent.mkdir(parents=True, exist_ok=True)
        (folder / file).write_text(text)
    if program not in files:
        run("mpicc", "-o", folder / program, folder / f"{program}.c")
    client.select("Pages", "New Job")
    client.press("My Program")
    for title, path in [("Project Folder", folder)] + [("Command", folder / program)] * ("/" in program):
        client.bring_to_front()
        client.press(f"Select {title}")
        client.type_location(title, str(path))
        client.press("Select")
        client.wait(f"the {title}", lambda: not client.find("Select"))
    client.wait("a command", lambda: client.read("Command"))
    return folder


def submit(lab, client, button="Run", asks=False):
    """Returns the name of the new job, once its page is open."""
    def list_names():
        return {job["name"] for job in lab.json_on("oak", "jobs", "--all")}
    before = list_names()
    client.press(button)
    if asks:
        client.wait_shows("numbers.txt")
        client.press("Send")
    name, = client.wait("a new job", lambda: list_names() - before)
    client.wait("the job's page", lambda: not client.shows("My Program"))
    return name


def run_projects(lab, client, steps):
    with steps.step("a Python project runs in its folder, with a file outside it after a question"):
        folder = choose_project(client, "python", "sim.py", {"sim.py": "import model\n", "model.py": COPY_PY})
        client.type("Command", "python3 sim.py ../numbers.txt")
        client.wait_shows("python (3 files, ")
        assert not client.shows("Number of Nodes")
        assert submit(lab, client, asks=True) == "sim.py-1"
        client.ask_for_closed_window()
        lab.on("oak", "job", "wait", "sim.py-1")
        assert (folder / "out.txt").read_text() == "python"
        assert [host["slots"] for host in lab.json_on("oak", "job", "show", "sim.py-1")["usage"]] == [1]
    with steps.step("an MPI project runs in its folder, without the previous arguments"):
        folder = choose_project(client, "mpi", "solver", {"solver.c": COPY_C})
        client.wait_shows("mpi (3 files, ")
        client.wait_shows("Number of Nodes")
        lab.on("oak", "job", "wait", submit(lab, client))
        assert (folder / "out.txt").read_text() == "mpi"
    with steps.step("a Slurm script in a subfolder runs in the project folder"):
        folder = choose_project(client, "slurm", "jobs/melt.sh", {"jobs/melt.sh": COPY_SH})
        client.wait_shows("Time limit 7 min")
        lab.on("oak", "job", "wait", submit(lab, client))
        assert (folder / "out.txt").read_text() == "slurm"
    with steps.step("Multiply Integers inherits nothing, and is queued on a full grid with one click"):
        lab.on("oak", "submit", "--nodes", "4", "--slots", "all", "--name", "filler", "sleep", "600")
        client.select("Pages", "New Job")
        client.wait_shows("Enter a command to run.")
        client.press("Multiply Integers")
        client.type("Random Integers", "100")
        for text in ("Time limit 1 hour", "The job will start when other jobs end", "per second · "):
            client.wait_shows(text)
        assert submit(lab, client, "Queue Job") == "taskmult-1"
        lab.on("oak", "job", "cancel", "filler-1")
        lab.on("oak", "job", "wait", "taskmult-1")
        assert not (folder / "product.txt").exists()


def fix_the_sweep(lab, client, steps):
    script = pathlib.Path(get_folder(), "examples", "sweep", "julia.py")
    source = script.read_text()

    def run_sweep(state):
        client.select("Pages", "New Job")
        client.press("sweep")
        client.wait_shows("Runs 4 tasks")
        name = submit(lab, client)
        wait_for(name, lambda: lab.json_on("oak", "job", "show", name)["state"] == state)
        return name

    with steps.step("the sweep is a recent project, and its images appear while it runs"):
        # The last task keeps the array running.
        script.write_text(source + "import time; time.sleep(600 * (number == 4))\n")
        client.select("Pages", "New Job")
        client.press("sweep")
        client.wait_shows("Runs 48 tasks")
        client.type("Numbers", "1-4")
        client.wait_shows("Runs 4 tasks")
        name = submit(lab, client)
        client.wait_shows("Results · 3 files")
        assert [file["name"] for file in lab.json_on("oak", "job", "ls", name)] == [f"images/0{n}.png" for n in (1, 2, 3)]
        assert [file["task"] for file in lab.json_on("oak", "job", "ls", name)] == ["1", "2", "3"]
    with steps.step("arrow keys move through the images in the large view"):
        client.press("images/01.png")
        client.wait_shows("256 × 256 pixels")
        bring_to_front(find_window("images/01.png"))
        run("xdotool", "key", "Right")
        find_window("images/02.png")
        run("xdotool", "key", "Escape")
        client.wait("no large view", lambda: not client.find("Next File"))
        client.ask_for_closed_window()
        client.bring_to_front()
        lab.on("oak", "job", "cancel", name)
    with steps.step("the broken sweep shows its error"):
        script.write_text(source.replace("cmath.tau", "tau"))
        run_sweep("failed")
        client.wait_shows("Task 1 · Failed")
        client.wait("the traceback", lambda: any("NameError" in (client.read_entry(node) or "") for node in walk(client.root)))
    with steps.step("the fixed sweep replaces its images without a warning"):
        script.write_text(source.replace("SIZE = 256", "SIZE = 128"))
        notice = lab.json_on("oak", "job", "show", run_sweep("done"))["notice"]
        assert notice == "", notice
        client.wait_shows("Results · 4 files")
    with steps.step("For Each File shows the matches and the first command"):
        client.select("Pages", "New Job")
        job = script.with_name("sizes.infinity-job")
        job.write_text("[Infinity Job]\nVersion=1\nProgram=wc\nEach=images/*.png\n")
        run("gdbus", "call", "--session", "--dest", "org.infinitygrid.Client", "--object-path", "/org/infinitygrid/Client",
            "--method", "org.freedesktop.Application.Open", f"['{job.as_uri()}']", "{}")
        client.wait_shows("4 files match. First command: wc ")
        client.press("Multiply Integers")


def plot_the_magnet(lab, client, steps):
    with steps.step("the magnet is a recent project, and its answers are in a table and a plot"):
        client.select("Pages", "New Job")
        client.press("magnet")
        client.wait_shows("Runs 37 tasks")
        client.type("Numbers", "600,1500")
        client.wait_shows("Runs 2 tasks")
        name = submit(lab, client)
        lab.on("oak", "job", "wait", name)
        client.wait("the plot", lambda: client.find("Plot"))
        client.wait_shows(lab.json_on("oak", "job", "tasks", name)[1]["answer"])
    with steps.step("the table and the plot are saved"):
        table, picture = (pathlib.Path(get_folder(), file) for file in (f"{name}.csv", "plot.png"))
        client.press("Save Table…")
        client.press("Save")
        wait_for("the table", lambda: table.exists() and table.read_text().split() == lab.on("oak", "job", "tasks", "--csv").split())
        client.press("Plot Menu")
        client.press("Save as Picture…")
        client.press("Save")
        wait_for("the picture", lambda: picture.exists() and picture.read_bytes().startswith(b"\x89PNG"))


def watch_a_running_job(lab, client, host, steps):
    with steps.step("a failed program's page leads with its last error line"):
        lab.on("oak", "submit", "--host", "ash,fir", "--name", "broken", "sh", "-c", "echo no mesh >&2; exit 3")
        show_job(lab.json_on("oak", "job", "show", "broken-1")["id"])
        wait_for("the failure", lambda: lab.json_on("oak", "job", "show", "broken-1")["state"] == "failed")
        client.wait_shows("exited with status 3")
        assert not any("last output" in text for text in client.texts())
        client.wait_shows("Open MPI Messages")
    with steps.step("both balances move while the job runs"):
        script = pathlib.Path(get_folder(), "wait.sh")
        script.write_text("#!/bin/sh\necho '@infinity progress 0.25 waiting'\nexec sleep 600\n")
        script.chmod(0o755)
        lab.on("oak", "submit", "--host", "elm,ash", "--no-requeue", "--name", "waiter", str(script))
        show_job(lab.json_on("oak", "job", "show", "waiter-1")["id"])
        for app, sign in ((client, -1), (host, 1)):
            for _ in range(2):
                before = app.balance()
                app.wait("another balance", lambda: (app.balance() - before) * sign > 0)
        client.wait_shows("25 %")
        host.wait_shows("Running 1 Job")
    with steps.step("the owner stops the job, and the client names the owner"):
        host.press("Stop")
        host.press("Stop Job")
        client.wait_shows("elm stopped the job")
        client.wait_shows("the owner stopped it")
    with steps.step("a job that costs more than the balance cannot run"):
        for node in ("ash", "fir", "yew"):
            lab.on(node, "host", "set", "--price", "500000", "--slots", "1")
        client.select("Pages", "New Job")
        client.wait_shows("Not enough credits: ")
        client.wait("a disabled Run button", lambda: client.is_disabled("Run"))


def open_and_close_the_demo(build):
    environment = {name: value for name, value in os.environ.items() if name != "GSETTINGS_BACKEND"}
    with subprocess.Popen([sys.executable, os.path.join(SOURCE, "tests", "lab", "demo.py"), "--apps", "--build-dir", build,
                           "--out", get_folder()], env=environment, stdout=subprocess.DEVNULL,
                          stderr=subprocess.PIPE, text=True) as demo:
        try:
            for window in [find_window("Infinity Client"), find_window("Infinity Host")]:
                bring_to_front(window)
                run("xdotool", "key", "ctrl+w")
            _, errors = demo.communicate(timeout=TIMEOUT_S)
        finally:
            demo.terminate()
    assert (demo.returncode, errors) == (0, ""), errors
    assert run(os.path.join(build, "cli", "infinity"), "lab", "list") == ""


def main():
    enter_session()
    build, steps = os.path.abspath(sys.argv[1]), Steps()
    with open_apps(build) as (lab, client, host):
        add_numbers(lab, client, host, steps)
        run_projects(lab, client, steps)
        plot_the_magnet(lab, client, steps)
        fix_the_sweep(lab, client, steps)
        watch_a_running_job(lab, client, host, steps)
    with steps.step("the demo opens both apps without warnings, and ends when their windows are closed"):
        open_and_close_the_demo(build)
    print(f"1..{steps.number}", flush=True)


if __name__ == "__main__":
    main()
