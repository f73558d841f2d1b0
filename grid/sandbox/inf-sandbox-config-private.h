#pragma once

#include "grid/sandbox/inf-sandbox-config.h"

/* The fields of a serialized #InfSandboxConfig: job directory, own index in the job's network,
 * the other sandboxes' indexes, hostnames, bind mounts, environment, generated files, limits,
 * agent directory, shared folder settings, and the root (software tree, is a layer, overlays /usr,
 * software mounts, shared paths, home directory). */
#define INF_SANDBOX_CONFIG_TYPE "(suaua{us}a(ss)a(ss)(ttutb)s(sb)(aybbaayaayay))"

/* A bind mount. The same pair of strings also holds an environment variable (name, value) or a
 * generated file (contents, path). */
typedef struct
{
  char *host_path;
  char *sandbox_path;
} InfSandboxBind;

struct _InfSandboxConfig
{
  char *job_dir;
  guint own_index;
  GArray *participants; /* of guint: the indexes of the job's other sandboxes */
  GHashTable *names;    /* index → hostname, if one was set */
  GPtrArray *binds;     /* of InfSandboxBind, used as a pair of strings */
  GPtrArray *env;       /* of InfSandboxBind, used as a pair of strings */
  char *agent_dir;      /* socket directory for mpiexec's launch agent, or "" */
  char *folder_program; /* path of infinity-folder; "" if /job is not shared */
  gboolean has_one_slot;
  InfSandboxLimits limits;
  char *software_tree; /* "" if the job uses the host's software */
  gboolean is_layer;
  gboolean overlays_usr;
  GPtrArray *software_mounts; /* of char * */
  GPtrArray *shared_paths;    /* of char * */
  char *home;
};

char *inf_sandbox_config_dup_name (InfSandboxConfig *config, guint index);
const char *inf_sandbox_config_get_scratch_dir (InfSandboxConfig *config);
gboolean inf_sandbox_config_mounts_folder (InfSandboxConfig *config);
