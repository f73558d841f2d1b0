#!/usr/bin/env bash
# Usage: portable.sh BUILD-DIR DIR
#
# Packs the programs in BUILD-DIR and this machine's libraries into an archive in DIR, and prints
# its path. See docs/internals/packaging.md.
set -euo pipefail
umask 022
unset LD_LIBRARY_PATH LD_PRELOAD
export LC_ALL=C PATH=/usr/bin:$PATH
build=$(realpath "$1")
out=$(realpath "$2")
cd "$(dirname "$0")/.."
if [ "$(uname -m)" != x86_64 ]; then
  echo "the portable archive can only be built on x86-64" >&2
  exit 1
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
top=$work/infinity
helpers=$top/libexec/infinity
runtime=$helpers/runtime
system=/usr/lib/x86_64-linux-gnu
forms=("$build"/tasks/*.task)
tasks=("${forms[@]%.task}")

# list_libraries FILE…: prints the libraries and the loader of those files that have any. A compiler
# in /opt may override some of Debian's, but the archive has those whose sources it can name.
list_libraries() {
  { ldd "$@" 2>/dev/null || true; } | awk '
    /not found/ {print "cannot find " $1 >"/dev/stderr"; exit 1}
    /^\t.*\// {print $(NF - 1)}' |
    sed -E "s,^/lib,/usr/lib,; s,^/(opt|usr/local)/.*/,$system/," | sort -u
}

# add_programs DIR PROGRAM…: puts the programs into runtime/, and their starters into DIR.
add_programs() {
  local program
  for program in "${@:2}"; do
    install -s "$program" "$runtime"
    install "$work/start" "$1/${program##*/}"
  done
}

add_runtime() {
  local tls=$system/gio/modules/libgiognutls.so
  cc -D_GNU_SOURCE -O2 -Wall -Wextra -static-pie -s packaging/portable-start.c -o "$work/start"
  add_programs "$top/bin" "$build"/{cli/infinity,daemon/infinityd}
  add_programs "$helpers" "$build"/{daemon/infinity-idle,grid/infinity-{sandbox,folder}} \
    "${tasks[@]}" /usr/bin/bwrap
  # These run in sandboxes, with the libraries that they find there.
  install -s "$build"/grid/infinity-{step,tee,add-driver,gpu-test,chat-rank,mmap.so,opens.so,mpi.so,seal.so,cipher.so} "$helpers"
  printf '%s\n' "$system"/lib{gcrypt,gpg-error}.a >>"$work/bundled" # in infinity-cipher.so
  install "$build/grid/allow-namespaces.sh" "$helpers"
  install -D -t "$runtime/gio" "$tls"
  install -D -m 644 -t "$runtime/locale/C.utf8" /usr/lib/locale/C.utf8/LC_CTYPE
  { list_libraries "$runtime"/* "$tls" && echo "$system/libgcc_s.so.1"; } | sort -u >"$work/libraries"
  xargs install -t "$runtime" <"$work/libraries"
  printf '%s\n' /usr/bin/bwrap "$tls" | cat - "$work/libraries" >>"$work/bundled"
  # The system's GIO modules need the system's GLib. GIO_MODULE_DIR would be inherited by jobs.
  sed -i 's,/gio/modules\x00,/gio/nothing\x00,g' "$runtime/libgio-2.0.so.0"
}

# Leaves out other languages, and the plugins for networks that jobs cannot use.
list_open_mpi() {
  dpkg-query -W -f '${db:Status-Status} ${binary:Package}\n' |
    awk '/^installed (openmpi-(bin|common)|lib(openmpi|pmix|prrte)[0-9]|(lib)?prrte(-bin)?(:|$))/ {print $2}' |
    xargs dpkg-query -L | grep -E '^/(usr|etc)/' |
    grep -vE '/(doc|man)/|_(ofi|ucx|psm2?|verbs|openib)\.|libmpi_|oshmem|mca_(atomic|memheap|scoll|sshmem)_'
}

# Built-in tasks run in this root file system, like jobs with --image.
add_task_image() {
  local root=$work/root files=() file
  mkdir -p "$root"/usr/{bin,lib,lib64}
  ln -s usr/{bin,lib,lib64} "$root"
  while read -r file; do
    [ ! -f "$file" ] || files+=("$file")
  done < <(list_open_mpi)
  files+=(/usr/bin/dash "$system/libgcc_s.so.1")
  { printf '%s\n' "${files[@]}" && list_libraries "${files[@]}" "${tasks[@]}"; } >"$work/image"
  xargs -a "$work/image" realpath | sort -u - "$work/image" | tee -a "$work/bundled" |
    xargs cp -P --parents -t "$root"
  ln -sf dash "$root/usr/bin/sh"
  ln -sf mpiexec.openmpi "$root/usr/bin/mpiexec"
  # The list in /etc may include this machine's private authorities.
  mkdir -p "$root/etc/ssl/certs"
  awk 1 /usr/share/ca-certificates/mozilla/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"
  echo /usr/share/ca-certificates/mozilla >>"$work/bundled"
  # The same files must give the same build id.
  tar -c -f "$runtime/tasks.tar" --owner 0 --group 0 --sort name --mtime 2000-01-01Z -C "$root" .
}

add_licenses() {
  local dir=$top/share/licenses packages package
  # With a merged /usr, dpkg knows each file by only one of its two paths.
  packages=$(xargs realpath <"$work/bundled" | sed 'p; s,^/usr,,' | sort -u |
    { xargs dpkg-query -S 2>/dev/null || true; } | sed '/diversion /d; s/[:,] .*//' | sort -u)
  install -D -m 644 -t "$dir/common-licenses" /usr/share/common-licenses/*
  for package in $packages; do
    install -m 644 "/usr/share/doc/${package%:*}/copyright" "$dir/${package%:*}"
  done
  {
    sed -n 's/^PRETTY_NAME="\(.*\)"/# Source packages of \1, for "apt-get source"./p' /etc/os-release
    echo '# In libgio, the directory name "gio/modules" was changed to "gio/nothing".'
    # shellcheck disable=SC2086 # a list of words
    dpkg-query -W -f '${source:Package}=${source:Version}\n' $packages | sort -u
  } >"$dir/SOURCES"
}

# The id changes with any file, unlike the version.
add_build_id() {
  (cd "$top" && find . -type f -print0 | sort -z | xargs -0 sha256sum) >"$work/checksums"
  sha256sum <"$work/checksums" | cut -c -16 >"$top/BUILD-ID"
}

mkdir -p "$top/bin" "$runtime"
add_runtime
add_task_image
add_licenses
install -m 644 LICENSE CHANGELOG.md "$top"
install -D -m 644 -t "$top/share/infinity/tasks" "${forms[@]}"
install -D -m 644 -t "$top/share/man/man1" {cli,daemon,tasks,packaging/deploy}/*.1
install packaging/deploy/infinity-deploy "$top/bin"
install -m 644 packaging/deploy/target.sh "$helpers"
add_build_id

archive=$out/infinity-$(sed -n "s/^  version: '\(.*\)',$/\1/p" meson.build)-x86_64.tar.gz
# A node restarts when its daemon is replaced, so bin/ must be unpacked last.
tar -c -z -f "$archive" --owner 0 --group 0 -C "$work" infinity/{LICENSE,CHANGELOG.md,BUILD-ID,share,libexec,bin}
echo "$archive"
