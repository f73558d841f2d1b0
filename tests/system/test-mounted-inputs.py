#!/usr/bin/env python3
"""Large inputs are mounted from a host's cache, and folders list in one order on every disk.

usage: test-mounted-inputs.py BUILD-DIR [CASE…]"""

import os
import sys

sys.dont_write_bytecode = True
from array_grid import await_value, expect, run_cases
from dht_grid import STATE_DIR

MIB = 1 << 20
OPTIONS = "-q --no-software --host elm"
RUN = f"infinity run {OPTIONS}"
HOLD = "{ sleep 1h 1 || true; }"
DESCRIBE = ("find . -mindepth 1 -printf '%p %y %T@ %l\\n' -type f -printf '%p %m %n\\n' -exec cksum {} + "
            "| LC_ALL=C sort")


def make_project(grid):
    grid.type("mkdir -p data/deep old empty; head -c 17M /dev/urandom >data/ref; ln -s data/ref link; "
              "echo same | tee a data/deep/x old/y >b; touch -r a b")
    grid.script("describe", DESCRIBE)


def expect_same_folder(grid):
    expect(grid.type(f"{RUN} ./describe"), grid.type("./describe"))


def find_cached(grid, name, action="-printf '%i\\n'"):
    """By default, returns the inode numbers of the project's file in elm's trees."""
    return grid.type(f"find {STATE_DIR}/software -path '*/tree{grid.folder}/{name}' {action}", "elm").split()


def count_received(grid):
    return sum(int(line.split()[1]) for line in grid.type("grep : /proc/net/dev | grep -v lo:", "elm").splitlines())


def a_tree_follows_its_project(grid):
    make_project(grid)
    expect_same_folder(grid)
    inode, = find_cached(grid, "data/ref")
    before = count_received(grid)
    grid.type("mv data/ref ref; ln -sf ref link; touch ref; rm -r old b; mkdir b; echo file >old; chmod 755 a")
    expect_same_folder(grid)
    expect(find_cached(grid, "ref"), [inode])
    grid.type("cp ref twin")
    expect_same_folder(grid)
    assert count_received(grid) - before < MIB


def changes_are_found(grid):
    """Only changes are outputs, and they leave the cached tree alone."""
    make_project(grid)
    grid.type("seq 3 | gzip >n.gz")
    grid.script("change", "set -e; stat -f -c %T .; gunzip n.gz; echo more >>a; : 1<>data/ref\n"
                          "rm -r old data/deep/x; mkdir old; touch old/z")
    expect(grid.type(f"{RUN} --input . --to ~/changed --name first ./change"), "overlayfs\n")
    expect(sorted(each["name"] for each in grid.query("results first-1")["outputs"]), ["a", "n", "old/z"])
    expect_same_folder(grid)


def removals_survive_a_restart_of_the_host(grid):
    make_project(grid)
    grid.script("step", "[ -e again ] && { find . -type f ! -name seen | sort | xargs >seen; exit; }\n"
                        f"rm -r old b; mkdir old; touch again data/new; rm data/new; {HOLD}; exit 1")
    grid.type(f"infinity submit {OPTIONS} --requeue ./step")
    held = grid.await_held(1)
    grid.type("infinity daemon stop")
    grid.release(held)
    await_value(lambda: grid.type(f"find {STATE_DIR}/leases -name stopped | wc -l", "elm"), "1\n")
    grid.type("infinity daemon stop; infinity daemon start", "elm")
    grid.type("infinity daemon start; infinity job wait step-1 || infinity job retry step-1; infinity job wait step-1")
    expect(grid.read("seen"), "./a ./again ./data/deep/x ./data/ref ./describe ./step\n")


def a_busy_tree_is_shared(grid):
    """Both jobs fit into the disk limit only because their common input counts once."""
    make_project(grid)
    grid.type("infinity host set --disk 45M", "elm")
    grid.script("wait", f"cat a; {HOLD}; cat a b old/y")
    grid.type(f"infinity submit {OPTIONS} ./wait")
    grid.await_held(1)
    grid.type("rm -r old; echo new >b; echo put >a; infinity job exec wait-1 tee a <a")
    expect(grid.type("infinity job get wait-1 b"), "same\n")
    expect_same_folder(grid)
    grid.type("head -c 17M /dev/urandom >more")
    expect_same_folder(grid)
    inodes = find_cached(grid, "data/ref") + find_cached(grid, "more")
    expect(len(inodes), 2)
    grid.finish("wait-1")
    expect(grid.type("infinity job log wait-1"), "same\nput\nsame\nsame\n")
    expect_same_folder(grid)
    expect(find_cached(grid, "data/ref") + find_cached(grid, "more"), inodes)
    grid.type("infinity host set --disk 1G", "elm")


def damage_is_repaired(grid):
    make_project(grid)
    expect_same_folder(grid)
    tree, = find_cached(grid, "data", "-printf %h")
    damage = (f"cd {tree}; touch -r data/ref extra; echo damaged 1<>data/ref; touch -r extra data/ref; "
              "rm a; ln -sf b link")
    grid.type(damage, "elm")
    expect_same_folder(grid)
    inode = find_cached(grid, "b")
    grid.type(f"infinity daemon stop; {damage}; cd; infinity daemon start", "elm")
    grid.await_agreement()
    expect_same_folder(grid)
    expect(find_cached(grid, "b"), inode)


def outputs_are_not_sent_back(grid):
    grid.script("describe", DESCRIBE)
    grid.script("write", "head -c 17M /dev/urandom >out")
    grid.type(f"{RUN} ./write")
    await_value(lambda: grid.type(f"ls {STATE_DIR}/leases", "elm"), "")
    before = count_received(grid)
    expect_same_folder(grid)
    assert count_received(grid) - before < MIB


def folders_can_be_renamed(grid):
    make_project(grid)
    grid.script("rename", "perl -le 'print rename(\"data/\", $_) ? \"moved\" : $! for qw(old a /dev/shm/d empty)'; "
                          "./describe")
    expect(grid.type(f"{RUN} --input . --to ~/renamed ./rename"), grid.type("./rename"))


def a_failed_rename_gets_a_copy(grid):
    """Like a static program, this one bypasses the preloaded rename()."""
    make_project(grid)
    grid.script("rename", "python3 -c 'import ctypes; c = ctypes.CDLL(None); "
                          "c.renameat2(-100, b\"old\", -100, b\"new\", 0) and c.perror(None)'; cat new/y >>seen; true")
    assert "copy of the inputs" in (printed := grid.type(f"{RUN} ./rename 2>&1")), printed
    expect(grid.read("seen"), "same\n")
    expect(grid.type(f"rm -r new; {RUN} ./rename 2>&1 | grep -c retrying || true"), "0\n")


def reserved_blocks_are_not_cached(grid):
    grid.script("reserve", "head -c 2000001 /dev/urandom >out; fallocate -n -l 30M out; date >s; chmod u+s s")
    grid.type(f"{RUN} ./reserve")
    await_value(lambda: grid.type(f"ls {STATE_DIR}/leases", "elm"), "")
    used_kib = int(grid.type(f"find {STATE_DIR}/objects -size 2000001c -printf %k", "elm"))
    assert used_kib < 10000, used_kib
    expect(grid.type(f"find {STATE_DIR}/objects -type f -perm /6000", "elm"), "")


def hard_links_are_hashed_once(grid):
    """Hashing each name would read 1.3 TB."""
    grid.script("link", "truncate -s 64M 0; perl -e 'link 0, $_ for 1..20000'; echo 1 >a; ln a b")
    grid.type(f"{RUN} --retrieve a --retrieve b ./link")
    expect(grid.read_all("[ab]"), {"a": "1\n", "b": "1\n"})


def holes_are_limited_in_total(grid):
    """The large file must be the one that the host reads last. ftw() lists in the disk's order, as the host does."""
    grid.write("walk.py", "from ctypes import *\n"
                          "CDLL(None).ftw(b'.', CFUNCTYPE(c_int, c_char_p)(lambda path: print(path.decode()) or 0), 1)")
    grid.script("holes", "mkdir d; cd d; echo | tee a b; "
                         "truncate -s $(($(stat -f -c %b*%S .))) $(python3 ../walk.py | tail -1)")
    assert "not enough disk space" in (printed := grid.type(f"! {RUN} --retries 0 ./holes 2>&1")), printed


def unlinked_files_count(grid):
    make_project(grid)
    grid.type("infinity host set --disk 45M", "elm")
    grid.script("hog", "exec 3>hidden; rm hidden; head -c 50M /dev/zero >&3; sleep 1h")
    assert "disk limit" in grid.type(f"! {RUN} ./hog 2>&1")


def make_samples(grid):
    """Returns their paths in sorted order. The first call adds ash, whose disk lists differently."""
    if "ash" not in grid.hosts:
        grid.join("ash", has_other_disk=True)
        grid.await_agreement()
    names = [f"in/{name}.fq" for name in "k B f a10 Z c a9 _x h d j e".split()]
    for name in names:
        grid.write(name, name)
    return sorted(names)


def tasks_take_the_nth_file(grid):
    names = make_samples(grid)
    grid.write("nth.sh", "#!/bin/bash\n#SBATCH --array=0-11 -o /dev/null\nmapfile -t files < <(find in -type f)\n"
                         f"{HOLD}\n"
                         'mkdir -p out; cp "${files[$SLURM_ARRAY_TASK_ID]}" out/$SLURM_ARRAY_TASK_ID\n')
    grid.type("infinity submit -q --no-software --name nth nth.sh")
    grid.await_held(4)
    grid.finish("nth-1")
    expect(set(grid.tasks("nth-1", "host")), {"elm", "ash"})
    taken = [grid.read(f"out/{index}") for index in range(len(names))]
    expect(sorted(taken), names)
    expect(taken, names)


def ranks_list_in_one_order(grid):
    """One rank sees mounted inputs with a new file among them, and the other the shared folder."""
    names = make_samples(grid)
    if not grid.shares_folders():
        return "no shared folders"
    grid.script("list.sh", "#SBATCH -N 2 -n 2 -o seen\ntouch in/b.fq\n"
                           "srun sh -c 'echo $(stat -f -c %T in | cut -c1-4) $(find in -type f)' | sort")
    grid.type("head -c 17M /dev/urandom >ref; infinity run -q --no-software list.sh")
    listing = " ".join(sorted([*names, "in/b.fq"]))
    fuse, local = grid.read("seen").splitlines()
    expect(fuse, f"fuse {listing}")
    # Before Linux 6.6, a tmpfs cannot hold an overlay's changes.
    assert local in (f"over {listing}", f"tmpf {listing}"), local
    return None


if __name__ == "__main__":
    os.environ.pop("INFINITY_MOUNT_INPUTS", None)
    run_cases({"all": [a_tree_follows_its_project, changes_are_found, a_busy_tree_is_shared, outputs_are_not_sent_back,
                       reserved_blocks_are_not_cached, hard_links_are_hashed_once, holes_are_limited_in_total,
                       folders_can_be_renamed, a_failed_rename_gets_a_copy, damage_is_repaired,
                       removals_survive_a_restart_of_the_host, unlinked_files_count,
                       tasks_take_the_nth_file, ranks_list_in_one_order]}, 2)
