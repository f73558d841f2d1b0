#!/usr/bin/env python3
"""Checks how a job's software and inputs get into the hosts' caches. The hosts share the submitter's
/usr, so of the software only the directories that the jobs add with --with travel.

usage: test-software-transfer.py BUILD-DIR"""

import hashlib
import mmap
import os
import pathlib
import sys
import time

sys.dont_write_bytecode = True
from program_cases import SUBMITTER, LabGrid, run

MB = 1000 * 1000
TIMEOUT_S = 60


def make_software(lab, name, size_bytes):
    """Returns a directory of small files that don't compress, and the arguments of a job that prints
    their checksum."""
    directory = pathlib.Path(lab.directory, name)
    directory.mkdir()
    for number in range(100):
        (directory / f"{number:02}").write_bytes(os.urandom(size_bytes // 100))
    return directory, f"--with {directory} /bin/sh -c 'cat {directory}/* | sha256sum'"


def checksum(directory):
    return hashlib.sha256(b"".join(path.read_bytes() for path in sorted(directory.iterdir()))).hexdigest()


def type_on(lab, host, line):
    return lab.on(host, "sh", "-ec", f'cd; infinity() {{ "$0" "$@"; }}; {line}', lab.infinity)


def count_bytes(lab, host, column):
    lines = pathlib.Path(f"/proc/{lab.pids[host]}/net/dev").read_text(encoding="utf-8").splitlines()[2:]
    return sum(int(line.split(":")[1].split()[column]) for line in lines if "lo:" not in line)


def count_received(lab, host):
    return count_bytes(lab, host, 0)


def count_sent(lab, host):
    return count_bytes(lab, host, 8)


def wait_until(what, condition):
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.05)


def list_large_objects(lab, host):
    """Leaves out cached software, which has a second link in its tree."""
    return set(type_on(lab, host, "find $INFINITY_HOME/objects -type f -links 1 -size +1M -printf '%f '").split())


def content_is_downloaded_once(lab):
    """Concurrent and repeated jobs use the first download. Another submitter sends its own."""
    # A submitter saves the system's libraries that no package owns.
    type_on(lab, SUBMITTER, "infinity run -q /bin/sh -c 'cat /dev/null | sha256sum'")
    saved = list_large_objects(lab, SUBMITTER)
    directory, job = make_software(lab, "once", 40 * MB)
    before = count_received(lab, "ash")
    printed = type_on(lab, SUBMITTER, f"infinity run -q -N 2 {job} & infinity run -q -N 2 {job}; wait $!")
    assert printed.count(checksum(directory)) == 4, printed
    first = count_received(lab, "ash")
    assert 40 * MB < first - before < 70 * MB, first - before
    assert checksum(directory) in type_on(lab, SUBMITTER, f"infinity run --host ash {job}")
    assert count_received(lab, "ash") - first < 5 * MB
    assert checksum(directory) in type_on(lab, "elm", f"infinity run --host ash {job}")
    wait_until("the packs are removed", lambda: all(list_large_objects(lab, host) <= saved for host in lab.hosts))


def hosts_serve_packs(lab):
    """The submitter's link is slow, so the hosts get part of the software from each other."""
    directory, job = make_software(lab, "swarm", 12 * MB)
    hosts = [host for host in lab.hosts if host != SUBMITTER]
    set_rate = [lab.infinity, "lab", "rate", "--name", lab.name, SUBMITTER]
    run([*set_rate, "50"])
    before = sum(count_sent(lab, host) for host in hosts)
    printed = type_on(lab, SUBMITTER, f"infinity run -q --host {','.join(hosts)} {job}")
    served = sum(count_sent(lab, host) for host in hosts) - before
    run([*set_rate, "0"])
    assert printed.count(checksum(directory)) == len(hosts), printed
    print(f"# the hosts sent {served} bytes")
    assert served > 4 * MB, served
    assert "sh, swarm" in type_on(lab, hosts[0], "infinity cache --json")


def inputs_are_sent_once(lab):
    """They are compressed, and cached for their submitter only. Each job overwrites one of them."""
    directory = pathlib.Path(lab.directory, "inputs")
    directory.mkdir()
    for number in range(1000):
        (directory / f"{number:03}").write_bytes(os.urandom(10000) + bytes(10000))

    def count_job_bytes(submitter):
        before, expected = count_received(lab, "ash"), checksum(directory)
        assert expected in type_on(lab, submitter, f"cd {directory}; infinity run --host ash --input . --to $(mktemp -d) "
                                                   "/bin/sh -c 'cat * | sha256sum; echo changed 1<>000'")
        assert checksum(directory) == expected
        return count_received(lab, "ash") - before

    with open(directory / "999", "r+b") as file:
        mapping = mmap.mmap(file.fileno(), 0)
    mapping[-1] = 1
    wait_until("the hashes can be saved", lambda: time.time() > (directory / "999").stat().st_ctime + 2)
    assert 10 * MB < (received := count_job_bytes(SUBMITTER)) < 15 * MB, received
    assert (received := count_job_bytes(SUBMITTER)) < 20 * MB // 100, received
    print(f"# the host received {received} bytes for the repeated job")
    mapping[-1] = 2  # The page is dirty already, so no timestamp changes.
    mapping.close()
    edited = directory / "500"
    old = edited.stat()
    edited.write_bytes(os.urandom(old.st_size))
    os.utime(edited, ns=(old.st_atime_ns, old.st_mtime_ns))
    assert (received := count_job_bytes(SUBMITTER)) < MB, received
    type_on(lab, "elm", f"! infinity files get {hashlib.sha256(edited.read_bytes()).hexdigest()} 2>&1")
    assert (received := count_job_bytes("elm")) > 10 * MB, received


def damaged_inputs_are_replaced(lab):
    """Like a disk fault, the damage leaves the size and the modification time unchanged."""
    content = os.urandom(MB // 2)
    digest = hashlib.sha256(content).hexdigest()
    path = pathlib.Path(lab.directory, "mesh")
    path.write_bytes(content)
    job = f"--input {path}=mesh /bin/sh -c 'sha256sum mesh'"
    damage = (f"f=$INFINITY_HOME/objects/{digest[:2]}/{digest[2:]}; touch -r $f time; "
              "chmod u+w $f; echo damaged 1<>$f; touch -r time $f")
    type_on(lab, SUBMITTER, f"infinity run --host ash {job}")
    type_on(lab, "ash", damage)
    assert digest in type_on(lab, SUBMITTER, f"infinity run --host ash {job}")
    type_on(lab, SUBMITTER, damage)
    assert digest in type_on(lab, SUBMITTER, f"infinity run --host elm {job} || infinity run --host elm {job}")


def disk_limit_is_kept(lab):
    type_on(lab, "elm", "infinity host set --disk 25M")
    directory, job = make_software(lab, "large", 30 * MB)
    before = count_received(lab, "elm")
    assert "not enough disk space" in type_on(lab, SUBMITTER, f"! infinity run -q --host elm {job} 2>&1")
    assert checksum(directory) in type_on(lab, SUBMITTER, f"infinity run -n 1 --host elm,ash {job}")
    assert count_received(lab, "elm") - before < 5 * MB
    # Each of these jobs has to evict the software of an earlier one.
    for name in ("a", "b"):
        directory, job = make_software(lab, name, 10 * MB)
        assert checksum(directory) in type_on(lab, SUBMITTER, f"infinity run --host elm {job}")
    type_on(lab, SUBMITTER, "head -c 20M /dev/urandom >input; infinity run --host elm --input input /bin/true")
    wait_until("the cache is within the limit", lambda: int(
        type_on(lab, "elm", "cd $INFINITY_HOME; du -skc objects software; true").split()[-2]) < 25 * 1024)
    type_on(lab, "elm", "infinity host set --disk 1G")


def queued_jobs_survive_a_restart(lab):
    """Clearing the cache spares their images. It also spares the saved copy of changed software."""
    for host in lab.hosts[1:]:
        type_on(lab, host, "infinity host stop")
    directories = {}
    for name in ("kept", "changed"):
        directories[name], job = make_software(lab, name, MB)
        type_on(lab, SUBMITTER, f"infinity submit --name {name} --retries 2 {job}")
    type_on(lab, SUBMITTER, "cp --parents /bin/sh $(ldd /bin/sh | grep -o '/[^ ]*') $(mkdir root; echo root); "
                            "tar -C root -cf root.tar .; infinity submit --name image --image root.tar sh -c 'echo inside'")
    type_on(lab, SUBMITTER, "infinity cache clear; infinity daemon stop; infinity daemon start")
    submitted = checksum(directories["changed"])
    (directories["changed"] / "17").write_bytes(bytes(MB // 100))
    type_on(lab, "ash", "infinity host start")
    assert checksum(directories["kept"]) in type_on(lab, SUBMITTER, "infinity job wait kept; infinity job log kept")
    assert "inside" in type_on(lab, SUBMITTER, "infinity job wait image; infinity job log image")
    assert submitted in type_on(lab, SUBMITTER, "infinity job wait changed; infinity job log changed")


def packing_waits_for_disk_space(lab):
    """The space that remains is enough for the databases, but not for a pack."""
    directory, job = make_software(lab, "tight", 5 * MB)
    type_on(lab, SUBMITTER, "infinity daemon stop; mv $INFINITY_HOME old; mkdir $INFINITY_HOME; "
                            "mount -t tmpfs -o size=400m,mode=700 none $INFINITY_HOME; cp -a old/. $INFINITY_HOME; "
                            f"infinity daemon start; infinity submit --name tight --host elm {job}; "
                            "cd $INFINITY_HOME; fallocate -l $(($(df -m --output=avail . | tail -1) - 4))M fill")
    type_on(lab, "elm", "infinity host start")
    wait_until("packing fails", lambda: "cannot pack" in type_on(lab, SUBMITTER, "infinity job show tight"))
    assert checksum(directory) in type_on(
        lab, SUBMITTER, "rm $INFINITY_HOME/fill; infinity job wait tight; infinity job log tight")


def main():
    cases = [content_is_downloaded_once, hosts_serve_packs, inputs_are_sent_once, damaged_inputs_are_replaced,
             disk_limit_is_kept, queued_jobs_survive_a_restart, packing_waits_for_disk_space]
    print(f"1..{len(cases)}")
    with LabGrid(sys.argv[1], n_hosts=3, policy=["--slots", "2"]) as lab:
        for number, case in enumerate(cases, 1):
            case(lab)
            print(f"ok {number} {case.__name__}", flush=True)


if __name__ == "__main__":
    main()
