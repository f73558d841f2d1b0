#pragma once

#include <stdbool.h>

void inf_task_writes_watch (bool is_resumed);
void inf_task_writes_start_task (void);
void inf_task_writes_report (bool has_failed);
