#pragma once

int inf_step_server_run (const char *host_file);
void inf_step_kill_descendants (void);
