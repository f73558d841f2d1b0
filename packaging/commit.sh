#!/bin/sh
# Prints the abbreviated commit of this source tree, or nothing if it is unknown. A copy without
# .git has it in packaging/commit, which `git archive` and the packaging scripts fill in.
cd "$(dirname "$0")/.." || exit
{ [ ! -e .git ] || git rev-parse HEAD 2>/dev/null; cat packaging/commit; } |
  sed -n '1s/^\([0-9a-f]\{8\}\).*/\1/p'
