#!/bin/bash
#SBATCH --job-name=primes
#SBATCH --ntasks=2
#SBATCH --time=5
set -eo pipefail

echo "Counting primes in $SLURM_NTASKS tasks on $SLURM_JOB_NODELIST"
srun ./count-primes.sh 1000000 | awk '{ sum += $1 } END { print sum }' >primes.txt
echo "Found $(cat primes.txt) primes"
