#pragma once

int inf_step_server_run (const char *host_file, int port);
