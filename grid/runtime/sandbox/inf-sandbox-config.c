#include "grid/runtime/sandbox/inf-sandbox-config.h"

#include "common/inf-paths.h"
#include "common/record/inf-field-filename.h"
#include "grid/software/inf-device-paths.h"
#include "grid/software/inf-manifest.h"

#include <arpa/inet.h>
#include <string.h>

/* The job network: 10.77.0.0/16. */
#define NETWORK 0x0a4d0000u
#define DEFAULT_MEMORY_BYTES (256 << 20)
#define MAX_BINDS 256
#define MAX_ENV 256
#define MAX_NAME_BYTES 63
#define NAME_CHARACTERS G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "-"

static gboolean
is_hostname (const char *name)
{
  return g_ascii_isalpha (*name) && !name[strspn (name, NAME_CHARACTERS)];
}

static gboolean
is_inside (const char *sandbox_path)
{
  return g_path_is_absolute (sandbox_path) && !strstr (sandbox_path, "..");
}

static const InfField host_fields[] = {
  { "index", INF_UINT32 (InfSandboxHost, index), .min = INF_SANDBOX_SUBMITTER_INDEX,
    .max = INF_SANDBOX_MAX_INDEX },
  { "name", INF_STRING (InfSandboxHost, name), .max = MAX_NAME_BYTES, .is_valid = is_hostname },
};
static const InfRecordType host_type = { "participant", INF_FIELDS (InfSandboxHost, host_fields) };

static const InfField bind_fields[] = {
  { "host-path", INF_FILENAME (InfSandboxBind, host_path), .is_valid = g_path_is_absolute },
  { "sandbox-path", INF_FILENAME (InfSandboxBind, sandbox_path), .is_valid = is_inside },
};
static const InfRecordType bind_type = { "bind mount", INF_FIELDS (InfSandboxBind, bind_fields) };

static const InfField variable_fields[] = {
  { "name", INF_FILENAME (InfSandboxVariable, name) },
  { "value", INF_FILENAME (InfSandboxVariable, value) },
};
static const InfRecordType variable_type
    = { "environment variable", INF_FIELDS (InfSandboxVariable, variable_fields) };

static const InfField config_fields[] = {
  { "job-dir", INF_FILENAME (InfSandboxConfig, job_dir), .is_valid = g_path_is_absolute },
  { "cache-dir", INF_FILENAME (InfSandboxConfig, cache_dir) },
  { "input-layers", INF_FILENAMES (InfSandboxConfig, input_layers),
    .is_valid = g_path_is_absolute },
  { "index", INF_UINT32 (InfSandboxConfig, own_index), .min = INF_SANDBOX_SUBMITTER_INDEX,
    .max = INF_SANDBOX_MAX_INDEX },
  { "participants", INF_LIST (InfSandboxConfig, hosts, host_type), .min = 1,
    .max = INF_SANDBOX_MAX_INDEX },
  { "binds", INF_LIST (InfSandboxConfig, binds, bind_type), .max = MAX_BINDS },
  { "environment", INF_LIST (InfSandboxConfig, env, variable_type), .max = MAX_ENV },
  { "memory-bytes", INF_UINT64 (InfSandboxConfig, limits.memory_bytes), .min = 1, .max = G_MAXINT64,
    .initial = DEFAULT_MEMORY_BYTES },
  { "scratch-bytes", INF_UINT64 (InfSandboxConfig, limits.scratch_bytes) },
  { "processes", INF_UINT32 (InfSandboxConfig, limits.n_processes) },
  { "cpus", INF_UINT32 (InfSandboxConfig, limits.n_cpus) },
  { "lowest-priority", INF_BOOLEAN (InfSandboxConfig, limits.lowest_priority), .initial = TRUE },
  { "folder-program", INF_FILENAME (InfSandboxConfig, folder_program) },
  { "guards-sockets", INF_BOOLEAN (InfSandboxConfig, guards_sockets) },
  { "one-slot", INF_BOOLEAN (InfSandboxConfig, has_one_slot) },
  { "software-tree", INF_FILENAME (InfSandboxConfig, software_tree) },
  { "layer", INF_BOOLEAN (InfSandboxConfig, is_layer) },
  { "overlays-usr", INF_BOOLEAN (InfSandboxConfig, overlays_usr) },
  { "software-mounts", INF_FILENAMES (InfSandboxConfig, software_mounts),
    .is_valid = inf_manifest_path_is_valid },
  { "shared-paths", INF_FILENAMES (InfSandboxConfig, shared_paths),
    .is_valid = inf_manifest_path_is_valid },
  { "home", INF_FILENAME (InfSandboxConfig, home), .initial_text = INF_SANDBOX_JOB_DIR },
  { "device-nodes", INF_LIST (InfSandboxConfig, device_nodes, inf_device_file_type),
    .flags = INF_FIELD_OPTIONAL, .max = MAX_BINDS },
};
const InfRecordType inf_sandbox_config_type
    = { "sandbox configuration", INF_FIELDS (InfSandboxConfig, config_fields),
        .max_size_bytes = INF_SANDBOX_MAX_MESSAGE_BYTES };

gboolean
inf_sandbox_index_is_valid (guint index)
{
  return index >= INF_SANDBOX_SUBMITTER_INDEX && index <= INF_SANDBOX_MAX_INDEX;
}

/**
 * inf_sandbox_address:
 *
 * Returns: the IPv4 address of sandbox number @index in a job's virtual network, in host byte order
 */
guint32
inf_sandbox_address (guint index)
{
  return NETWORK | index;
}

/**
 * inf_sandbox_address_text:
 *
 * Returns: (transfer full): the IPv4 address of sandbox number @index in a job's virtual network,
 *   for example "10.77.0.2"
 */
char *
inf_sandbox_address_text (guint index)
{
  return g_strdup_printf ("10.77.%u.%u", index >> 8, index & 255);
}

/**
 * inf_sandbox_index_from_address:
 * @address: an IPv4 address in host byte order
 * @ret_index: (out): the number of the sandbox with that address; unchanged on failure
 *
 * Returns: whether @address is a valid sandbox address in a job's virtual network
 */
gboolean
inf_sandbox_index_from_address (guint32 address, guint *ret_index)
{
  guint index = address & 0xffff;

  if ((address & 0xffff0000u) != NETWORK || !inf_sandbox_index_is_valid (index))
    return FALSE;
  *ret_index = index;
  return TRUE;
}

static void
append_string (char ***list, const char *text)
{
  guint length = g_strv_length (*list);

  *list = g_renew (char *, *list, length + 2);
  (*list)[length] = g_strdup (text);
  (*list)[length + 1] = NULL;
}

static void
add_host (InfSandboxConfig *config, guint index)
{
  InfSandboxHost *host = inf_record_new (&host_type);
  g_autofree char *name = g_strdup_printf ("job-%u", index);

  host->index = index;
  inf_set_string (&host->name, g_strdup (name));
  g_ptr_array_add (config->hosts, host);
}

/**
 * inf_sandbox_config_new:
 * @job_dir: the absolute path of the host directory for the job's files. It is mounted at /job,
 *   unless there are shared paths
 * @own_index: this sandbox's number in the job's virtual network
 *
 * Returns: (transfer full): a configuration with no other sandboxes and 256 MiB of memory
 */
InfSandboxConfig *
inf_sandbox_config_new (const char *job_dir, guint own_index)
{
  InfSandboxConfig *config = inf_record_new (&inf_sandbox_config_type);

  inf_set_string (&config->job_dir, g_strdup (job_dir));
  config->own_index = own_index;
  add_host (config, own_index);
  return config;
}

/**
 * inf_sandbox_config_add_participant:
 *
 * Adds the job's sandbox number @index to this sandbox's /etc/hosts. This sandbox's own number is
 * ignored.
 */
void
inf_sandbox_config_add_participant (InfSandboxConfig *config, guint index)
{
  if (index != config->own_index)
    add_host (config, index);
}

/**
 * inf_sandbox_config_set_name:
 * @index: the number of this sandbox, or of a participant that was added
 * @name: the name of that sandbox's node, in UTF-8
 *
 * Derives the hostname of sandbox @index from @name. Open MPI treats equal hostnames as one
 * machine. If the name is already taken, or looks like an address, the sandbox therefore keeps the
 * default hostname job-INDEX.
 */
void
inf_sandbox_config_set_name (InfSandboxConfig *config, guint index, const char *name)
{
  g_autofree char *ascii = g_str_to_ascii (name, "C");
  g_autofree char *plain = g_strcanon (g_strndup (ascii, MAX_NAME_BYTES), NAME_CHARACTERS, '-');
  InfSandboxHost *named = NULL;

  for (guint i = 0; i < config->hosts->len; i++)
    {
      InfSandboxHost *host = config->hosts->pdata[i];

      if (g_ascii_strcasecmp (host->name, plain) == 0)
        return;
      if (host->index == index)
        named = host;
    }
  if (named && is_hostname (plain) && g_ascii_strcasecmp (plain, "localhost") != 0
      && g_ascii_strncasecmp (plain, "job-", strlen ("job-")) != 0)
    inf_set_string (&named->name, g_strdup (plain));
}

/**
 * inf_sandbox_config_add_bind:
 * @host_path: the absolute path of a file or directory on this machine
 * @sandbox_path: an absolute path; one below /job is mounted over the job directory
 *
 * Adds a read-only bind mount. Missing parent directories are created.
 */
void
inf_sandbox_config_add_bind (InfSandboxConfig *config, const char *host_path,
                             const char *sandbox_path)
{
  InfSandboxBind *bind = inf_record_new (&bind_type);

  inf_set_string (&bind->host_path, g_strdup (host_path));
  inf_set_string (&bind->sandbox_path, g_strdup (sandbox_path));
  g_ptr_array_add (config->binds, bind);
}

/**
 * inf_sandbox_config_set_env:
 *
 * Sets an environment variable for all commands in the sandbox. The daemon's own environment is
 * never passed on.
 */
void
inf_sandbox_config_set_env (InfSandboxConfig *config, const char *name, const char *value)
{
  InfSandboxVariable *variable = inf_record_new (&variable_type);

  inf_set_string (&variable->name, g_strdup (name));
  inf_set_string (&variable->value, g_strdup (value));
  g_ptr_array_add (config->env, variable);
}

/**
 * inf_sandbox_config_set_device:
 * @device: has at least one node
 *
 * Gives the job the nodes, driver and variables of @device, and a whole /sys. The sandbox then
 * fails to start unless a cgroup limits its memory. Call this at most once.
 */
void
inf_sandbox_config_set_device (InfSandboxConfig *config, const InfDevice *device)
{
  g_autofree char *starter = inf_paths_helper ("infinity-add-driver");

  inf_sandbox_config_add_bind (config, starter, INF_DEVICE_STARTER_PATH);
  for (guint i = 0; i < device->nodes->len; i++)
    g_ptr_array_add (config->device_nodes, inf_record_ref (device->nodes->pdata[i]));
  for (guint i = 0; i < device->files->len; i++)
    {
      const InfDeviceFile *file = device->files->pdata[i];
      gboolean is_setting
          = g_str_has_prefix (file->name, "etc/") || g_str_has_prefix (file->name, "usr/");
      g_autofree char *path
          = g_build_filename (is_setting ? "/" : INF_DEVICE_DIR, file->name, NULL);

      inf_sandbox_config_add_bind (config, file->host_path, path);
    }
  for (char **variable = device->variables; *variable; variable++)
    {
      g_auto (GStrv) parts = g_strsplit (*variable, "=", 2);

      inf_sandbox_config_set_env (config, parts[0], parts[1]);
    }
}

gboolean
inf_sandbox_config_has_device (const InfSandboxConfig *config)
{
  return config->device_nodes->len > 0;
}

/**
 * inf_sandbox_config_share_folder:
 * @has_one_slot: whether at most one rank runs on this host
 *
 * Enables the shared folder. The first host serves its job directory. The other hosts mount that
 * directory as /job, and use their own job directory only to read unchanged input files.
 */
void
inf_sandbox_config_share_folder (InfSandboxConfig *config, gboolean has_one_slot)
{
  inf_set_string (&config->folder_program, inf_paths_helper ("infinity-folder"));
  config->has_one_slot = has_one_slot;
}

/* Returns whether /job is mounted from another host. */
gboolean
inf_sandbox_config_mounts_folder (InfSandboxConfig *config)
{
  return *config->folder_program && config->own_index != INF_SANDBOX_FIRST_HOST_INDEX;
}

/**
 * inf_sandbox_config_set_software:
 * @tree: the root directory of a cache entry on this machine. Its contents are untrusted, and must
 *   be world-readable
 * @is_layer: whether @tree relies on the host's /usr; otherwise it is the whole root
 * @overlays_usr: whether a layer has files in /usr besides those in the host's module directories
 *
 * Gives the job a software environment in place of the host's software.
 */
void
inf_sandbox_config_set_software (InfSandboxConfig *config, const char *tree, gboolean is_layer,
                                 gboolean overlays_usr)
{
  inf_set_string (&config->software_tree, g_strdup (tree));
  config->is_layer = is_layer;
  config->overlays_usr = overlays_usr;
}

/**
 * inf_sandbox_config_add_software_mount:
 * @path: a mount point of the environment's manifest
 *
 * Keeps the software at @path visible, read-only, if a shared path or /tmp covers it. This may
 * create placeholders in the job directory; see inf-placeholder.h.
 */
void
inf_sandbox_config_add_software_mount (InfSandboxConfig *config, const char *path)
{
  append_string (&config->software_mounts, path);
}

/**
 * inf_sandbox_config_add_shared_path:
 * @path: an absolute, normalized path other than "/". The sandbox fails if it is in /proc, /sys,
 *   /infinity or /dev, except below /dev/shm
 *
 * Shows JOB_DIR/@path at @path, writable. It can be a directory, file or link. If it is missing, it
 * is created as a placeholder directory.
 */
void
inf_sandbox_config_add_shared_path (InfSandboxConfig *config, const char *path)
{
  append_string (&config->shared_paths, path);
}

/* Returns the job's $TMPDIR, which is never shared with other hosts. */
const char *
inf_sandbox_config_get_scratch_dir (InfSandboxConfig *config)
{
  return g_strv_contains ((const char *const *)config->shared_paths, "/tmp") ? "/infinity/tmp"
                                                                             : "/tmp";
}

/* Returns: (transfer full): the job's $XDG_CACHE_HOME */
char *
inf_sandbox_config_dup_cache_path (InfSandboxConfig *config)
{
  return g_build_filename (inf_sandbox_config_get_scratch_dir (config), ".cache", NULL);
}
