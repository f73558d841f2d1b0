#!/bin/bash
#SBATCH -N 2
#SBATCH -n 4
#SBATCH -t 00:05:00
#SBATCH -o logs/%x-%j.log
#SBATCH --exclusive

# Run four independent serial tasks at once.
for i in $(seq 1 $SLURM_NTASKS); do
  srun --exclusive -N1 -n1 sh -c "hostname >host.$i; until [ -e host.1 -a -e host.4 ]; do sleep 0.1; done" &
done
wait

sort host.* | uniq -c
