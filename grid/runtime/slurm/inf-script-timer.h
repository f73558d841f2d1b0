#pragma once

#include "common/inf-slurm-syntax.h"

#include <limits.h>
#include <sys/types.h>

/* A time or duration that never comes. */
#define INF_SCRIPT_NEVER LLONG_MAX

long long inf_script_signal_get_delay_us (const InfSlurmSignal *signal, long long limit_us);
void inf_script_signal_send (const InfSlurmSignal *signal, pid_t script);
void inf_script_signal_ranks (int number);

void inf_script_timer_start (void);
int inf_script_timer_get_fd (void);
bool inf_script_timer_read_limit (void);
long long inf_script_timer_get_left_us (void);
int inf_script_timer_shorten_timeout (int timeout_ms);
void inf_script_timer_signal_if_due (pid_t script);
