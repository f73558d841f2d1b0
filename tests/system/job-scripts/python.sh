#!/bin/bash -l
#SBATCH --job-name="pi"
#SBATCH --output=%x.%j.out
#SBATCH --error=%x.%j.err
#SBATCH --partition=short --qos=normal
#SBATCH --ntasks=3
#SBATCH --mem=1G
#SBATCH --time=10
#SBATCH --export=NONE

set -euo pipefail
unset SLURM_EXPORT_ENV

module purge
module load python/3.11 mpi4py

# Run in a scratch directory, and copy the results back.
WORKDIR=${SCRATCH:-$HOME/scratch}/$SLURM_JOB_ID
mkdir -p "$WORKDIR"
cp "$SLURM_SUBMIT_DIR/pi.py" "$WORKDIR"
cd "$WORKDIR"

echo "Started in $PWD" >&2
mpirun -np "$SLURM_NTASKS" python3 pi.py "${1:-100}"

cp pi.txt "$SLURM_SUBMIT_DIR"
cd "$SLURM_SUBMIT_DIR"
rm -r "$WORKDIR"
