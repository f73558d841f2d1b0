#!/usr/bin/env python3
"""Submits installed programs to a bare host, from a node with an RPM database or with none.

usage: test-without-dpkg.py BUILD-DIR [CASE…]"""

import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True
from array_grid import expect, run_cases

# Packages files as they are: no generated dependencies, stripping or compression.
HEADER = """%define __os_install_post %nil
%define _build_id_links none
%define _binary_payload w0.ufdio
%define _binary_filedigest_algorithm 8
Name: source
Version: 1
Release: 1
Summary: test
License: none
%description
"""


def install_rpms(grid, packages):
    """Registers existing files. `packages` maps each name to its tags and its %files lines."""
    spec = HEADER
    for name, (tags, files) in packages.items():
        spec += f"%package -n {name}\nSummary: test\nAutoReqProv: no\n{tags}\n%description -n {name}\n%files -n {name}\n"
        spec += "".join(re.sub("/.*", r'"\g<0>"\n', line) for line in files)
    grid.write(".rpm/paths", "".join(f"{line[line.index('/') + 1:]}\n" for _, files in packages.values() for line in files))
    grid.write(".rpm/spec", f"{spec}%install\nmkdir -p %buildroot\n"
               "tar -C / -c --no-recursion -T %_topdir/paths | tar -C %buildroot -x --no-same-owner\n")
    grid.type("""rpmbuild --quiet -bb -D "_topdir $PWD/.rpm" -D "_tmppath $PWD/.rpm" .rpm/spec
        rpm -U --dbpath ~/.rpmdb --force-debian --force --justdb --nodeps .rpm/RPMS/*/*; rm -r .rpm""")


def hide_dpkg(grid):
    grid.type("mount -t tmpfs none /var/lib/dpkg; rm -rf ~/.rpmdb; infinity host stop")


def no_database(grid):
    hide_dpkg(grid)
    grid.script("convert", 'echo Ж | iconv -f utf-8 -t koi8-r | wc -c; TZ=$(echo Asia/Tokyo) date -d @0 +%H')
    expect(grid.type("infinity run ./convert 2>.messages"), "2\n09\n")
    expect(grid.read(".messages").count("detection is limited"), 1)
    assert "limited" not in grid.type("infinity run --dry-run --with /usr/share/zoneinfo ./convert 2>&1")


def rpm_database(grid):
    hide_dpkg(grid)
    top = "/usr/include/netinet"
    tags = ("Requires: libx.so.1()(64bit), ((gone or choice >= 1) if condition), "
            f"{top}/in.h\nRequires(post): installer\nRecommends: plugin")
    install_rpms(grid, {"rpm": ("", []), "app": (tags, ["/usr/bin/vdir", f"%ghost {top}/ip6.h"]),
                        "libx": ("Provides: libx.so.1()(64bit)", [f"{top}/ether.h"]),
                        "choice": ("BuildArch: noarch", [f"{top}/icmp6.h"]), "by-path": ("", [f"{top}/in.h"]),
                        "condition": ("", [f"{top}/tcp.h"]), "installer": ("", [f"{top}/udp.h"]),
                        "late": ("", ["/usr/bin/factor"])})
    command = f"infinity run -q sh -c 'cd /; vdir -C {top[1:]}' 2>&1"
    expect(grid.type(command).split(), ["ether.h", "icmp6.h", "in.h"])
    install_rpms(grid, {"plugin": ("", [f"{top}/ip.h"])})
    expect(grid.type(command).split(), ["ether.h", "icmp6.h", "in.h", "ip.h"])
    # A retry adds a file only if it has the recorded checksum.
    expect(grid.type("infinity run sh -c '$(echo FACTOR | tr A-Z a-z) 6'"), "6: 2 3\n")


def mirror(names):
    """Returns these installed Debian packages and their dependencies, as for install_rpms()."""
    packages = {"rpm": ("", [])}
    for name in names:
        if name in packages:
            continue
        text = subprocess.run(["dpkg-query", "-Wf", "${Pre-Depends},${Depends}\n${db-fsys:Files}", name],
                              capture_output=True, text=True, check=False).stdout
        relations, *paths = text.rstrip().split("\n ")
        needed = re.findall(r"(?:^|[,|]) *([\w.+-]+)", relations) + (["libc6-dev"] if name == "gcc" else [])
        files = [os.path.join(os.path.realpath(os.path.dirname(path)), os.path.basename(path)) for path in paths
                 if os.path.isfile(path) and os.access(path, os.R_OK) and not re.search(r"/share/(doc|man|locale)/|[][%*]", path)]
        packages[name] = ("\n".join(f"Requires: {other}" for other in needed), files)
        names += needed
    return packages


def rpm_programs(grid):
    """Runs gcc, and pandas and Java if they are installed."""
    hide_dpkg(grid)
    grid.write("a.c", '#include <stdio.h>\nint main (void) { puts ("9"); }')
    grid.write("a.py", "import pandas; print(pandas.Timestamp(0, tz='Asia/Tokyo').hour)")
    grid.write("A.java", "class A { public static void main(String[] a) { System.out.println(9); } }")
    commands = {"gcc": "sh -c 'gcc a.c && ./a.out'", "python3-pandas": "python3 a.py", "default-jdk-headless": "java A.java"}
    packages = mirror(list(commands))
    install_rpms(grid, packages)
    for name, command in commands.items():
        if os.path.exists(f"/var/lib/dpkg/info/{name}.list"):
            expect(grid.type(f"infinity run -i . {command}"), "9\n")
        else:
            print(f"# {name} is not installed")


run_cases({"basic": [no_database, rpm_database], "programs": [rpm_programs]}, 2, bare=True)
