#pragma once

int inf_step_server_run (unsigned short port);
int inf_step_server_listen (unsigned short port);
int inf_step_server_accept (int listen_fd);
