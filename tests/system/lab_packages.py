"""Installs and upgrades a Debian package with dpkg in one lab host, without changing this machine."""

import pathlib
import subprocess
import tempfile

# An ordinary user cannot copy root's files and directories up, so the upper layers start with those
# that dpkg and ldconfig write to. An overlay hides the mounts below it, such as /etc/hosts. The
# libraries' folder must have the same owner as /usr, or its unpackaged files would count as private.
MAKE_PRIVATE = """
mkdir /run/packages; mount -t tmpfs tmpfs /run/packages; cd /run/packages; umask 022
mkdir -p usr/bin usr/lib/$(uname -m)-linux-gnu usr/share etc var/lib/dpkg/info var/lib/dpkg/updates var/lib/dpkg/triggers
cp /etc/hosts /etc/hostname /etc/ld.so.cache etc
(cd var/lib/dpkg; cp /var/lib/dpkg/status .; touch lock lock-frontend triggers/Lock triggers/Unincorp)
for dir in usr etc var/lib/dpkg; do
  mkdir -p work/$dir
  mount -t overlay -o userxattr,lowerdir=/$dir,upperdir=$PWD/$dir,workdir=$PWD/work/$dir overlay /$dir
done
[ ! -d /var/cache/ldconfig ] || mount -t tmpfs tmpfs /var/cache/ldconfig
touch ready
"""

# Each version changes the command and a generated file, and renames the library and a data file.
BUILD = r"""
umask 022; mkdir -p root/DEBIAN root/usr/bin root/usr/lib root/usr/share/labtool; cd root
printf '%s\n' 'Package: labtool' "Version: $0" 'Architecture: all' 'Maintainer: nobody' 'Description: test' \
  >DEBIAN/control
printf '%s\n' '#!/bin/sh -e' 'ldconfig -X' "echo $0 >/usr/share/labtool/generated" >DEBIAN/postinst
chmod +x DEBIAN/postinst
echo "int version (void) { return $0; }" |
  cc -xc - -shared -fPIC -Wl,-soname,liblabtool.so.1 -o usr/lib/liblabtool.so.1.$0
ln -s liblabtool.so.1.$0 usr/lib/liblabtool.so.1
echo data $0 >usr/share/labtool/data-$0
cc -o usr/bin/labtool -xc - -xnone usr/lib/liblabtool.so.1 <<END
#include <stdio.h>
#include <stdlib.h>
int version (void);
int main (void) {
  dprintf (1, "tool $0 library %d ", version ());
  return system ("cat /usr/share/labtool/data-*") != 0;
}
END
dpkg-deb --root-owner-group -Znone --build . ../labtool.deb >/dev/null
"""


def make_private(lab, host):
    """Gives a host that is not bare its own packages, until it is killed."""
    lab.on(host, "sh", "-ec", MAKE_PRIVATE)


def dpkg(lab, host, *arguments):
    lab.on(host, "sh", "-ec", 'test -e /run/packages/ready; PATH=$PATH:/usr/sbin dpkg --log=/dev/null "$@"',
           "sh", *arguments)


def install(lab, host, version, action="--install"):
    """Installs the command `labtool`, which prints "tool N library N data N" for version N."""
    with tempfile.TemporaryDirectory(dir=lab.directory) as directory:
        subprocess.run(["sh", "-ec", BUILD, str(version)], cwd=directory, check=True)
        dpkg(lab, host, action, str(pathlib.Path(directory, "labtool.deb")))
