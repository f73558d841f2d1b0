#pragma once

long long inf_step_now_us (void);
