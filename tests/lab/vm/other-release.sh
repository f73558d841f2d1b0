#!/bin/sh
# Prints the supported Debian release that this machine is not running.
if grep -qx VERSION_CODENAME=trixie /etc/os-release; then echo bookworm; else echo trixie; fi
