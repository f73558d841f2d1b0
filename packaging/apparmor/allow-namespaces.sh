#!/usr/bin/env bash
# usage: allow-namespaces.sh [SOURCE-TREE]
#
# Installs an AppArmor profile that lets Infinity create user namespaces, as Ubuntu requires. It
# covers the infinity-sandbox beside this script. In a source or build tree, it covers the whole
# tree, because labs and tests create namespaces too.
set -euo pipefail

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

dir=$(realpath -e "${1:-$(dirname "$0")}")
if [ $# -gt 0 ] || [ -e "$dir/../build.ninja" ]; then
  [ $# -gt 0 ] || dir=${dir%/*}
  pattern="$dir/**" programs="all programs in $dir"
elif [ -x "$dir/infinity-sandbox" ]; then
  pattern=$dir/infinity-sandbox
  # An installation in ~/.local has a new folder after each upgrade.
  if [[ $pattern =~ ^(.*/builds)/[0-9a-f]{16}/(libexec/infinity/infinity-sandbox)$ ]]; then
    pattern="${BASH_REMATCH[1]}/*/${BASH_REMATCH[2]}"
  fi
  programs=$pattern
else
  fail "usage: $0 SOURCE-TREE"
fi
special='[]["*?{}^\[:cntrl:]]'
[[ ! $dir =~ $special ]] ||
  fail "cannot write a profile for '$dir', because of its special characters; rename the folder"

# Two profiles for one path would cancel each other, so replace the package's.
name=infinity-$(sha256sum <<<"$pattern" | cut -c -12)
[ "$dir" != /usr/libexec/infinity ] || name=infinity-sandbox
file=/etc/apparmor.d/$name

cat >&2 <<END
On this machine, only programs with an AppArmor profile can create user
namespaces, which Infinity needs to isolate jobs. The profile allows that for
  $programs
and for any program that they start. Users who can run or replace them can
then create user namespaces too. Other programs stay restricted, and so do jobs.

END
printf 'Install %s? [y/N] ' "$file" >&2
read -r answer || true
[[ $answer == [yY]* ]] || fail "Nothing was changed."

profile="abi <abi/4.0>,
profile $name \"$pattern\" flags=(unconfined) {
  userns,
}"
as_root=(sudo)
[ "$(id -u)" != 0 ] || as_root=()
# Save it only once it has loaded, because an invalid file would fail at every boot.
"${as_root[@]}" apparmor_parser --replace <<<"$profile"
"${as_root[@]}" tee "$file" <<<"$profile" >/dev/null

cat >&2 <<END
Installed. If the node is running, restart it with 'infinity daemon stop' and
'infinity daemon start'. To remove the profile:
  sudo apparmor_parser --remove $file
  sudo rm $file
END
