#include "grid/sandbox/inf-sandbox-config-private.h"

#include "common/inf-error.h"
#include "common/inf-paths.h"
#include "grid/software/inf-manifest.h"

#include <arpa/inet.h>
#include <string.h>

/* The job network: 10.77.0.0/16. */
#define NETWORK 0x0a4d0000u
#define MAX_BINDS 64
#define MAX_ENV 256
#define MAX_NAME_BYTES 63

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
bind_free (gpointer data)
{
  InfSandboxBind *bind = data;

  g_free (bind->host_path);
  g_free (bind->sandbox_path);
  g_free (bind);
}

/**
 * inf_sandbox_config_new:
 * @job_dir: the absolute path of the only host directory that the job can write to. It is
 *   mounted at /job, unless there are shared paths
 * @own_index: this sandbox's number in the job's virtual network
 *
 * Returns: (transfer full): a configuration that lists no other sandboxes and has no memory limit
 */
InfSandboxConfig *
inf_sandbox_config_new (const char *job_dir, guint own_index)
{
  InfSandboxConfig *config = g_new0 (InfSandboxConfig, 1);

  config->job_dir = g_strdup (job_dir);
  config->own_index = own_index;
  config->participants = g_array_new (FALSE, FALSE, sizeof (guint));
  config->names = g_hash_table_new_full (NULL, NULL, NULL, g_free);
  config->binds = g_ptr_array_new_with_free_func (bind_free);
  config->env = g_ptr_array_new_with_free_func (bind_free);
  config->agent_dir = g_strdup ("");
  config->folder_program = g_strdup ("");
  config->software_tree = g_strdup ("");
  config->software_mounts = g_ptr_array_new_with_free_func (g_free);
  config->shared_paths = g_ptr_array_new_with_free_func (g_free);
  config->home = g_strdup (INF_SANDBOX_JOB_DIR);
  config->limits.lowest_priority = TRUE;
  return config;
}

void
inf_sandbox_config_free (InfSandboxConfig *config)
{
  if (!config)
    return;
  g_free (config->job_dir);
  g_array_unref (config->participants);
  g_hash_table_unref (config->names);
  g_ptr_array_unref (config->binds);
  g_ptr_array_unref (config->env);
  g_free (config->agent_dir);
  g_free (config->folder_program);
  g_free (config->software_tree);
  g_ptr_array_unref (config->software_mounts);
  g_ptr_array_unref (config->shared_paths);
  g_free (config->home);
  g_free (config);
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
    g_array_append_val (config->participants, index);
}

static gboolean
is_same_name (gpointer index, gpointer name, gpointer other)
{
  return g_ascii_strcasecmp (name, other) == 0;
}

/**
 * inf_sandbox_config_set_name:
 * @index: the number of any sandbox of the job, including this one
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
  g_autofree char *plain = g_strcanon (g_strndup (ascii, MAX_NAME_BYTES),
                                       G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS, '-');

  if (g_ascii_isalpha (*plain) && g_ascii_strcasecmp (plain, "localhost") != 0
      && g_ascii_strncasecmp (plain, "job-", strlen ("job-")) != 0
      && !g_hash_table_find (config->names, is_same_name, plain))
    g_hash_table_insert (config->names, GUINT_TO_POINTER (index), g_steal_pointer (&plain));
}

/* Returns a newly allocated copy of the hostname of the job's sandbox number @index. */
char *
inf_sandbox_config_dup_name (InfSandboxConfig *config, guint index)
{
  const char *name = g_hash_table_lookup (config->names, GUINT_TO_POINTER (index));

  return name ? g_strdup (name) : g_strdup_printf ("job-%u", index);
}

static void
add_pair (GPtrArray *array, const char *first, const char *second)
{
  InfSandboxBind *bind = g_new0 (InfSandboxBind, 1);

  bind->host_path = g_strdup (first);
  bind->sandbox_path = g_strdup (second);
  g_ptr_array_add (array, bind);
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
  add_pair (config->binds, host_path, sandbox_path);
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
  add_pair (config->env, name, value);
}

void
inf_sandbox_config_set_limits (InfSandboxConfig *config, const InfSandboxLimits *limits)
{
  config->limits = *limits;
}

/**
 * inf_sandbox_config_set_agent_dir:
 *
 * Mounts the socket directory of an #InfAgentServer at %INF_SANDBOX_AGENT_DIR, with
 * `infinity-agent`, mpiexec's replacement for ssh, beside it. Only chat uses this.
 */
void
inf_sandbox_config_set_agent_dir (InfSandboxConfig *config, const char *host_dir)
{
  g_free (config->agent_dir);
  config->agent_dir = g_strdup (host_dir);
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
  g_free (config->folder_program);
  config->folder_program = inf_paths_helper ("infinity-folder");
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
  g_free (config->software_tree);
  config->software_tree = g_strdup (tree);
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
  g_ptr_array_add (config->software_mounts, g_strdup (path));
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
  g_ptr_array_add (config->shared_paths, g_strdup (path));
}

/* Sets $HOME and the home directory in /etc/passwd. The default is /job. */
void
inf_sandbox_config_set_home (InfSandboxConfig *config, const char *path)
{
  g_free (config->home);
  config->home = g_strdup (path);
}

/* Returns the job's $TMPDIR, which is never shared with other hosts. */
const char *
inf_sandbox_config_get_scratch_dir (InfSandboxConfig *config)
{
  return g_ptr_array_find_with_equal_func (config->shared_paths, "/tmp", g_str_equal, NULL)
             ? "/infinity/tmp"
             : "/tmp";
}

/* Returns a floating reference. */
static GVariant *
write_paths (GPtrArray *paths)
{
  return g_variant_new_bytestring_array ((const char *const *)paths->pdata, paths->len);
}

/* Returns a floating reference. */
static GVariant *
write_root (InfSandboxConfig *config)
{
  return g_variant_new ("(^aybb@aay@aay^ay)", config->software_tree, config->is_layer,
                        config->overlays_usr, write_paths (config->software_mounts),
                        write_paths (config->shared_paths), config->home);
}

static void
read_root (InfSandboxConfig *config, GVariant *root)
{
  g_autofree const char **mounts = NULL;
  g_autofree const char **shared = NULL;
  gboolean is_layer, overlays_usr;
  const char *tree, *home;

  g_variant_get (root, "(^&aybb^a&ay^a&ay^&ay)", &tree, &is_layer, &overlays_usr, &mounts, &shared,
                 &home);
  inf_sandbox_config_set_software (config, tree, is_layer, overlays_usr);
  for (const char **path = mounts; *path; path++)
    inf_sandbox_config_add_software_mount (config, *path);
  for (const char **path = shared; *path; path++)
    inf_sandbox_config_add_shared_path (config, *path);
  inf_sandbox_config_set_home (config, home);
}

/* Returns a floating reference. */
static GVariant *
write_pairs (GPtrArray *array)
{
  GVariantBuilder pairs = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(ss)"));

  for (guint i = 0; i < array->len; i++)
    {
      InfSandboxBind *each = g_ptr_array_index (array, i);
      g_variant_builder_add (&pairs, "(ss)", each->host_path, each->sandbox_path);
    }
  return g_variant_builder_end (&pairs);
}

/**
 * inf_sandbox_config_to_variant:
 *
 * Returns: (transfer floating): the configuration to send to infinity-sandbox, of type
 *   %INF_SANDBOX_CONFIG_TYPE
 */
GVariant *
inf_sandbox_config_to_variant (InfSandboxConfig *config)
{
  const InfSandboxLimits *limits = &config->limits;
  g_auto (GVariantBuilder) participants = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("au"));
  g_auto (GVariantBuilder) names = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a{us}"));
  GHashTableIter iter;
  gpointer index, name;

  for (guint i = 0; i < config->participants->len; i++)
    g_variant_builder_add (&participants, "u", g_array_index (config->participants, guint, i));
  g_hash_table_iter_init (&iter, config->names);
  while (g_hash_table_iter_next (&iter, &index, &name))
    g_variant_builder_add (&names, "{us}", GPOINTER_TO_UINT (index), name);
  return g_variant_new (
      "(suaua{us}@a(ss)@a(ss)(ttutb)s(sb)@r)", config->job_dir, config->own_index, &participants,
      &names, write_pairs (config->binds), write_pairs (config->env), limits->memory_bytes,
      limits->scratch_bytes, limits->n_processes, limits->file_bytes, limits->lowest_priority,
      config->agent_dir, config->folder_program, config->has_one_slot, write_root (config));
}

static gboolean
is_inside (const char *sandbox_path)
{
  return g_path_is_absolute (sandbox_path) && !strstr (sandbox_path, "..");
}

static gboolean
check_paths (GPtrArray *paths, GError **error)
{
  for (guint i = 0; i < paths->len; i++)
    if (!inf_manifest_path_is_valid (paths->pdata[i]))
      {
        g_autofree char *name = g_filename_display_name (paths->pdata[i]);

        return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not a valid mount point", name);
      }
  return TRUE;
}

static gboolean
check_config (InfSandboxConfig *config, GError **error)
{
  if (!inf_sandbox_index_is_valid (config->own_index))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "participant %u is out of range for a job network", config->own_index);
  if (!g_path_is_absolute (config->job_dir)
      || (*config->agent_dir && !g_path_is_absolute (config->agent_dir)))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not an absolute path",
                          g_path_is_absolute (config->job_dir) ? config->agent_dir
                                                               : config->job_dir);
  if (config->binds->len > MAX_BINDS || config->env->len > MAX_ENV
      || config->participants->len > INF_SANDBOX_MAX_INDEX)
    return inf_error_set (
        error, INF_ERROR_TOO_LARGE,
        "too many bind mounts (%u), environment variables (%u) or participants (%u) for "
        "one sandbox",
        config->binds->len, config->env->len, config->participants->len);
  for (guint i = 0; i < config->binds->len; i++)
    {
      InfSandboxBind *each = g_ptr_array_index (config->binds, i);

      if (g_path_is_absolute (each->host_path) && is_inside (each->sandbox_path))
        continue;
      return inf_error_set (
          error, INF_ERROR_INVALID,
          "cannot bind '%s' to '%s': paths must be absolute and must not contain '..'",
          each->host_path, each->sandbox_path);
    }
  return check_paths (config->software_mounts, error) && check_paths (config->shared_paths, error);
}

static void
read_pairs (GVariantIter *iter, GPtrArray *array)
{
  const char *first, *second;

  while (g_variant_iter_next (iter, "(&s&s)", &first, &second))
    add_pair (array, first, second);
}

/**
 * inf_sandbox_config_from_variant:
 * @variant: of type %INF_SANDBOX_CONFIG_TYPE, in normal form
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the validated configuration
 */
InfSandboxConfig *
inf_sandbox_config_from_variant (GVariant *variant, GError **error)
{
  g_autoptr (InfSandboxConfig) config = NULL;
  g_autoptr (GVariantIter) participants = NULL;
  g_autoptr (GVariantIter) names = NULL;
  g_autoptr (GVariantIter) binds = NULL;
  g_autoptr (GVariantIter) env = NULL;
  g_autoptr (GVariant) root = NULL;
  const char *job_dir, *agent_dir, *folder_program, *name;
  gboolean has_one_slot;
  InfSandboxLimits limits;
  guint own_index, index;

  g_variant_get (variant, "(&suaua{us}a(ss)a(ss)(ttutb)&s(&sb)@r)", &job_dir, &own_index,
                 &participants, &names, &binds, &env, &limits.memory_bytes, &limits.scratch_bytes,
                 &limits.n_processes, &limits.file_bytes, &limits.lowest_priority, &agent_dir,
                 &folder_program, &has_one_slot, &root);
  config = inf_sandbox_config_new (job_dir, own_index);
  while (g_variant_iter_next (participants, "u", &index))
    {
      if (!inf_sandbox_index_is_valid (index))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "participant %u is out of range for a job network", index);
          return NULL;
        }
      inf_sandbox_config_add_participant (config, index);
    }
  while (g_variant_iter_next (names, "{u&s}", &index, &name))
    inf_sandbox_config_set_name (config, index, name);
  read_root (config, root);
  read_pairs (binds, config->binds);
  read_pairs (env, config->env);
  inf_sandbox_config_set_limits (config, &limits);
  inf_sandbox_config_set_agent_dir (config, agent_dir);
  g_free (config->folder_program);
  config->folder_program = g_strdup (folder_program);
  config->has_one_slot = has_one_slot;
  return check_config (config, error) ? g_steal_pointer (&config) : NULL;
}
