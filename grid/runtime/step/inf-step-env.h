#pragma once

void inf_step_set_number (const char *variable, unsigned number);
void inf_step_unset_variables (const char *prefixes);
void inf_step_preload_mpi_fixes (void);
