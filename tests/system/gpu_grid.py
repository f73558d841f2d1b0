"""Gives the hosts of an ArrayGrid stand-in cards. tests/grid/runtime/gpu/stand-in-cuda.c describes them.

A job with a card needs a cgroup, and nothing fakes one. Lab hosts have cgroups if the lab's user can create them.
A case starts with `if not has_cgroups(grid, host): return NO_CGROUPS`, which skips it."""

import pathlib
import shlex
import sys

from lab_grid import HOME

NO_CGROUPS = "the lab's hosts have no cgroups"
# The lab sets $INFINITY_GPUS to the file "cards" in this directory.
CARDS_DIR = f"{HOME}/gpus"
BUILD_DIR = pathlib.Path(sys.argv[1]).resolve() / "tests/grid/runtime/gpu"
# A job's program that prints the number of its cards, and then the model of each on a line.
LIST_CARDS = BUILD_DIR / "list-cards"
NVIDIA_SMI = "#!/bin/sh\necho stand-in nvidia-smi /dev/nvidia[0-9]*\n"


def address(index):
    return f"0000:{index + 1:02x}:00.0"


def has_cgroups(grid, host):
    return any(each["name"] == "cgroups" and each["available"] for each in grid.query("status", host)["capabilities"])


def _write(grid, host, name, text, mode):
    grid.type(f"printf %s {shlex.quote(text)} >{CARDS_DIR}/{name}; chmod {mode} {CARDS_DIR}/{name}", host)


def give_cards(grid, host, n_cards=1, memory_gib=8, model="Stand-in 1000", drives_screen=False, is_shared=True):
    """Replaces the host's cards. With `is_shared`, they are offered when this returns."""
    grid.type(f"infinity host set --gpus none; rm -rf {CARDS_DIR}; mkdir {CARDS_DIR}; "
              f"cp {shlex.quote(str(BUILD_DIR))}/libcuda.so.1 {CARDS_DIR}; chmod 755 {CARDS_DIR}/libcuda.so.1", host)
    _write(grid, host, "nvidia-smi", NVIDIA_SMI, 755)
    _write(grid, host, "nvidiactl", "", 666)
    description = ""
    for index in range(n_cards):
        _write(grid, host, f"nvidia{index}", f"{address(index)} {memory_gib << 30} none {model}\n", 666)
        description += (f"[{address(index)}]\n"
                        f"nodes=nvidia{index}={CARDS_DIR}/nvidia{index}\n"
                        f"shared-nodes=nvidiactl={CARDS_DIR}/nvidiactl\n"
                        f"files=lib/libcuda.so.1={CARDS_DIR}/libcuda.so.1;bin/nvidia-smi={CARDS_DIR}/nvidia-smi\n"
                        f"variables=STAND_IN_CARDS={CARDS_DIR}\n"
                        f"drives-screen={str(drives_screen).lower()}\n")
    _write(grid, host, "cards", description, 644)
    if is_shared and n_cards > 0:
        grid.type("infinity host set --gpus all", host)


def break_card(grid, host, index=0, fault="wrong"):
    """Makes the card's next self-test fail. The fault "none" repairs it."""
    grid.type(f"sed -i 's/ [^ ]*/ {fault}/2' {CARDS_DIR}/nvidia{index}", host)


def list_states(grid, host):
    return [card["state"] for card in grid.query("host show", host)["cards"]]
