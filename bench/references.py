"""Programs of others that a benchmark measures with, or against."""

import os
import subprocess
import sys


def _is_installed(package):
    return subprocess.run(["dpkg-query", "-W", "-f", "${db:Status-Status}", package], capture_output=True,
                          check=False).stdout == b"installed"


def require(may_install, *packages):
    """Installs those that are missing when asked to, which needs root; else their lack ends the benchmark."""
    missing = [package for package in packages if not _is_installed(package)]
    if missing and not may_install:
        sys.exit(f"to measure with, this machine lacks {', '.join(missing)}; --install installs them")
    if missing:
        subprocess.run(["apt-get", "install", "-y", "-qq", "--no-install-recommends", *missing], check=True,
                       stdout=sys.stderr, env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})
