#pragma once

int inf_lab_init_run (int supervisor_fd, int listen_fd);
