#!/bin/sh
# Prints the release of Debian that this machine does not have.
if grep -qx VERSION_CODENAME=trixie /etc/os-release; then echo bookworm; else echo trixie; fi
