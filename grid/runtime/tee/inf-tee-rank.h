#pragma once

#include <stdbool.h>

bool inf_tee_rank_uses_hydra (void);
long inf_tee_rank_get_number (void);
long inf_tee_rank_get_world_size (void);
int inf_tee_rank_record_start (void);
void inf_tee_rank_record_exit (int fd, int status);
