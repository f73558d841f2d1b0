#!/bin/sh -e
#SBATCH --time 5
#SBATCH --output counts/%a.txt
first=$((SLURM_ARRAY_TASK_ID * 100000))
seq $first $((first + 99999)) | factor | awk 'NF == 2' | wc -l
