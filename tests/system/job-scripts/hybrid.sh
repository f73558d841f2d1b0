#!/bin/bash
# Hybrid MPI + OpenMP job
#SBATCH -J hybrid                 # job name
#SBATCH -A project_2001234        # replace with your project
#SBATCH -p compute
#SBATCH --nodes=2
#SBATCH --ntasks-per-node=1       # MPI tasks per node
#SBATCH --cpus-per-task=2         # OpenMP threads per task
#SBATCH --mem-per-cpu=200M
#SBATCH --time=0-00:05:00
#SBATCH --hint=nomultithread
#SBATCH --mail-type=END,FAIL
#SBATCH --mail-user=first.last@example.edu

module load gcc/12.2.0 openmpi/4.1.4

export OMP_NUM_THREADS=$SLURM_CPUS_PER_TASK
export SRUN_CPUS_PER_TASK=$SLURM_CPUS_PER_TASK
export OMP_PLACES=cores

echo "Running $SLURM_NTASKS tasks on $SLURM_JOB_NUM_NODES nodes"
time srun --cpu-bind=cores ./ranks
