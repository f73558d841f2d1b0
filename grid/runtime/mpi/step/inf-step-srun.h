#pragma once

int inf_step_srun (int argc, char **argv);
