#pragma once

#include "grid/sandbox/inf-sandbox-config.h"

/* job directory, own index, participants, names, binds, environment, files, limits, agent
 * directory, shared folder */
#define INF_SANDBOX_CONFIG_TYPE "(suaua{us}a(ss)a(ss)a(ss)(ttutb)s(sb))"

/* Also used for an environment variable (name, value) and for a file (contents, path). */
typedef struct
{
  char *host_path;
  char *sandbox_path;
} InfSandboxBind;

struct _InfSandboxConfig
{
  char *job_dir;
  guint own_index;
  GArray *participants; /* guint indices of the other participants */
  GHashTable *names;    /* index → hostname, if one was set */
  GPtrArray *binds;     /* InfSandboxBind */
  GPtrArray *env;       /* InfSandboxBind */
  GPtrArray *files;     /* InfSandboxBind */
  char *agent_dir;      /* "" if there is none */
  char *folder_program; /* "" if /job is not shared */
  gboolean has_one_slot;
  InfSandboxLimits limits;
};

char *inf_sandbox_config_dup_name (InfSandboxConfig *config, guint index);
gboolean inf_sandbox_config_mounts_folder (InfSandboxConfig *config);
