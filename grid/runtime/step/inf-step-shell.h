#pragma once

int inf_step_shell_exec (const char *line);
