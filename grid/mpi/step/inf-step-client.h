#pragma once

int inf_step_client_run (const char *host, char **words);
