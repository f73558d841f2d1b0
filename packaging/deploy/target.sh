#!/bin/sh
# Usage: target.sh STEP BUILD-ID [ARGUMENT…]
#
# Manages one user's installation and node. infinity-deploy sends this script to each machine, so
# it may use only POSIX utilities and tar. See docs/internals/packaging.md.
#
# A step ends with a reply, which is a word and some text. "ok" and "failed" are final, and their
# text is for the user. In that text, infinity-deploy turns a command in single quotes into one that
# runs here through ssh.
set -eu

prefix=$HOME/.local
root=$prefix/lib/infinity
host=$(uname -n)
record=$root/machines/$host
programs='infinity infinityd infinity-deploy'
wait_s=60
restart_s=15
# Half the lifetime of the invite, which a node checks with its own clock.
max_ahead_s=300

# reply WORD [TEXT]
reply() {
  printf '\ninfinity-deploy-reply %s %s\n' "$1" "${2:-}"
  exit 0
}

# fact KEY VALUE: reports something besides the reply.
fact() { printf '\ninfinity-deploy-fact %s %s\n' "$1" "$2"; }

# report_program: says how ssh can run infinity here. Its PATH usually lacks ~/.local/bin.
report_program() {
  if [ -e "$prefix/bin/infinity" ]; then
    fact program .local/bin/infinity
  else
    fact program "$(command -v infinity || true)"
  fi
}

die() {
  printf '%s\n' "$*" >&2
  exit 1
}

is_current() { [ "$(cat "$root/current/BUILD-ID" 2>/dev/null)" = "$1" ]; }

has_build() {
  # Listing the folder makes NFS forget that the build was missing.
  ls "$root/builds" >/dev/null 2>&1 && [ -e "$build/BUILD-ID" ]
}

# list_running: prints BUILD-ID/PATH for each process on this machine that runs one of our programs.
list_running() {
  # shellcheck disable=SC2012 # POSIX has no other way to read a link
  ls -l /proc/[0-9]*/exe 2>/dev/null | sed -n 's,.*/builds/\([0-9a-f]\{16\}/\),\1,p'
}

has_daemon() { list_running | grep -q /bin/infinityd; }

has_old_daemon() { list_running | grep -v "^$id/" | grep -q /bin/infinityd; }

make_work_dir() {
  work=$root/tmp/$host.$$
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT PIPE TERM
  rm -rf "$work"
  mkdir -p "$work" "$root/builds"
}

# add_build: unpacks standard input. The build appears in one rename, which fails harmlessly if a
# machine with the same home directory was faster.
add_build() {
  make_work_dir
  mkdir "$work/$id"
  (umask 022 && cd "$work/$id" && tar -x -o -f -)
  # This file is sent last.
  [ "$(cat "$work/$id/BUILD-ID" 2>/dev/null)" = "$id" ] || die "the copy is incomplete"
  mv "$work/$id" "$root/builds/" 2>/dev/null || has_build || die "cannot create '$build'"
}

# add_link PATH TARGET: PATH is relative to ~/.local.
add_link() {
  mkdir -p "$prefix/${1%/*}"
  [ -L "$prefix/$1" ] || ln -s "$2" "$prefix/$1" 2>/dev/null || [ -e "$prefix/$1" ]
}

# activate: makes the build the current one. Running nodes notice that, and restart when idle.
activate() {
  for name in $programs; do
    link=$prefix/bin/$name
    [ -e "$link" ] || [ -L "$link" ] || continue
    case $(QUOTING_STYLE=literal ls -ld "$link") in
      *" -> "*/lib/infinity/current/bin/"$name") ;;
      *) die "'$link' belongs to another installation; delete it and retry" ;;
    esac
  done
  mkdir -p "$root/machines"
  : >>"$record"
  if ! is_current "$id"; then
    rm -f "$build"/unused-on-*
    make_work_dir
    ln -s "builds/$id" "$work/current"
    mv -f "$work/current" "$root/"
  fi
  for name in $programs; do
    add_link "bin/$name" "$root/current/bin/$name"
  done
  for page in "$root"/current/share/man/man1/*; do
    add_link "share/man/man1/${page##*/}" "$page"
  done
}

# is_unused DIR: succeeds if every machine with this home directory has finished with that build.
is_unused() {
  for machine in "$root"/machines/*; do
    [ ! -e "$machine" ] || [ -e "$1/unused-on-${machine##*/}" ] || return 1
  done
}

# tidy: deletes the builds that no node uses, and what interrupted runs have left.
tidy() {
  for dir in "$root"/builds/*; do
    [ -d "$dir" ] || continue
    ! is_current "${dir##*/}" || continue
    ! list_running | grep -q "^${dir##*/}/" || continue
    # Another machine may be deleting it.
    touch "$dir/unused-on-$host" 2>/dev/null || continue
    is_unused "$dir" || continue
    make_work_dir
    mv "$dir" "$work/" 2>/dev/null || true
    rm -rf "$work"
  done
  find "$root"/tmp/* -prune -mtime +0 -exec rm -rf {} + 2>/dev/null || true
}

# read_status: sets a variable for each fact about the node. Only the first problem is kept, because
# the others often follow from it.
read_status() {
  state_dir='' connection='' grid='' role='' cores='' tester='' hosting='' problem=''
  node_name='' managed='' lease='' adoptable=''
  # A node may be restarting after an upgrade. The status is 3 if it is not running.
  for pause_s in 0 2 5; do
    sleep "$pause_s"
    code=0
    output=$("$infinity" status --porcelain 2>&1) || code=$?
    case $code in 0 | 3) break ;; esac
  done
  case $code in 0 | 3) ;; *) die "$output" ;; esac
  while read -r key value; do
    case $key in
      state-directory) state_dir=$value ;;
      adoptable) adoptable="${adoptable:+$adoptable or }'infinity daemon adopt $value'" ;;
      connection) connection=$value ;;
      grid-id) grid=$value ;;
      name) node_name=$value ;;
      managed) managed=$value ;;
      lease) lease=${lease:-$value} ;;
      role) role=$value ;;
      cores) cores=$value ;;
      port-tested-by) tester=$value ;;
      hosting) hosting=$value ;;
      problem) problem=${problem:-$value} ;;
    esac
  done <<END
$output
END
}

is_running() { [ -n "$connection" ]; }

is_member() { [ "$grid" = "$our_grid" ]; }

# This may be any grid.
is_stopped_member() { ! is_running && [ -e "$state_dir/membership" ]; }

# await CONDITION: reads the status until CONDITION succeeds. Fails if that takes too long.
await() {
  deadline_s=$(($(date +%s) + wait_s))
  read_status
  until "$1"; do
    [ "$(date +%s)" -lt "$deadline_s" ] || return 1
    sleep 1
    read_status
  done
}

is_not_restarting() { is_running || ! has_daemon; }

is_port_tested() { [ -n "$tester" ]; }

is_clone() { [ "$connection" = cloned ]; }

# A node on new hardware looks for its original before it contacts any peer.
has_found_peer_or_original() { is_port_tested || is_clone; }

# check_clone: waits until the node knows whether it is a copy. Only an original that answers now
# counts: if that is gone, this machine is the member, as after restoring a backup.
check_clone() {
  if is_clone; then
    "$infinity" connect
    read_status
  fi
  await_peer
}

# await_peer: a peer can test the port only once it has heard of this node. A failure is confirmed,
# because the peer may still have the node's previous address.
await_peer() {
  has_found_peer_or_original || await has_found_peer_or_original || return 0
  for delay_s in 2 3; do
    [ -n "$problem" ] && ! is_clone || return 0
    sleep "$delay_s"
    read_status
  done
}

# save_grid: the note is part of the state, so it also serves a renamed or cloned machine.
save_grid() { [ ! -e "$record" ] || echo "$grid" >"$state_dir/deploy-grid"; }

# mark_new: makes the node managed when it joins, which may be in a later run. Setting that now
# would also apply to a grid that its owner joins instead.
mark_new() { : >"$state_dir/deploy-new"; }

# Machines with one home directory share the service, so our own login may have started the node.
is_started_by_login() {
  [ ! -e "$record" ] && [ ! -e "$state_dir/membership" ] && [ ! -e "$state_dir/settings.ini" ] && has_daemon
}

# check_grid: ends the step unless the node is in our grid, or in none that matters.
check_grid() {
  if ! is_running; then
    # Only a running node says which grid it is in, and starting it could upgrade its state.
    is_stopped_member || return 0
    # Release 0.11.0 saved the grid in the machine's record.
    [ "$(cat "$state_dir/deploy-grid" 2>/dev/null || cat "$record" 2>/dev/null)" != "$our_grid" ] || return 0
    reply failed "left alone, because its node is stopped and may be in another grid;\
 run 'infinity daemon start' and retry"
  fi
  case $connection in
    locked) reply failed "left alone, because its identity is locked; run 'infinity identity unlock'" ;;
    moved)
      reply failed "left alone, because its identity was moved to another machine;\
 to use it here, run 'infinity identity unlock --reclaim'"
      ;;
  esac
  case $role in none | solo) return 0 ;; esac
  is_member || reply failed "left alone, because it is a member of another grid"
}

start_daemon() { is_running || "$infinity" daemon start; }

# start_node: starts the node, and enables it at boot. Sets $note if that is not possible.
start_node() {
  user=$(id -un)
  linger_mark=/var/lib/systemd/linger/$user
  if [ ! -d /run/systemd/system ]; then
    note="; to start it at boot, see 'infinity daemon enable'"
    start_daemon
    return
  fi
  [ -e "$linger_mark" ] || loginctl --no-ask-password enable-linger "$user" 2>/dev/null || true
  # Without lingering, a service would end with this login. An ordinary process usually does not.
  [ -e "$linger_mark" ] || start_daemon
  if "$infinity" daemon enable; then
    return
  elif [ -e "$linger_mark" ]; then
    note="; it does not start at boot, because 'infinity daemon enable' fails"
    start_daemon
  else
    note="; it may stop at logout, until you run 'sudo loginctl enable-linger $user'"
  fi
}

# check_member WHAT: ends the step if the node has a problem.
check_member() {
  case $problem in
    '') ;;
    *'To fix this: infinity '*) reply failed "$1. ${problem%%: infinity *}, run 'infinity ${problem#*: infinity }'" ;;
    *'To fix this: '*) reply failed "$1. ${problem%%To fix this: *}To fix this on that machine: ${problem#*To fix this: }" ;;
    *) reply failed "$1. $problem" ;;
  esac
  is_port_tested || reply failed "$1, but no other node could test its port; see 'infinity status'"
}

# report_member WHAT
report_member() {
  case $cores in
    '') size='' ;;
    1) size=', 1 core' ;;
    *) size=", $cores cores" ;;
  esac
  [ "$hosting" = yes ] || note="; it accepts no jobs${hosting#no}$note"
  reply ok "$1$size$note"
}

# step_probe RUN-ID OUR-MACHINE: replies with a name that is unique to this machine. Of the machines
# that share a home directory and lack the build, one replies "claimed" instead of "found".
step_probe() {
  [ "$(uname -s) $(uname -m)" = "Linux x86_64" ] ||
    reply failed "it runs $(uname -s) on $(uname -m), but this build needs Linux on x86_64; install from source there"
  machine=$(cat /proc/sys/kernel/random/boot_id)/$host
  [ "$machine" != "$2" ] || reply ok "skipped, because it is this machine"
  ! grep -q @infinity-service-shares-this-machine /proc/net/unix ||
    reply failed "left alone, because the system service 'infinity' already shares it"
  command -v tar >/dev/null || reply failed "it has no tar; install that and retry"
  if [ "$1" = none ] || has_build; then
    reply found "$machine"
  fi
  mkdir -p "$root/tmp"
  mkdir "$root/tmp/$1" 2>/dev/null || reply found "$machine"
  reply claimed "$machine"
}

step_copy() {
  add_build
  reply copied
}

# print_release DIR: prints the version of that build, such as 0.11.0.
print_release() { "$1/bin/infinity" --version | sed 's/^[^0-9]*//; s/[^0-9.].*//'; }

check_programs_run() {
  code=0
  "$build/bin/infinity" --version >/dev/null 2>&1 || code=$?
  [ "$code" != 126 ] ||
    reply failed "programs cannot run in its home directory, $HOME, which is probably mounted noexec;\
 ask its administrator to change that, or to install the Debian package"
}

check_can_invite() {
  [ "$can_invite" = yes ] ||
    reply failed "not a member, and only an administrator can add it; run this command on one"
}

# A newer release may have converted the node's state, which an older one then refuses.
check_release() {
  [ -e "$root/current" ] || return 0
  ours=$(print_release "$build")
  theirs=$(print_release "$root/current")
  newest=$(printf '%s\n' "$ours" "$theirs" | sort -t . -k 1,1n -k 2,2n -k 3,3n | tail -n 1)
  [ "$newest" = "$ours" ] ||
    reply failed "left alone, because it has the newer release $theirs; upgrade this machine first"
}

# step_prepare GRID-ID CAN-INVITE UNIX-TIME: installs the build and starts the node. Replies "ready"
# if the node needs an invite, with a note for the final line.
step_prepare() {
  our_grid=$1 can_invite=$2 note='' outcome="already a member"
  ahead_s=$(($(date +%s) - $3))
  has_build || reply missing
  check_programs_run
  check_release
  infinity=$build/bin/infinity
  await is_not_restarting || true
  check_grid
  is_member || is_stopped_member || check_can_invite
  old_state=$(ls -A "$state_dir" 2>/dev/null || true)
  ! is_started_by_login || old_state=''

  if is_running && ! has_daemon; then
    note="; its node belongs to another installation, which was not changed"
  else
    if has_old_daemon; then
      outcome=upgraded
    elif ! is_running; then
      outcome=started
    fi
    activate
    report_program
    # The node must be started through the link, or it would not notice an upgrade.
    infinity=$prefix/bin/infinity
    start_node
    is_running || await is_running || die "its node does not start; see 'journalctl --user -u infinityd'"
    [ -n "$old_state" ] || mark_new
    check_grid
  fi
  [ -z "$adoptable" ] ||
    reply failed "its home directory has a node's state from a machine of the same name; if that was this machine,\
 run $adoptable and retry; otherwise, join it by hand with an invite"
  if is_member; then
    # The old build may complain that the other nodes are newer.
    if [ "$outcome" != upgraded ] || is_clone; then check_clone; fi
    if ! is_clone; then
      save_grid
      [ "$outcome" = upgraded ] || check_member "$outcome"
      report_member "$outcome"
    fi
  fi
  check_can_invite
  if [ "$ahead_s" -gt "$max_ahead_s" ]; then
    reply failed "its clock is $((ahead_s / 60)) minutes ahead, so it would refuse the invite; set the clock and retry"
  fi
  reply ready "$note"
}

# step_join: reads the invite from standard input.
step_join() {
  note=''
  infinity=$build/bin/infinity
  ! is_current "$id" || infinity=$prefix/bin/infinity
  read_status </dev/null
  old_connection=$connection
  # The node itself gives a clone a new key, and moves the copied state aside.
  "$infinity" grid join
  read_status
  save_grid
  outcome=joined
  usual_name=$(echo "${host%%.*}" | tr '[:upper:]' '[:lower:]')
  [ "${node_name:-$usual_name}" = "$usual_name" ] || outcome="joined as $node_name"
  if [ "$old_connection" = cloned ]; then
    mark_new
    note="; it was a copy of another node, and the copied state is now in $state_dir/cloned-*"
  else
    case $node_name in "$usual_name"-[0-9]*) fact taken-name "$usual_name" ;; esac
  fi
  if [ -e "$state_dir/deploy-new" ]; then
    "$infinity" host set --managed yes >/dev/null
    rm "$state_dir/deploy-new"
    fact managed yes
  fi
  await_peer
  check_member "$outcome"
  report_member "$outcome"
}

# check_idle: ends the step if the node runs a job, or has submitted one that is still active.
check_idle() {
  if [ -n "$("$infinity" jobs --quiet)" ]; then
    job=$("$infinity" jobs --columns name | tail -n 1)
    reply failed "not removed, because its job $job is active; wait for it, or run 'infinity job cancel $job'"
  fi
  [ -n "$lease" ] || return 0
  read -r lease_id submitter job <<END
$lease
END
  reply failed "not removed, because it runs the job $job of $submitter; wait for it,\
 or run 'infinity host stop-lease $lease_id'"
}

leave_grid() {
  check_idle
  "$infinity" grid leave
  fact left "$node_name"
  # Leaving turns this setting off, and deploying again restores it.
  [ "$managed" != yes ] || mark_new
}

# step_tidy RUN-ID
step_tidy() {
  rmdir "$root/tmp/$1" 2>/dev/null || true
  tidy
  # These are empty on a machine that was left alone.
  rmdir "$root/tmp" "$root/builds" "$root" 2>/dev/null || true
  reply tidied
}

# step_remove GRID-ID
step_remove() {
  our_grid=$1
  infinity=$prefix/bin/infinity
  [ -e "$root/current" ] ||
    reply failed "infinity-deploy has installed nothing there; a node leaves with 'infinity grid leave'"
  await is_not_restarting || true
  check_grid
  if is_stopped_member; then
    "$infinity" daemon start
    read_status
    check_grid
    await_peer
  fi
  # The membership of a clone is that of its original.
  if is_member && ! is_clone; then leave_grid; fi
  # Disabling the service would affect every machine with this home directory.
  # `infinity daemon enable` deletes this file.
  unit=${XDG_CONFIG_HOME:-$HOME/.config}/systemd/user/infinityd.service
  if [ -d /run/systemd/system ]; then
    mkdir -p "$unit.d"
    printf '[Unit]\nConditionHost=!%s\n' "$host" >"$unit.d/not-on-$host.conf"
    systemctl --user daemon-reload 2>/dev/null || true
  fi
  ! is_running || "$infinity" daemon stop
  rm -f "$record" "$state_dir/deploy-grid"
  reply ok removed
}

# step_install: installs on this machine, from standard input. It prints no reply.
step_install() {
  if has_build; then cat >/dev/null; else add_build; fi
  activate
  # An idle node restarts within seconds, which would disturb the user's next command.
  n_tries=0
  while has_old_daemon && [ "$n_tries" -lt "$restart_s" ]; do
    n_tries=$((n_tries + 1))
    sleep 1
  done
  ! has_old_daemon || echo "The node will restart with this build after its jobs finish." >&2
  tidy
}

step=$1 id=$2
build=$root/builds/$id
shift 2
# Keep error messages apart from whatever the user's profile has printed.
if [ "$step" != install ]; then
  fact started "$step"
  report_program
fi
"step_$step" "$@"
