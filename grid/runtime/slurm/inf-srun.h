#pragma once

int inf_srun_main (int argc, char **argv);
