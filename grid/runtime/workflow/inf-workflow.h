#pragma once

int inf_workflow_run (char **argv, int progress_fd);
