#!/usr/bin/env python3
"""This build reads what each release wrote, and a grid survives an upgrade.

usage: test-upgrade.py BUILD_DIR CASE..."""

import base64
import contextlib
import json
import lzma
import os
import pathlib
import sqlite3
import subprocess
import sys
import time

from upgrade_grid import BUILD, HERE, HOME, STATE_DIR, SUBMIT, UpgradeGrid, describe_messages, poll, select_stable
from array_grid import expect
from lab_grid import preload, run

RELEASES = sorted((HERE / "releases").iterdir(), key=lambda path: [*map(int, path.name.split("."))])
THIS, NEXT = "daemon/infinityd", "tests/upgrade/next-release"
EXIT_NO_RESTART = 3
# inf-decode.c converts these, which saved_state() checks.
CONVERTED = {"job record", "job run", "batch", "saved job", "stored job", "saved run", "saved delivery", "job ending",
             "job notices"}
# The journal of an unfinished array, which ends at the upgrade.
REMOVED = {"merge"}


def split_findings(recorded):
    """Does what the migration of jobs.db does: a job's findings start as a copy of its spec."""
    spec = recorded["stored job spec"]
    body = base64.b64decode(spec["bytes"]).removeprefix(b"stored job spec")
    findings = {key: spec.pop(key) for key in (".sha256", ".size-bytes", ".tasks")}
    recorded["job findings"] = {"bytes": base64.b64encode(b"job findings" + body), "status": "ok", **findings}


def recorded_messages():
    known, current = set(), set()
    for release in RELEASES:
        recorded = select_stable(json.loads((release / "messages.json").read_bytes()))
        if "job findings" not in recorded:
            split_findings(recorded)
        if release.name == "0.9.0":
            del recorded["invite-token"]
        recorded["frames"] = {name: recorded["frames"][name] for name in ("link", "spool")}
        found = describe_messages({name: base64.b64decode(fields.pop("bytes"))
                                   for name, fields in recorded.items() if "bytes" in fields})
        for name in recorded.keys() - CONVERTED - REMOVED:
            assert recorded[name].items() <= found.get(name, {}).items(), \
                f"'{name}' of {release.name} was {recorded[name]}, and is now {found.get(name)}"
        known.update(recorded)
        current.update(found)
    assert current <= known, f"run 'ninja -C build record-release' to record {current - known}"


def unpack(grid, release, host):
    subprocess.run(grid.command(host, "tar", "-x", "--no-same-owner", "-C", HOME), check=True,
                   input=lzma.decompress((release / f"{host}.tar.xz").read_bytes()))


def start_saved_nodes(grid, release, change=":"):
    """Runs `change` on oak before the nodes start. Returns the release's own summary of their state."""
    saved = json.loads((release / "state.json").read_bytes())
    # The nodes run at the time of the recording, so that nothing has expired.
    clock = [f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0",
             *preload(BUILD / "tests/system/grid-clock.so"), f"GRID_CLOCK_AHEAD_S={saved['time'] - int(time.time())}"]
    for host in grid.hosts:
        unpack(grid, release, host)
    grid.sh("oak", change)
    for host in grid.hosts:
        grid.on(host, "env", *clock, grid.infinity, "daemon", "start")
    return saved["summary"]


def saved_state():
    for release in RELEASES:
        with UpgradeGrid(2) as grid:
            summary = start_saved_nodes(grid, release)
            expect(grid.summarize(), summary)
            grid.sh("elm", "infinity host start")
            grid.sh("oak", "infinity job wait queued; infinity job log queued | grep -x 42")
            rows = {row["job"]: row for row in grid.query("oak", "table '*'")}
            expect(sorted(rows), sorted(job["name"] for job in grid.query("oak", "jobs --all")))
            expect(rows["queued-1"]["answers"]["answer"], 42)


def queued_job_stops():
    """A job that 0.12.0 has queued with a private file doesn't start."""
    with UpgradeGrid(2) as grid:
        start_saved_nodes(grid, HERE / "releases/0.12.0", "chmod 600 input")
        grid.sh("elm", "infinity host start")
        outcome = grid.sh("oak", "! infinity job wait queued 2>&1")
        assert "work/input', which is private" in outcome and "retry" in outcome, outcome
        expect(grid.sh("oak", "infinity job log queued | grep -cx 42 || true"), "0\n")


def edit_job(grid, release, job, **columns):
    """Returns a command that gives oak other values in the records of `job`. See set-strings.c for the keys of each column."""
    folder = pathlib.Path(grid.directory)
    run(["tar", "-xf", f"{HERE}/releases/{release}/oak.tar.xz", "--no-same-owner"], cwd=folder)
    path, = folder.rglob("jobs.db")
    with contextlib.closing(sqlite3.connect(path)) as db, db:
        for column, texts in columns.items():
            (folder / column).write_bytes(db.execute(f"SELECT {column} FROM jobs WHERE name = ?", [job]).fetchone()[0])
            edited = subprocess.check_output([BUILD / "tests/upgrade/set-strings", folder / column, *sum(texts.items(), ())])
            db.execute(f"UPDATE jobs SET {column} = ? WHERE name = ?", [edited, job])
    return f"rm {STATE_DIR}/jobs.db*; cp '{path}' {STATE_DIR}"


def start_edited_node(grid, release, **columns):
    unpack(grid, HERE / "releases" / release, "oak")
    grid.sh("oak", f"{edit_job(grid, release, 'single-1', **columns)}; infinity daemon start")


def tasks_per_node():
    """0.12.0 stored a script's --ntasks-per-node only as its slots."""
    with UpgradeGrid(2) as grid:
        # Only a retry reads a new script, and it must not notice that the folder was unpacked.
        change = edit_job(grid, "0.12.0", "queued-1", spec={"batch": "<true>", "slots": "<uint32 2>"}, findings={"project-id": ""})
        start_saved_nodes(grid, HERE / "releases/0.12.0", change)
        grid.sh("oak", """infinity job cancel queued
            printf '#!/bin/sh\necho $SLURM_NTASKS:$SLURM_NTASKS_PER_NODE' >show; infinity job retry queued""")
        grid.sh("elm", "infinity host start")
        expect(grid.sh("oak", "infinity job wait queued; tail -n 1 slurm-*.out"), "2:2\n")


def old_warnings():
    """A job of 0.12.0 still shows its old warnings."""
    notice = "elm has sent no bill\nthe log was truncated"
    export_notice = "kept both versions of 'output'"
    export_errors = "\n".join(f"cannot copy '{'long name ' * 20}{n}': Permission denied" for n in range(100))
    checkpoint_warning = "the checkpoint files are too large to copy"
    script_notice = "Ignored #SBATCH --mail-user."
    with UpgradeGrid(1) as grid:
        # The positions are those of the "stored job" in inf-decode.c.
        start_edited_node(grid, "0.12.0", findings={"script-notice": script_notice},
                          record={"19.0": notice, "39.3": export_notice, "39.4": export_errors, "18.12": checkpoint_warning})
        job = grid.query("oak", "job show single-1")
        expect((job["state"], job["notice"], job["checkpoint-warning"], job["script-notice"]),
               ("done", f"{notice}\n{export_notice}\n{export_errors}", checkpoint_warning, script_notice))
        # The notice about a script is printed only when its job is submitted.
        shown = " ".join(grid.sh("oak", "infinity job show single-1 2>&1").split())
        for text in notice, export_notice, export_errors, checkpoint_warning:
            assert all(line in shown for line in text.splitlines()), (text, shown)


def old_delivery():
    """A job of 0.11.0 has its warnings in its run, and has not counted the files that it copied."""
    with UpgradeGrid(1) as grid:
        start_edited_node(grid, "0.11.0", record={"16.38": "no checkpoint", "16.39": "no bill", "35.0": "/data", "35.3": "a conflict"})
        job = grid.query("oak", "job show single-1")
        expect((job["checkpoint-warning"], job["notice"]), ("no checkpoint", "no bill\na conflict"))
        shown = grid.sh("oak", "infinity job show single-1")
        assert "1 file, 3 B, copied to /data" in shown, shown


def results_of_attempts():
    """Up to 0.11.0, a retry renamed the job's result to NAME.attemptN, and left its manifest as it was."""
    old = "single-1.attempt1"
    with UpgradeGrid(1) as grid:
        unpack(grid, HERE / "releases/0.11.0", "oak")
        grid.sh("oak", f"cd {STATE_DIR}/results; cp -a single-1 {old}; infinity daemon start")
        expect(sorted(grid.sh("oak", "infinity results -q").split()), ["single-1", old, "sweep-1"])
        grid.sh("oak", f"infinity results {old} --verify; infinity results {old} --to old")
        expect(grid.sh("oak", "cat old/output"), "42\n")
        grid.sh("oak", f"infinity results rm {old}; test ! -e {STATE_DIR}/results/{old}; infinity results single-1 --verify")
        expect(sorted(grid.sh("oak", "infinity results -q").split()), ["single-1", "sweep-1"])


def ask_becomes_listed():
    """A node whose owner approved each job in 0.9.0 must not become open to all."""
    with UpgradeGrid(1) as grid:
        unpack(grid, HERE / "releases/0.9.0", "oak")
        before = grid.sh("oak", f"cd {STATE_DIR}; sed -i 's/^submitters=all/submitters = ask/' settings.ini; cat settings.ini")
        grid.sh("oak", "infinity daemon start; infinity host show | grep 'Submitters.*listed'")
        expect(grid.sh("oak", f"cat {STATE_DIR}/backups/settings.ini.1"), before)


def assert_refused(grid, host, program, message, *variables):
    list_files = f"find {STATE_DIR} -type f ! -name bus.lock -exec sha256sum {{}} + | sort"
    before = grid.sh(host, list_files)
    grid.install(host, program)
    expect(grid.spawn(host, *variables).wait(), EXIT_NO_RESTART)
    assert message in grid.read_log(host)
    expect(set(grid.sh(host, list_files).splitlines()) ^ set(before.splitlines()), set())


def refusals():
    with UpgradeGrid(1) as grid:
        unpack(grid, RELEASES[0], "oak")
        for name in "ledger", "settings":
            assert_refused(grid, "oak", NEXT, "cannot upgrade", f"FAIL_MIGRATION={name}")
        # The DHT opens its database late, and could run without it. This byte is in the version.
        set_byte = f"dd of=$(ls {STATE_DIR}/dht-*.db) bs=1 seek=62 conv=notrunc"
        grid.sh("oak", f"printf '\\1' | {set_byte}")
        assert_refused(grid, "oak", NEXT, "newer release")
        grid.sh("oak", f"printf '\\0' | {set_byte}")
        grid.start("oak")
        grid.stop("oak")
        # Simulate a crash between committing the upgrade and renaming its files.
        grid.sh("oak", f"cd {STATE_DIR}; mv settings.ini settings.ini.upgrade-$(cat state-version)\n"
                       "cp backups/settings.ini.1 settings.ini")
        grid.start("oak")
        expect(grid.sh("oak", f"grep -c migrated {STATE_DIR}/settings.ini"), "1\n")
        grid.stop("oak")
        grid.sh("oak", f"rm {STATE_DIR}/*.db")
        assert_refused(grid, "oak", THIS, "newer release")


def during_a_job():
    with UpgradeGrid(3) as grid:
        for host in grid.hosts:
            grid.install(host, THIS)
            grid.start(host)
        grid.populate()
        before = grid.summarize()
        grid.sh("oak", f"{SUBMIT} --name running --retries 0 --host elm,ash /bin/sh -c 'echo began; sleep 1h; echo ended'")
        grid.await_success("oak", "infinity job log running | grep began")
        for host in grid.hosts:
            grid.install(host, NEXT)
        poll(lambda: all("was updated" in grid.read_log(host) for host in grid.hosts), lambda: "no update was noticed")
        grid.await_success("oak", f"grep migrated {STATE_DIR}/settings.ini")
        poll(lambda: not any(peer["hosting"] and peer["slots-free"] for peer in grid.query("oak", "peers")),
             lambda: "the hosts still accept jobs")
        grid.await_success("elm", "infinity status | grep 'no: Infinity was updated'")
        for host in "elm", "ash":
            grid.sh(host, f"test ! -e {STATE_DIR}/backups; kill -PIPE $(pgrep -fx 'sleep 1h')")
        grid.sh("oak", "infinity job wait running")
        expect(sorted(grid.sh("oak", "infinity job log running").split()), ["began"] * 2 + ["ended"] * 2)
        for host in grid.hosts:
            grid.await_success(host, f"grep migrated {STATE_DIR}/settings.ini")
            grid.sh(host, f"cd {STATE_DIR}; for db in *.db; do ls backups/$db.*; done")
        grid.await_settled()

        after = grid.summarize()
        _, state, spent = after["jobs"].pop("running-1")
        changes = [new[0] - old[0] for new, old in zip(after.pop("credits"), before.pop("credits"))]
        expect((state, changes[0], sum(changes), after), ("done", -spent, 0, before))
        for host in grid.hosts:
            grid.stop(host)
            assert_refused(grid, host, THIS, "newer release")


if __name__ == "__main__":
    assert RELEASES
    print(f"1..{len(sys.argv) - 2}")
    for number, case in enumerate(sys.argv[2:], 1):
        globals()[case]()
        print(f"ok {number} {case}", flush=True)
