"""Installs the third-party programs that benchmarks need."""

import os
import subprocess
import sys


def _is_installed(package):
    return subprocess.run(["dpkg-query", "-W", "-f", "${db:Status-Status}", package], capture_output=True,
                          check=False).stdout == b"installed"


def require(may_install, *packages):
    """Installs missing packages if `may_install` is set, which needs root. Otherwise exits if
    any are missing."""
    missing = [package for package in packages if not _is_installed(package)]
    if missing and not may_install:
        sys.exit(f"this benchmark needs {', '.join(missing)}; use --install to install them")
    if missing:
        subprocess.run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", *missing], check=True,
                       stdout=sys.stderr, env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})
