#!/usr/bin/env bash
# namespaces.sh: tries whether users of this machine may make the namespaces that a lab and a job's sandbox take. Where
# they may not, it fails and prints the command that lets them, if one is known. It takes nothing that a minimal Debian
# lacks.
set -euo pipefail
cd "$(dirname "$0")"

# A job of root's node runs as a user who has no privilege.
as_user=(setpriv --reuid=nobody --regid=nogroup --clear-groups)
"${as_user[@]}" true 2>/dev/null || as_user=()
if "${as_user[@]}" unshare --user --map-root-user --net --pid --fork --mount-proc true 2>/dev/null; then
  exit 0
fi

commands=
while IFS='"' read -r macro file _ forbids _ command _; do
  if [ "$macro" = 'REMEDY (' ] && [ -e "$file" ] &&
    { [ -z "$forbids" ] || [ "$(cat "$file")" = "$forbids" ]; }; then
    commands+=${commands:+ && }$command
  fi
done <../../common/inf-namespaces-remedy.def
printf '%s\n' "$commands"
exit 1
