#pragma once

#include <stdbool.h>

void inf_step_undo_commit (void);
bool inf_step_undo_roll_back (void);
long inf_step_undo_count_new_files (void);
bool inf_step_undo_has_lost_inputs (void);
