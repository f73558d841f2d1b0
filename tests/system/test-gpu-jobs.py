#!/usr/bin/env python3
"""Runs jobs on stand-in cards, on hosts that have nothing installed.

usage: test-gpu-jobs.py BUILD-DIR [CASE…]"""

import contextlib
import json
import os
import shutil
import sys

sys.dont_write_bytecode = True
from array_grid import HOLD, await_value, expect, run_cases
from gpu_grid import BUILD_DIR, LIST_CARDS, NO_CGROUPS, break_card, give_cards, has_cgroups, list_states

RUN = "infinity run -q"
NEVER_OPENED = "never opened its GPU"


def expect_words(text, *phrases):
    for phrase in phrases:
        assert phrase in " ".join(text.split()), f"expected {phrase!r} in {text!r}"


def peer(grid, host):
    return next(each for each in grid.query("peers") if each["name"] == host)


def with_cards(**hosts):
    """Gives each of elm and ash the cards that the arguments of give_cards() describe, or none."""
    def decorate(case):
        def run(grid):
            if not has_cgroups(grid, "elm"):
                return NO_CGROUPS
            shutil.copy(LIST_CARDS, grid.folder / "cards")
            for host in "elm", "ash":
                # The previous case may have had the same cards, and its leases may still hold them.
                await_value(lambda name=host: "taken" in list_states(grid, name), False)
                grid.type("infinity host set --gpus none", host)
                await_value(lambda name=host: peer(grid, name).get("gpus-total", 0), 0)
                cards = hosts.get(host, {"n_cards": 0})
                give_cards(grid, host, **cards)
                wanted = cards["n_cards"], cards.get("model", "Stand-in 1000" if cards["n_cards"] else "")
                await_value(lambda name=host: (peer(grid, name).get("gpus-free", 0), peer(grid, name).get("gpu-model", "")),
                            wanted)
            return case(grid)
        run.__name__ = case.__name__
        return run
    return decorate


def show(grid, job):
    return grid.query(f"job show {job}")


def await_cause(grid, job, code):
    await_value(lambda: (show(grid, job)["state"], show(grid, job)["cause"].get("code")), ("queued", code))


def refusals(grid):
    def refuse(arguments, *phrases):
        expect_words(grid.type(f"! infinity submit {arguments} 2>&1"), *phrases)

    grid.script("job.sh", "#SBATCH --gres=gpu:1 -o log\necho ran")
    refuse("job.sh", "no host shares a suitable GPU", "'infinity host set --gpus all'", "infinity submit --gpus 0 job.sh")
    refuse("--gpus 1 -N 2 true", "one host")
    refuse("--gpus 1g.5gb:1 true", "whole cards")
    refuse("--gpus= true", "missing")
    refuse("--gpus 0.5 true", "whole number")
    refuse("--gpus mi250:1 true", "NVIDIA")
    refuse("--gpu-memory 1G true", "--gpus 1")
    expect(grid.type("infinity jobs --all -q"), "")
    expect(grid.type(f"{RUN} --gpus 0 job.sh"), "ran\n")
    grid.script("partition.sh", "#SBATCH -p gpu -o /dev/null\ntrue")
    expect_words(grid.type("infinity run partition.sh 2>&1"), "the job requests none")


@with_cards(elm={"n_cards": 2})
def only_own_cards(grid):
    expect_words(grid.type("infinity peers 2>&1"), "elm: 2 × Stand-in 1000")
    look = "sh -c './cards; nvidia-smi || true; echo \"[$CUDA_VISIBLE_DEVICES]\"'"
    printed = grid.type(f"CUDA_VISIBLE_DEVICES=5 infinity run --name one --gpus 1 {look} 2>errors").splitlines()
    expect(printed[:2] + printed[3:], ["1", "Stand-in 1000", "[0]"])
    expect(printed[2].count("/dev/nvidia"), 1)
    assert "nvidia-smi" not in grid.read("errors") and NEVER_OPENED not in grid.read("errors"), grid.read("errors")
    expect_words(grid.type("infinity job show one-1"), "1 × Stand-in 1000")
    expect(grid.type(f"{RUN} --gpus 2 ./cards").split()[0], "2")
    expect(grid.type(f"{RUN} --host elm sh -c './cards; ls /dev | grep nvidia || true'"), "0\n")
    expect_words(grid.type(f"{RUN} --gpus 1 nvidia-smi"), "stand-in nvidia-smi")


@with_cards(elm={"n_cards": 1})
def no_silent_fallback(grid):
    expect_words(grid.type("infinity run --gpus 1 true 2>&1"), NEVER_OPENED, "set to use a GPU", "host's driver")


@with_cards(elm={"n_cards": 1})
def image_without_glibc_is_unpaid(grid):
    grid.type("mkdir -p root/bin; echo 'int main (void) { return 0; }' | cc -static -x c - -o root/bin/alone; "
              "tar -C root -cf root.tar .; rm -r root")
    grid.type(f"{RUN} -n 1 --image root.tar alone")
    printed = grid.type("! infinity run --gpus 1 --image root.tar alone 2>&1")
    expect_words(printed, "cost nothing", "glibc is missing")
    assert "never opened" not in printed + show(grid, "")["notice"], printed
    expect(grid.type(f"{RUN} --gpus 1 ./cards"), "1\nStand-in 1000\n")


@with_cards(elm={"n_cards": 1})
def driver_stays(grid):
    """The submitter's own driver is broken, so the job would fail if that were sent and loaded."""
    grid.write("main.c", "int cuInit (unsigned); int main (void) { return cuInit (0); }")
    grid.type(f"mkdir -p ~/driver; cc main.c {BUILD_DIR}/libcuda.so.1 -Wl,-rpath,$HOME/driver -o linked")
    grid.type(f"{RUN} --gpus 1 ./linked")
    grid.type("echo 'int cuInit (unsigned flags) { return 7; }' | cc -shared -x c - -o ~/driver/libcuda.so.1")
    grid.type("./linked", status=7)
    grid.type(f"{RUN} --gpus 1 --with ~/driver ./linked")


@with_cards(elm={"n_cards": 1, "model": "Small 10", "memory_gib": 4}, ash={"n_cards": 1, "model": "Big 100", "memory_gib": 24})
def choice_of_card(grid):
    def is_known_free(host):
        """The submitter's record must be the host's newest, or the news of the last job may still arrive."""
        own = next(each for each in grid.query("peers", host) if each["name"] == host)
        known = peer(grid, host)
        return own.get("gpus-free") == known.get("gpus-free") == 1 and own["expires-unix"] == known["expires-unix"]

    def run(arguments, status=0):
        await_value(lambda: is_known_free("elm") and is_known_free("ash"), True)
        return grid.type(f"infinity run {arguments} 2>&1", status=status)

    expect(run("-q --gpus 1 ./cards"), "1\nBig 100\n")
    expect(run("-q --gpus small_10:1 ./cards"), "1\nSmall 10\n")
    expect_words(run("--gpus small:1 --gpu-memory 5G ./cards"), "Running on ash")
    expect_words(run("--gpus a100:1 ./cards"), "type 'a100'", "got Big 100")
    expect_words(run("--gpus 1 --gpu-memory 30G ./cards", 125), "of video memory")
    expect_words(run("--gpus 1 -n 3 ./cards", 125), "runs on one host", "at most 2 possible")
    expect_words(run("--gpus 1 sh -c './cards; exit 3'", 3), "--gpus 'Small 10:1'")


@with_cards(elm={"n_cards": 1})
def price_and_queue(grid):
    grid.type(f"infinity submit --name first --gpus 1 sh -c 'SLURM_ARRAY_TASK_ID=1; {HOLD}'")
    grid.await_held(1, "elm")
    # It has one of two slots, but all of the cards.
    expect(show(grid, "first-1")["price"], peer(grid, "elm")["price"])
    grid.type("infinity submit --name second --gpus 1 ./cards")
    await_cause(grid, "second-1", "gpus-busy")
    grid.type("infinity submit --name theirs --gpus 1 ./cards", "ash")
    await_value(lambda: grid.query("job show theirs-1", "ash")["cause"].get("code"), "gpus-busy")
    grid.finish("first-1")
    grid.type("infinity job wait second-1")
    grid.type("infinity job wait theirs-1", "ash")


@with_cards(elm={"n_cards": 1})
def pause_stops_and_queues(grid):
    grid.type(f"infinity submit --name paused --gpus 1 sh -c 'SLURM_ARRAY_TASK_ID=1; {HOLD}'")
    grid.await_held(1, "elm")
    grid.type("infinity host pause", "elm")
    grid.await_held(0, "elm")
    await_value(lambda: list_states(grid, "elm"), ["free"])
    await_value(lambda: show(grid, "paused-1")["state"], "queued")
    await_value(lambda: peer(grid, "elm").get("paused"), True)
    grid.type("infinity submit --name later --gpus 1 ./cards")
    await_cause(grid, "later-1", "gpus-busy")
    grid.type("infinity host resume", "elm")
    grid.finish("paused-1")
    grid.type("infinity job wait later-1")


@with_cards(elm={"n_cards": 1})
def offline_card_queues(grid):
    grid.type("infinity daemon stop", "elm")
    await_value(lambda: peer(grid, "elm")["state"] == "alive", False)
    grid.type("infinity submit --name absent --gpus 1 ./cards")
    await_cause(grid, "absent-1", "gpus-busy")
    grid.type("infinity daemon start", "elm")
    grid.type("infinity job wait absent-1")


@with_cards()
def other_jobs_avoid_free_cards(grid):
    for host, other in ("elm", "ash"), ("ash", "elm"):
        give_cards(grid, host)
        give_cards(grid, other, 0)
        await_value(lambda: [peer(grid, name).get("gpus-free", 0) for name in (host, other)], [1, 0])
        expect(grid.type(f"{RUN} -n 1 printenv INFINITY_HOST"), f"{other}\n")


@with_cards(elm={"n_cards": 1})
def owner_takes_card_and_memory(grid):
    for name, take in ("memory", lambda: grid.set_load("elm", 0, 95)), ("card", lambda: give_cards(grid, "elm", 0)):
        grid.type(f"infinity submit --name {name} --retries 0 --gpus 1 sh -c 'SLURM_ARRAY_TASK_ID=1; {HOLD}'")
        grid.await_held(1, "elm")
        take()
        grid.await_held(0, "elm")
        grid.set_load("elm", 0, 0)
        expect_words(grid.type(f"! infinity job wait {name}-1 2>&1"), "short of memory" if name == "memory" else "GPU back")


@with_cards(elm={"n_cards": 1, "memory_gib": 24}, ash={"n_cards": 1, "model": "Spare 1"})
def broken_card_is_unpaid(grid):
    break_card(grid, "elm")
    expect(grid.type(f"{RUN} --name broken --gpus 1 ./cards"), "1\nSpare 1\n")
    expect([cost for cost in show(grid, "broken-1")["host-spent"] if "elm" in json.dumps(cost)], [])
    await_value(lambda: peer(grid, "elm").get("gpus-total", 0), 0)


@with_cards(elm={"n_cards": 2})
def each_task_has_its_card(grid):
    grid.script("task", f"nvidia-smi >out-$SLURM_ARRAY_TASK_ID; ./cards >/dev/null; {HOLD}")
    grid.type("infinity submit --name sweep --gpus 1 --array 1-4 ./task")
    first = [task.index for task in grid.await_held(2)]
    grid.finish("sweep-1")
    expect(show(grid, "sweep-1")["gpu-model"], "Stand-in 1000")
    expect(len({grid.read(f"out-{index}") for index in first}), 2)
    expect([text.count("/dev/nvidia") for text in grid.read_all("out-*").values()], [1] * 4)


@with_cards(elm={"n_cards": 2})
def slurm_steps(grid):
    grid.script("job.sh", "#SBATCH -n 2 --gpus-per-task=1 -o log\n./cards >/dev/null\necho $SLURM_GPUS_ON_NODE $SLURM_JOB_GPUS\n"
                          "srun sh -c 'echo rank $SLURM_PROCID $CUDA_VISIBLE_DEVICES' | sort\n"
                          "srun -n1 --gpus=$((3)) true 2>&1 || true")
    lines = grid.type(f"{RUN} job.sh").splitlines()
    expect(lines[:3], ["2 0,1", "rank 0 0", "rank 1 1"])
    expect_words(lines[3], "requests 3 GPUs, but the job has 2")
    for directives, printed in ("-n 2 --gpus-per-task=1 --gres=gpu:2", "2 0 1"), ("--gpus=2 --gpus-per-task=1", "2 0"):
        grid.script("both.sh", f"#SBATCH -o log {directives}\necho $SLURM_GPUS\nsrun printenv CUDA_VISIBLE_DEVICES | sort")
        expect(grid.type(f"{RUN} both.sh").split(), printed.split())
    # Each step waits for the other, so they run at once.
    grid.script("step", "echo $CUDA_VISIBLE_DEVICES >card-$1; until [ -e card-a ] && [ -e card-b ]; do sleep 0.1; done")
    grid.script("flow", "./cards; sbatch --gres=gpu:1 step a; sbatch --gres=gpu:1 step b\n"
                        "sbatch --wrap 'echo [$CUDA_VISIBLE_DEVICES] >none'")
    grid.type(f"{RUN} --gpus 2 --slots 2 --workflow ./flow")
    expect(sorted(grid.read_all("card-*").values()), ["0\n", "1\n"])
    expect(grid.read("none"), "[]\n")


@contextlib.contextmanager
def cheating(grid, host, cheats):
    """Replaces the host's daemon with that of fixture/grid-lease-cheat.c."""
    build_dir = BUILD_DIR.parents[3]
    grid.type(f"infinity daemon stop; mkdir -p /tmp/cheat; (cd /tmp/cheat; touch {cheats}); "
              f"INFINITY_LIBEXEC_DIR={build_dir}/grid setsid {build_dir}/tests/system/grid-lease-cheat "
              ">/tmp/node.log 2>&1 </dev/null & until [ -S $INFINITY_HOME/bus ]; do sleep 0.1; done", host)
    grid.await_agreement()
    try:
        yield
    finally:
        grid.type("rm /tmp/cheat/*", host)


def await_free_card(grid, host):
    await_value(lambda: [each.get("gpus-free") for each in grid.query("peers", host) if each["name"] == "elm"], [1])


@with_cards(elm={"n_cards": 1})
def second_host_is_refused(grid):
    with cheating(grid, "ash", "second-host"):
        await_free_card(grid, "ash")
        expect_words(grid.type("! infinity run --retries 0 --gpus 1 ./cards 2>&1", "ash"), "runs on one host")


@with_cards(elm={"n_cards": 1})
def unused_card_is_preempted(grid):
    """The host has a second slot, so only the card is short."""
    with cheating(grid, "elm", "hurry"), cheating(grid, "ash", "lease.check"):
        await_free_card(grid, "ash")
        grid.type("infinity submit --name idle --retries 0 --gpus 1 ./cards", "ash")
        grid.type("until [ -e /tmp/yields ]; do sleep 0.1; done; mv /tmp/cheat/hurry /tmp/cheat/off", "elm")
        expect(grid.type("timeout 30 infinity run -q --gpus 1 ./cards"), "1\nStand-in 1000\n")
    expect_words(grid.type("! infinity job wait idle-1 2>&1", "ash"), "another job needs the host")


@with_cards(elm={"n_cards": 2})
def cores_and_memory_per_card(grid):
    def run(directives, options=""):
        grid.script("job.sh", f"#SBATCH -o /dev/null --mem-per-gpu=200M {directives}\n"
                              "echo $SLURM_TASKS_PER_NODE $SLURM_CPUS_ON_NODE ${SLURM_MEM_PER_NODE:-any} >shape")
        printed = grid.type(f"infinity run {options} job.sh 2>&1")
        return grid.read("shape").strip(), "-per-gpu" in printed

    expect(run("--gres=gpu:2 --cpus-per-gpu=1"), ("1 2 400", False))
    expect(run("--gres=gpu:1 --cpus-per-gpu=2 --ntasks-per-node=1"), ("1 2 200", False))
    expect(run("--gres=gpu:1 --cpus-per-gpu=2 -n 2"), ("2 2 200", False))
    expect(run("--gres=gpu:1 --cpus-per-gpu=2 -c 1 --mem=300M"), ("1 1 300", True))
    expect(run("--gres=gpu:1 --cpus-per-gpu=2", "--gpus 0"), ("1 1 any", True))


if __name__ == "__main__":
    # Meson adds the folder of the stand-in driver.
    os.environ.pop("LD_LIBRARY_PATH", None)
    run_cases({"all": [refusals, only_own_cards, no_silent_fallback, driver_stays, choice_of_card, price_and_queue,
                       pause_stops_and_queues, offline_card_queues, other_jobs_avoid_free_cards,
                       owner_takes_card_and_memory, broken_card_is_unpaid,
                       each_task_has_its_card, slurm_steps, cores_and_memory_per_card,
                       image_without_glibc_is_unpaid, second_host_is_refused, unused_card_is_preempted]}, n_hosts=3, bare=True)
