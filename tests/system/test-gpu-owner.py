#!/usr/bin/env python3
"""Checks how an owner shares GPUs, with stand-in cards.

usage: test-gpu-owner.py BUILD-DIR [CASE…]"""

import os
import sys

sys.dont_write_bytecode = True
from array_grid import await_value, expect, run_cases
from gpu_grid import CARDS_DIR, NO_CGROUPS, address, break_card, give_cards, has_cgroups, list_states

HOST = "elm"


def share(grid, cards="all", status=0):
    return " ".join(grid.type(f"infinity host set --gpus {cards} 2>&1", HOST, status).split())


def expect_words(text, *phrases):
    for phrase in phrases:
        assert phrase in text, f"expected {phrase!r} in {text!r}"


def off_by_default(grid):
    expect(grid.query("host show", HOST)["gpus"], "")
    expect_words(share(grid, status=1), "no GPU was found")
    expect_words(share(grid, "first", status=1), "PCI addresses")


def administrators_cannot_share(grid):
    grid.type("infinity host set --managed yes --gpus none", HOST)
    expect_words(grid.type(f"! infinity host set --on {HOST} --gpus all 2>&1"), "only a node's owner")
    expect(grid.query("host show", HOST)["gpus"], "")


def shares_cards(grid):
    if not has_cgroups(grid, HOST):
        return NO_CGROUPS
    give_cards(grid, HOST, 2, memory_gib=24, model="Big Card", is_shared=False)
    expect_words(share(grid, "02:00.0"), "experimental: not yet run on a real card", "vulnerabilities",
                 f"{address(1)}: Big Card, 24", "compute capability 8.6, CUDA 12.4")
    expect(list_states(grid, HOST), ["off", "free"])
    expect_words(grid.type("infinity host show", HOST), "Big Card")
    expect_words(grid.type("infinity status 2>&1", HOST), "Big Card")
    share(grid)
    grid.type("infinity daemon stop; infinity daemon start", HOST)
    await_value(lambda: list_states(grid, HOST), ["free", "free"])
    share(grid, "none")
    await_value(lambda: list_states(grid, HOST), ["off", "off"])
    expect_words(share(grid, f"{address(0)},{address(7)}", status=1), "no card at this address")
    return None


def screen_waits_for_idle_time(grid):
    if not has_cgroups(grid, HOST):
        return NO_CGROUPS
    give_cards(grid, HOST, drives_screen=True, is_shared=False)
    # The lab's hosts see the real machine's terminals, and a new one counts as used.
    terminal = os.openpty()
    expect_words(share(grid), "ten idle minutes")
    expect(list_states(grid, HOST), ["screen"])
    for end in terminal:
        os.close(end)
    return None


def names_each_failure(grid):
    if not has_cgroups(grid, HOST):
        return NO_CGROUPS
    give_cards(grid, HOST)
    calls = ("cuInit", "cuDevicePrimaryCtxRetain", "cuModuleLoadData", "cuMemAllocHost_v2", "cuLaunchKernel")
    faults = {"wrong": "wrong number", "crash": "crashed", **{call: f"{call} returned 999" for call in calls}}
    for fault, phrase in faults.items():
        break_card(grid, HOST, fault=fault)
        expect_words(share(grid, status=1), phrase, "its driver is at fault")
    break_card(grid, HOST, fault="sandbox")
    expect_words(share(grid, status=1), "passes outside the sandbox")
    expect(list_states(grid, HOST), ["unavailable"])
    break_card(grid, HOST, fault="none")
    share(grid)
    grid.type(f"echo >{CARDS_DIR}/libcuda.so.1", HOST)
    expect_words(share(grid, status=1), "cannot load the driver")
    grid.type(f"rm {CARDS_DIR}/nvidiactl", HOST)
    expect_words(share(grid, status=1), "nvidiactl is missing")
    return None


def hanging_card_times_out(grid):
    if not has_cgroups(grid, HOST):
        return NO_CGROUPS
    give_cards(grid, HOST, is_shared=False)
    break_card(grid, HOST, fault="hang")
    grid.type("infinity daemon stop; INFINITY_GPU_TIMEOUT=1 infinity daemon start", HOST)
    expect_words(share(grid, status=1), "no result after 1 s")
    await_value(lambda: grid.type("pgrep -c gpu-test || true", HOST), "0\n")
    grid.type("infinity host set --gpus none; infinity daemon stop; infinity daemon start", HOST)
    return None


def needs_cgroup(grid):
    give_cards(grid, HOST, is_shared=False)
    grid.type("mount -t tmpfs -o ro tmpfs /sys/fs/cgroup", HOST)
    expect_words(share(grid, status=1), "needs a cgroup")
    grid.type("umount /sys/fs/cgroup", HOST)


if __name__ == "__main__":
    run_cases({"all": [off_by_default, administrators_cannot_share, shares_cards, screen_waits_for_idle_time,
                       names_each_failure, hanging_card_times_out, needs_cgroup]}, n_hosts=2)
