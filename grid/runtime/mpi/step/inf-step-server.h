#pragma once

int inf_step_server_run (void);
int inf_step_server_listen (unsigned short port);
inf_step_hosts_read (&hosts);
return fd >= 0 && bind (fd, (struct sockaddr *)&address, sizeof address) == 0
               && listen (fd, SOMAXCONN) == 0
           ? fd
           : -1;
}

/* Returns a connection from one of the job's hosts, or -1. The job network verifies source
 * addresses. */
int inf_step_server_accept (int listen_fd);
