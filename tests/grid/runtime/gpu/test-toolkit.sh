#!/bin/sh
# Checks the self-test against NVIDIA's CUDA toolkit, if that is installed.
#
# usage: test-toolkit.sh INFINITY-GPU-TEST SOURCE-DIR
set -eu
PATH=$PATH:/usr/local/cuda/bin
if ! ptxas=$(command -v ptxas); then
  echo "1..0 # SKIP ptxas is not installed"
  exit 0
fi
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
echo 1..3

# Prints the first architecture on standard input for which ptxas assembles an empty program. Its
# help also names some that it has dropped.
find_supported() {
  printf '.version 6.0\n.target sm_50\n.address_size 64\n' >"$work/empty.ptx"
  while read -r name; do
    if "$ptxas" --gpu-name "$name" -o "$work/out" "$work/empty.ptx" 2>/dev/null; then
      echo "$name"
      return
    fi
  done
}

"$1" --kernel >"$work/kernel.ptx"
"$ptxas" --help | grep -o 'sm_[0-9]\+' | sort -uV >"$work/names"
for name in "$(find_supported <"$work/names")" "$(tac "$work/names" | find_supported)"; do
  "$ptxas" --gpu-name "$name" -o "$work/out" "$work/kernel.ptx"
  echo "ok - the kernel assembles for $name"
done

include=$(dirname "$ptxas")/../include
if [ -e "$include/cuda.h" ]; then
  cc -D_GNU_SOURCE -DINF_USE_CUDA_H -Wall -Werror -I "$2" -isystem "$include" -o "$work/out" \
    "$2/grid/runtime/gpu/infinity-gpu-test.c"
  echo "ok - the declarations match cuda.h"
else
  echo "ok # SKIP cuda.h is not installed"
fi
