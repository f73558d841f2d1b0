#pragma once

#include <glib.h>

int inf_lab_supervisor_run (const char *name, guint n_hosts, gboolean keep, gboolean bare,
                            const char *const *share, const char *const *outside, int owner_fd);
