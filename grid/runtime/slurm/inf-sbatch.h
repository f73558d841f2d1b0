#pragma once

int inf_sbatch_main (char **argv);
int inf_step_call_queue (char **argv);
