#pragma once

#include <glib.h>

#define INF_CGROUP_ROOT "/sys/fs/cgroup"

char *inf_cgroup_find_own_dir (const char *controller);

void inf_delegated_cgroup_claim (void);
char *inf_delegated_cgroup_find (void);
