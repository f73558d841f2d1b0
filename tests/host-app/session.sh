#!/bin/sh
# session.sh COMMAND…: runs COMMAND with a private display and session bus. Services that the bus starts print to
# standard error, so that their messages stay out of the command's TAP output.
# shellcheck disable=SC2016 # for the inner shells
exec xvfb-run -a -s '-screen 0 1280x1024x24 -nolisten tcp -noreset' \
  sh -c 'exec dbus-run-session -- sh -c "exec \"\$@\" >&3 3>&-" sh "$@" 3>&1 >&2' sh "$@"
