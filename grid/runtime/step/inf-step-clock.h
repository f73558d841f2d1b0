#pragma once

long long inf_step_now_us (void);
void inf_step_set_timeout (unsigned timeout_s);
void inf_step_clear_timeout (void);
