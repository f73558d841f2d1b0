#!/usr/bin/env python3
"""Shares stand-in cards in the host app, and uses them from the client app.

usage: test-gpu-apps.py BUILD-DIR"""

import json
import os
import subprocess
import sys

from demo_apps import SOURCE, enter_session, open_apps
from desktop import Steps

sys.path += [os.path.join(SOURCE, "tests", "system"), os.path.join(SOURCE, "tests", "bench")]
import gpu_grid  # noqa: E402  (the path comes first)

SCRIPT = "#!/bin/sh\n#SBATCH --gres=gpu:1\nsrun --gres=gpu:1 true\n"


class Grid:
    """What gpu_grid needs of a grid."""

    def __init__(self, lab):
        self.lab = lab

    def type(self, line, node):
        command = self.lab.program(node, "sh", "-ec", f"PATH=$PATH:${{0%/*}}; {line}", self.lab.infinity)
        return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True).stdout

    def query(self, arguments, node):
        return json.loads(self.type(f"infinity {arguments} --json", node))


def open_script(client):
    client.select("Pages", "New Job")
    client.press("My Program")
    client.type("Command", "~/train/job.sh")


def run(client):
    client.press("Run")
    client.wait_shows("Done in")


def main():
    enter_session()
    steps = Steps()
    with open_apps(os.path.abspath(sys.argv[1])) as (lab, client, host):
        grid = Grid(lab)
        if not gpu_grid.has_cgroups(grid, "elm"):
            print(f"1..0 # SKIP {gpu_grid.NO_CGROUPS}", flush=True)
            return
        grid.type(f"mkdir ~/train; touch ~/train/.infinityignore; printf '{SCRIPT}' >~/train/job.sh", "oak")
        gpu_grid.give_cards(grid, "elm", 2, is_shared=False)
        gpu_grid.break_card(grid, "elm", 1)

        with steps.step("a script that requests a card can run without one"):
            open_script(client)
            client.wait_shows("An owner can share a card")
            client.press("Use No GPU")
            run(client)
        with steps.step("a card that fails its test is not offered"):
            host.select("Pages", "Sharing")
            host.press(f"NVIDIA Card ({gpu_grid.address(1)})")
            host.wait_shows("Not offered")
            assert gpu_grid.list_states(grid, "elm") == ["off", "unavailable"]
        with steps.step("a card that passes its test is offered"):
            host.press(f"NVIDIA Card ({gpu_grid.address(0)})")
            host.wait_shows(f"{gpu_grid.address(0)}: Stand-in 1000, 8")
            assert gpu_grid.list_states(grid, "elm") == ["free", "unavailable"]
        with steps.step("the job's page names the card"):
            open_script(client)
            client.wait_shows("Runs on elm")
            run(client)
            client.wait_shows("1 × Stand-in 1000")
            client.wait_shows("never opened its GPU")
        with steps.step("the node's details name the card"):
            client.select("Pages", "Grid")
            client.press(client.wait("elm", lambda: next((text for text in client.texts() if text.startswith("elm")), None)))
            client.wait_shows("1 of 1 free")
    print(f"1..{steps.number}", flush=True)


if __name__ == "__main__":
    main()
