#!/usr/bin/env bash
# Checks whether users can create the namespaces that labs and sandboxes need. If not, fails and
# prints the command that allows them, if one is known. Needs only a minimal Debian.
set -euo pipefail
cd "$(dirname "$0")"

# Test as an unprivileged user, because jobs are unprivileged even if the node runs as root.
as_user=(setpriv --reuid=nobody --regid=nogroup --clear-groups)
"${as_user[@]}" true 2>/dev/null || as_user=()
if "${as_user[@]}" unshare --user --map-root-user --net --pid --fork --mount-proc true 2>/dev/null; then
  exit 0
fi

commands=
while IFS='"' read -r macro file _ forbids _ command _; do
  if [ "$macro" = 'REMEDY (' ] && [ -e "$file" ] &&
    { [ -z "$forbids" ] || [ "$(cat "$file")" = "$forbids" ]; }; then
    [[ $command != *.sh ]] || command="packaging/apparmor/$command ."
    commands+=${commands:+ && }$command
  fi
done <../../../common/inf-namespaces-remedy.def
printf '%s\n' "$commands"
exit 1
