#!/bin/sh -e
mkdir -p counts
id=$(sbatch --parsable --array 0-9 count.sh)
sbatch --dependency "afterok:$id" --output primes.txt \
  --wrap "awk '{sum += \$1} END {print sum}' counts/*"
