#pragma once

#include "grid/runtime/sandbox/inf-sandbox-config.h"

/* The prefix of all our cgroup names, used to recognize leftover groups. */
#define INF_CGROUP_PREFIX "infinity-sandbox-"

typedef struct _InfCgroup InfCgroup;

InfCgroup *inf_cgroup_new (const char *name, const InfSandboxLimits *limits, GError **error);
gboolean inf_cgroup_enter (InfCgroup *cgroup, GError **error);
int inf_cgroup_open_cpu_group (InfCgroup *cgroup);
gboolean inf_cgroup_take_job_priority (const InfSandboxConfig *config);
gboolean inf_cgroup_set_frozen (InfCgroup *cgroup, gboolean is_frozen);
gboolean inf_cgroup_move_to_freezer (InfCgroup *cgroup, int pid);
gboolean inf_cgroup_limits_memory (InfCgroup *cgroup);
gboolean inf_cgroup_has_killed (InfCgroup *cgroup);
guint64 inf_cgroup_count_with_tcp (InfCgroup *cgroup);
char *inf_cgroup_describe (InfCgroup *cgroup);
void inf_cgroup_remove (InfCgroup *cgroup);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCgroup, inf_cgroup_remove)
