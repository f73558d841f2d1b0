#pragma once

#include <glib.h>

/* A request to the process that runs the lab: an operation such as "cut" or "loss", a host
 * number or 0, a second host number (for "block" and "unblock"), and a value such as the loss in
 * percent. */
#define INF_LAB_SUPERVISOR_REQUEST_TYPE "(suud)"
/* The reply to a request: success, error code, error message, and the host list for "status". */
#define INF_LAB_SUPERVISOR_REPLY_TYPE "(bisa(ssbbdddi))"
/* The startup report to the process that started the lab: success, error code and error message. */
#define INF_LAB_SUPERVISOR_READY_TYPE "(bis)"

int inf_lab_supervisor_run (const char *name, guint n_hosts, gboolean keep, gboolean bare,
                            const char *const *share, const char *const *outside, int owner_fd);
