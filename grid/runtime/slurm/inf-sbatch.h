#pragma once

int inf_step_sbatch (char **argv);
int inf_step_call_queue (char **argv);
