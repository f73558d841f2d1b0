#!/bin/bash
# The stick's only user interface. It joins the grid, and then shows what the node does. The machine
# is switched off when this exits with status 0.
set -u
run=/run/infinity-stick
refresh_s=5
typing_timeout_s=300
max_job_lines=10
# The node's status as JSON, and the error of the last command that failed.
status='' problem=''

# field PATH: prints a field of the status.
field() { jq -r "$1" <<<"$status"; }

# show TEXT: replaces the screen. TEXT may have names from other nodes, so it gets no control characters.
show() {
  local text
  text=$(tr -d '\000-\011\013-\037\177' <<<"$1" | fold -s -w 76 | sed 's/^/  /')
  printf '\e[H\e[J\n  \e[1mInfinity\e[0m\n\n%s\n\n' "$text"
}

# Sets `key`, to nothing if none is pressed before the next refresh.
read_key() {
  key=
  read -r -s -n 1 -t "$refresh_s" key
}

switch_off() {
  show "Switching off. Running jobs get some time to save their state."
  exit 0
}

describe_startup() {
  if systemctl --quiet is-failed infinity-stick infinity; then
    echo "The node cannot start."
    echo
    journalctl --quiet --output cat --lines 6 --identifier infinity-stick --identifier infinityd |
      sed 's/settings\.ini/infinity.txt/'
  else
    echo "Starting the node."
  fi
  echo
  echo "[O] Switch off"
}

describe_address() {
  local addresses
  addresses=$(hostname --all-ip-addresses)
  addresses=${addresses%% *}
  echo "Address:       ${addresses:-none; connect a network cable}"
}

# describe_invite SAVED-INVITE
describe_invite() {
  echo "This machine will run jobs for a grid. It does not use its own disks."
  if [ "$(field .connection)" = cloned ]; then
    echo "This stick is a copy of another node, so it must join as a new one."
  elif is_removed; then
    echo "This node was removed from the grid."
  fi
  echo
  describe_address
  echo
  [ -z "$1" ] || printf 'Trying the invite in infinity.txt.\n\n'
  [ -z "$problem" ] || printf '%s\n\n' "$problem"
  echo "Run 'infinity grid invite' on an administrator's node, and type the code."
  echo "From another network, type CODE@ADDRESS. To switch off, type 'off'."
}

describe_node() {
  field '"Name:          \(.name)",
         "Grid:          \(.grid) (\(.connection))",
         "State:         \(.sharing | [.state, .reason] - [""] | join(": "))"'
  describe_address
  infinity credits | sed -n 's/^Earned: *\(.*\)/Earned:        \1 credits/p'
  echo
  infinity host leases --columns submitter,program,slots,state,earned | head -n "$max_job_lines"
  echo
  [ -z "$problem" ] || printf '%s\n\n' "$problem"
  echo "[P] Pause   [R] Resume   [O] Switch off"
}

is_removed() { [ "$(field '."connection-detail".removed')" = true ]; }

is_outside_grid() { [ "$(field '.grid == "" or .connection == "cloned"')" = true ]; }

# attempt COMMAND…: keeps the command's output in `problem` if it fails.
attempt() {
  if problem=$("$@" 2>&1); then problem=; fi
}

# join INVITE
join() {
  local name
  name=$(cat "$run/join-name")
  attempt infinity grid join --node-name "${name:-stick}" <<<"$1"
}

# Reads the rest of the line that starts with `key`. It must not use Readline, which has keys that
# run commands.
join_with_typed_invite() {
  local invite=''
  while [ -n "$key" ]; do
    case $key in
      $'\177') invite=${invite%?} ;;
      [[:graph:]]) invite+=$key ;;
    esac
    printf '\r\e[K  Invite code: %s' "${invite:0:60}"
    IFS= read -r -s -n 1 -t "$typing_timeout_s" key || return
  done
  case ${invite,,} in
    '') ;;
    off) switch_off ;;
    *)
      # A node that was removed cannot join before it has left.
      ! is_removed || attempt infinity grid leave --force
      join "$invite"
      ;;
  esac
}

# Tries the stick's invite at each refresh, because the network, the right time or the grid may come
# later.
ask_for_invite() {
  local saved=''
  # The stick's invite must not undo a removal, also after a mistyped code has made the node leave.
  ! is_removed || was_removed=yes
  [ -n "${was_removed:-}" ] || saved=$(cat "$run/join-invite")
  show "$(describe_invite "$saved")"
  printf '  Invite code: '
  read_key
  if [ -n "$key" ]; then
    join_with_typed_invite
  elif [ -n "$saved" ]; then
    join "$saved"
  fi
}

# Ctrl-C and Ctrl-S must not end or freeze the screen.
trap '' INT QUIT TSTP
stty -ixon -echo -icanon
while true; do
  status=
  [ ! -S "$INFINITY_HOME/bus" ] || status=$(infinity status --json 2>/dev/null)
  if [ -z "$status" ]; then
    show "$(describe_startup 2>&1)"
    read_key
    [ "${key,}" != o ] || switch_off
  elif is_outside_grid || is_removed; then
    ask_for_invite
  else
    show "$(describe_node 2>&1)"
    read_key
    case ${key,} in
      p) attempt infinity host pause ;;
      r) attempt infinity host resume ;;
      o) switch_off ;;
    esac
  fi
done
