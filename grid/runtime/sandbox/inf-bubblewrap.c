#include "grid/runtime/sandbox/inf-bubblewrap.h"

#include "grid/runtime/preload/inf-lookup-table.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "grid/software/inf-device-paths.h"

static gboolean
is_portable (void)
{
  return g_file_test (INF_STAGING_PORTABLE, G_FILE_TEST_IS_DIR);
}

/* With a merged /usr, /lib is a link to usr/lib. On older systems it is a directory. */
static void
add_system_dir (GStrvBuilder *argv, const char *path)
{
  g_autofree char *target = NULL;

  if (!g_file_test (path, G_FILE_TEST_EXISTS))
    return;
  target = g_file_read_link (path, NULL);
  if (target)
    g_strv_builder_add_many (argv, "--symlink", target, path, NULL);
  else
    g_strv_builder_add_many (argv, "--ro-bind", path, path, NULL);
}

static void
add_programs (GStrvBuilder *argv)
{
  const char *dirs[] = { "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32" };

  g_strv_builder_add_many (argv, "--ro-bind", "/usr", "/usr", NULL);
  for (guint i = 0; i < G_N_ELEMENTS (dirs); i++)
    add_system_dir (argv, dirs[i]);
}

static void
add_variable (GStrvBuilder *argv, const char *name, const char *value)
{
  g_strv_builder_add_many (argv, "--setenv", name, value, NULL);
}

static void
add_env (GStrvBuilder *argv, InfSandboxConfig *config)
{
  const char *scratch_dir = inf_sandbox_config_get_scratch_dir (config);
  g_autofree char *cache_dir = inf_sandbox_config_dup_cache_path (config);

  g_strv_builder_add_many (argv, "--clearenv", NULL);
  add_variable (argv, "PATH", "/usr/local/bin:/usr/bin:/bin");
  add_variable (argv, "HOME", config->home);
  add_variable (argv, "XDG_CACHE_HOME", cache_dir);
  add_variable (argv, "TMPDIR", scratch_dir);
  add_variable (argv, "USER", "job");
  add_variable (argv, "LANG", "C.UTF-8");
#ifdef __SANITIZE_ADDRESS__ /* LeakSanitizer needs ptrace, which seccomp blocks. */
  add_variable (argv, "ASAN_OPTIONS", "detect_leaks=0");
#endif
  for (guint i = 0; i < config->env->len; i++)
    {
      InfSandboxVariable *variable = g_ptr_array_index (config->env, i);
      add_variable (argv, variable->name, variable->value);
    }
}

static void
add_device_nodes (GStrvBuilder *argv, InfSandboxConfig *config)
{
  for (guint i = 0; i < config->device_nodes->len; i++)
    {
      const InfDeviceFile *node = config->device_nodes->pdata[i];
      g_autofree char *from = g_strdup_printf (INF_STAGING_NODE_FORMAT, i);
      g_autofree char *to = g_build_filename ("/dev", node->name, NULL);

      g_strv_builder_add_many (argv, "--dev-bind", from, to, NULL);
    }
}

static void
add_isolation (GStrvBuilder *argv, InfSandboxConfig *config)
{
  const InfSandboxHost *own = config->hosts->pdata[0];

  g_strv_builder_add_many (argv, is_portable () ? INF_STAGING_PORTABLE "/bwrap" : "bwrap", NULL);
  g_strv_builder_add_many (
      argv, "--unshare-user", "--uid", "1000", "--gid", "1000", "--unshare-pid", "--unshare-ipc",
      "--unshare-uts", "--unshare-cgroup-try", "--hostname", own->name, "--die-with-parent",
      "--new-session", "--cap-drop", "ALL", "--seccomp", G_STRINGIFY (INF_BUBBLEWRAP_SECCOMP_FD),
      "--info-fd", G_STRINGIFY (INF_BUBBLEWRAP_INFO_FD), "--block-fd",
      G_STRINGIFY (INF_BUBBLEWRAP_BLOCK_FD), NULL);
}

/**
 * inf_bubblewrap_argv:
 * @cwd: the working directory inside the sandbox
 * @command: (array zero-terminated=1): the program and its arguments
 *
 * Builds a bubblewrap command line that creates user, PID, mount, IPC and UTS namespaces and
 * inherits the caller's network namespace. The environment is passed as arguments, so that a job's
 * LD_PRELOAD cannot affect bubblewrap itself.
 *
 * Returns: (transfer full): the command line
 */
char **
inf_bubblewrap_argv (InfSandboxConfig *config, const char *cwd, const char *const *command)
{
  g_autoptr (GStrvBuilder) argv = g_strv_builder_new ();

  add_isolation (argv, config);
  /* Bubblewrap follows links when it creates a mount point, so it may only use these paths, which
   * neither the job nor its software controls. */
  g_strv_builder_add_many (argv, "--bind", INF_STAGING_ROOT, "/", "--proc", "/proc", "--dev",
                           "/dev", "--bind", INF_STAGING_ROOT "/dev/shm", "/dev/shm", NULL);
  g_strv_builder_add_many (argv, "--ro-bind", INF_STAGING_MEMINFO, "/proc/meminfo", NULL);
  /* A shared mapping of /dev/zero is anonymous memory; see infinity-mmap.c. */
  if (config->polls_memory)
    g_strv_builder_add_many (argv, "--dev-bind", "/dev/full", "/dev/zero", NULL);
  add_device_nodes (argv, config);
  add_env (argv, config);
  /* Make these read-only. A job could otherwise fill memory by writing to /dev, and raise
   * its priority through /proc. */
  g_strv_builder_add_many (argv, "--remount-ro", "/dev", "--remount-ro", "/proc", "--chdir", cwd,
                           "--", NULL);
  if (inf_sandbox_config_has_device (config))
    g_strv_builder_add (argv, INF_DEVICE_STARTER_PATH);
  g_strv_builder_addv (argv, (const char **)command);
  return g_strv_builder_end (argv);
}

/**
 * inf_bubblewrap_folder_argv:
 *
 * Builds the command line for this host's shared folder process. That process parses data from
 * other hosts, so it is sandboxed like a rank and sees only the job directory, the lookup
 * table and system libraries.
 *
 * Returns: (transfer full): the command line
 */
char **
inf_bubblewrap_folder_argv (InfSandboxConfig *config)
{
  g_autofree char *server = inf_sandbox_address_text (INF_SANDBOX_FIRST_HOST_INDEX);
  gboolean is_client = inf_sandbox_config_mounts_folder (config);
  g_autoptr (GStrvBuilder) argv = g_strv_builder_new ();

  add_isolation (argv, config);
  if (is_portable ())
    g_strv_builder_add_many (argv, "--ro-bind", INF_STAGING_PORTABLE "/runtime", "/runtime", NULL);
  else
    add_programs (argv);
  g_strv_builder_add_many (argv, is_client ? "--ro-bind" : "--bind", INF_STAGING_JOB,
                           INF_SANDBOX_JOB_DIR, NULL);
  g_strv_builder_add_many (argv, "--ro-bind", INF_STAGING_FOLDER_PROGRAM, "/infinity-folder", NULL);
  /* The server notes which files the ranks on other hosts read. */
  if (!is_client)
    g_strv_builder_add_many (argv, "--bind", INF_STAGING_LOOKUPS, INF_LOOKUP_TABLE_PATH, NULL);
  /* The shared folder's client needs /proc to detect killed ranks. This is safe: it is the
   * sandbox's /proc, not the machine's, and the client cannot follow the links in it from its
   * separate user namespace. */
  if (is_client)
    g_strv_builder_add_many (argv, "--ro-bind", "/proc", "/proc", NULL);
  else
    g_strv_builder_add_many (argv, "--proc", "/proc", "--remount-ro", "/proc", NULL);
  add_env (argv, config);
  g_strv_builder_add_many (argv, "--remount-ro", "/", "--chdir", INF_SANDBOX_JOB_DIR, "--",
                           "/infinity-folder", NULL);
  if (is_client)
    g_strv_builder_add_many (argv, "client", server, config->has_one_slot ? "--one-rank" : NULL,
                             NULL);
  else
    g_strv_builder_add_many (argv, "server", NULL);
  return g_strv_builder_end (argv);
}
