subdir('preload')
subdir('seal')
subdir('folder')
subdir('internet')
subdir('sandbox')
subdir('gpu')
subdir('mpi')
subdir('net')

# The parts of step/ that infinity-tee uses too.
step_base_sources = files(
  'step/inf-last-file.c',
  'step/inf-step-clock.c',
  'step/inf-step-env.c',
  'step/inf-step-error.c',
  'step/inf-step-file.c',
  'step/inf-step-frame.c',
  'step/inf-step-hosts.c',
  'step/inf-step-processes.c',
  'step/inf-step-socket.c',
  'step/inf-step-text.c')

tee_sources = step_base_sources + files(
  'tee/inf-tee-input.c',
  'tee/inf-tee-output.c',
  'tee/inf-tee-rank.c',
  'tee/infinity-tee.c')

step_sources = step_base_sources + files(
  '../../common/inf-look-alike.c',
  '../../common/inf-parameter-text.c',
  '../../common/inf-slurm-gpus.c',
  '../../common/inf-slurm-options.c',
  '../../common/inf-slurm-query.c',
  '../../common/inf-slurm-row.c',
  '../../common/inf-slurm-syntax.c',
  '../../common/inf-slurm-table.c',
  '../../common/inf-slurm-variables.c',
  '../../common/inf-slurm-words.c',
  'array/inf-placeholders.c',
  'array/inf-task-agent.c',
  'array/inf-task-report.c',
  'array/inf-task-runner.c',
  'array/inf-task-writes.c',
  'slurm/inf-rank-placement.c',
  'slurm/inf-sbatch.c',
  'slurm/inf-script-info.c',
  'slurm/inf-script-process.c',
  'slurm/inf-script-runner.c',
  'slurm/inf-script-timer.c',
  'slurm/inf-srun-output.c',
  'slurm/inf-srun-rank.c',
  'slurm/inf-srun.c',
  'slurm/inf-step-gpus.c',
  'slurm/inf-step-request.c',
  'step/inf-step-access.c',
  'step/inf-step-client.c',
  'step/inf-step-input.c',
  'step/inf-step-launcher.c',
  'step/inf-step-mpirun.c',
  'step/inf-step-ranks.c',
  'step/inf-step-server.c',
  'step/inf-step-shell.c',
  'step/inf-step-slots.c',
  'workflow/inf-workflow-query.c',
  'workflow/inf-workflow-report.c',
  'workflow/inf-workflow-queue.c',
  'workflow/inf-workflow-step.c',
  'workflow/inf-workflow.c',
  'infinity-step.c')
