#include "grid/sandbox/inf-bubblewrap.h"

#include "grid/sandbox/inf-sandbox-config-private.h"
#include "grid/sandbox/helper/inf-staging.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <sys/stat.h>
#include <glob.h>
#include <unistd.h>

/* The lowest descriptor for files passed to bubblewrap. It is above the descriptors of the
 * standard streams and the seccomp filter. */
#define FIRST_FILE_FD 10

/* The files in /etc that the dynamic loader and the C library read. */
static const char *const etc_paths[] = {
  "/etc/alternatives", "/etc/ld.so.cache", "/etc/ld.so.conf", "/etc/ld.so.conf.d", "/etc/localtime",
};

/* Language and library settings that Debian moves to /etc. Exposing everything that /usr links
 * to would leak secrets, such as TLS private keys, /etc/environment and Maven passwords. */
#define SETTINGS_GLOB                                                                              \
  "/etc/{java-*,R,python3*,perl,octave*,julia,"                                                    \
  "matplotlibrc,fonts,locale.alias,protocols,services,timezone}"

/* These files often hold tokens and passwords, so they are hidden regardless of their
 * permissions. */
static const char *const secret_names[] = { "Renviron.site", "jmxremote.password", "CPAN", NULL };

/* hwloc needs these paths to find cores and memory. The rest of /sys would reveal the host's
 * network. */
static const char *const sys_paths[] = { "/sys/devices/system", "/sys/kernel/mm" };

static void
add_args (GPtrArray *argv, const char *first, ...)
{
  va_list args;

  va_start (args, first);
  for (const char *word = first; word; word = va_arg (args, const char *))
    g_ptr_array_add (argv, g_strdup (word));
  va_end (args);
}

/* Makes @from available read-only at @to in the sandbox. Bubblewrap rereads the whole mount
 * table for every mount, so regular files are copied instead of mounted. */
static void
add_read_only (GPtrArray *argv, GArray *fds, const char *from, const char *to)
{
  struct stat info;

  if (stat (from, &info) != 0)
    return;
  /* Bubblewrap cannot copy a file into /usr, which is already mounted read-only, so files there
   * are always bind-mounted. */
  gboolean is_copied = S_ISREG (info.st_mode) && !g_str_has_prefix (to, "/usr/");
  int fd = is_copied ? open (from, O_RDONLY | O_CLOEXEC) : -1;
  int high_fd = fd >= 0 ? fcntl (fd, F_DUPFD, FIRST_FILE_FD) : -1;
  if (fd >= 0)
    close (fd);
  if (high_fd < 0)
    {
      add_args (argv, "--ro-bind", from, to, NULL);
      return;
    }
  g_autofree char *number = g_strdup_printf ("%d", high_fd);
  g_array_append_val (fds, high_fd);
  add_args (argv, "--perms", info.st_mode & S_IXOTH ? "0755" : "0644", "--file", number, to, NULL);
}

/* With a merged /usr, /lib is a link to usr/lib. On older systems it is a directory. */
static void
add_system_dir (GPtrArray *argv, const char *path)
{
  g_autofree char *target = NULL;

  if (!g_file_test (path, G_FILE_TEST_EXISTS))
    return;
  target = g_file_read_link (path, NULL);
  if (target)
    add_args (argv, "--symlink", target, path, NULL);
  else
    add_args (argv, "--ro-bind", path, path, NULL);
}

static gboolean
is_public (const struct stat *info)
{
  mode_t needed = S_ISDIR (info->st_mode) ? S_IROTH | S_IXOTH : S_IROTH;

  return (info->st_mode & needed) == needed;
}

/* Hides files that are not world-readable, because a job may run with the owner's uid. */
static void
hide_secrets (GPtrArray *argv, const char *path)
{
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  const char *name;
  struct stat info;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *child = g_build_filename (path, name, NULL);

      if (lstat (child, &info) != 0 || S_ISLNK (info.st_mode))
        continue;
      gboolean is_secret = !is_public (&info) || g_strv_contains (secret_names, name);
      if (is_secret && S_ISDIR (info.st_mode))
        add_args (argv, "--tmpfs", child, "--remount-ro", child, NULL);
      else if (is_secret)
        add_args (argv, "--ro-bind", INF_STAGING_DIR "/empty", child, NULL);
      else if (S_ISDIR (info.st_mode))
        hide_secrets (argv, child);
    }
}

static void
add_settings (GPtrArray *argv, GArray *fds)
{
  glob_t found = { 0 };
  struct stat info;

  glob (SETTINGS_GLOB, GLOB_BRACE, NULL, &found);
  for (gsize i = 0; i < found.gl_pathc; i++)
    {
      const char *path = found.gl_pathv[i];

      if (stat (path, &info) != 0 || !is_public (&info))
        continue;
      add_read_only (argv, fds, path, path);
      hide_secrets (argv, path);
    }
  globfree (&found);
}

static void
add_programs (GPtrArray *argv)
{
  const char *dirs[] = { "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32" };

  add_args (argv, "--ro-bind", "/usr", "/usr", NULL);
  for (guint i = 0; i < G_N_ELEMENTS (dirs); i++)
    add_system_dir (argv, dirs[i]);
}

static void
add_system (GPtrArray *argv, GArray *fds, InfSandboxConfig *config)
{
  const char *files[] = { "passwd", "group", "nsswitch.conf", "hosts" };

  add_programs (argv);
  for (guint i = 0; i < G_N_ELEMENTS (etc_paths); i++)
    add_read_only (argv, fds, etc_paths[i], etc_paths[i]);
  for (guint i = 0; i < G_N_ELEMENTS (files); i++)
    {
      g_autofree char *from = g_strdup_printf (INF_STAGING_DIR "/etc/%s", files[i]);
      g_autofree char *to = g_strdup_printf ("/etc/%s", files[i]);
      add_read_only (argv, fds, from, to);
    }
  for (guint i = 0; i < G_N_ELEMENTS (sys_paths); i++)
    add_args (argv, "--ro-bind-try", sys_paths[i], sys_paths[i], NULL);
  add_args (argv, "--proc", "/proc", "--dev", "/dev", NULL);
  add_args (argv, "--bind", INF_STAGING_DIR "/shm", "/dev/shm", NULL);
  add_args (argv, "--bind", INF_STAGING_DIR "/tmp", "/tmp", NULL);
  /* The sandbox that runs mpiexec does not need the language settings in /etc, and every mount
   * slows down startup. */
  if (!*config->agent_dir)
    add_settings (argv, fds);
}

static void
add_binds (GPtrArray *argv, GArray *fds, InfSandboxConfig *config)
{
  add_args (argv, "--bind",
            inf_sandbox_config_mounts_folder (config) ? INF_STAGING_SHARED : INF_STAGING_JOB,
            INF_SANDBOX_JOB_DIR, NULL);
  if (*config->agent_dir)
    add_args (argv, "--ro-bind", INF_STAGING_DIR "/agent", INF_SANDBOX_AGENT_DIR, NULL);
  for (guint i = 0; i < config->binds->len; i++)
    {
      InfSandboxBind *bind = g_ptr_array_index (config->binds, i);
      g_autofree char *from = g_strdup_printf (INF_STAGING_DIR "/bind-%u", i);
      add_args (argv, "--ro-bind", from, bind->sandbox_path, NULL);
    }
  for (guint i = 0; i < config->files->len; i++)
    {
      InfSandboxBind *file = g_ptr_array_index (config->files, i);
      g_autofree char *from = g_strdup_printf (INF_STAGING_DIR "/file-%u", i);
      add_read_only (argv, fds, from, file->sandbox_path);
    }
}

static void
add_variable (GPtrArray *argv, const char *name, const char *value)
{
  add_args (argv, "--setenv", name, value, NULL);
}

static void
add_env (GPtrArray *argv, InfSandboxConfig *config, const char *const *extra)
{
  add_args (argv, "--clearenv", NULL);
  add_variable (argv, "PATH", "/usr/local/bin:/usr/bin:/bin:" INF_SANDBOX_BIN_DIR);
  /* Use the job directory as HOME, so that files written to the home directory are shared
   * between hosts and become part of the job's output. */
  add_variable (argv, "HOME", INF_SANDBOX_JOB_DIR);
  add_variable (argv, "XDG_CACHE_HOME", "/tmp/.cache");
  add_variable (argv, "TMPDIR", "/tmp");
  add_variable (argv, "USER", "job");
  add_variable (argv, "LANG", "C.UTF-8");
#ifdef __SANITIZE_ADDRESS__ /* LeakSanitizer needs ptrace, which seccomp blocks. */
  add_variable (argv, "ASAN_OPTIONS", "detect_leaks=0");
#endif
  if (*config->agent_dir)
    add_variable (argv, "INFINITY_AGENT_SOCKET", INF_SANDBOX_AGENT_DIR "/socket");
  for (guint i = 0; i < config->env->len; i++)
    {
      InfSandboxBind *variable = g_ptr_array_index (config->env, i);
      add_variable (argv, variable->host_path, variable->sandbox_path);
    }
  for (; *extra; extra++)
    {
      g_auto (GStrv) parts = g_strsplit (*extra, "=", 2);
      if (parts[0] && *parts[0] && parts[1])
        add_variable (argv, parts[0], parts[1]);
    }
}

static void
add_isolation (GPtrArray *argv, InfSandboxConfig *config, int seccomp_fd)
{
  g_autofree char *seccomp = g_strdup_printf ("%d", seccomp_fd);
  g_autofree char *host_name = inf_sandbox_config_dup_name (config, config->own_index);

  add_args (argv, INF_BUBBLEWRAP_PROGRAM, "--unshare-user", "--uid", "1000", "--gid", "1000",
            "--unshare-pid", "--unshare-ipc", "--unshare-uts", "--unshare-cgroup-try", "--hostname",
            host_name, "--die-with-parent", "--new-session", "--cap-drop", "ALL", "--seccomp",
            seccomp, NULL);
}

/**
 * inf_bubblewrap_argv:
 * @cwd: the working directory inside the sandbox
 * @env: (array zero-terminated=1): NAME=VALUE pairs that override the sandbox's environment
 * @command: (array zero-terminated=1): the program and its arguments
 * @fds: (element-type int): receives descriptors that bubblewrap must inherit; the caller closes
 *   them
 *
 * Builds a bubblewrap command line that creates user, PID, mount, IPC and UTS namespaces and
 * inherits the caller's network namespace. The environment is passed as arguments, so that a job's
 * LD_PRELOAD cannot affect bubblewrap itself.
 *
 * Returns: (transfer full): the command line
 */
char **
inf_bubblewrap_argv (InfSandboxConfig *config, const char *cwd, int seccomp_fd,
                     const char *const *env, const char *const *command, GArray *fds)
{
  g_autoptr (GPtrArray) argv = g_ptr_array_new ();

  add_isolation (argv, config, seccomp_fd);
  add_system (argv, fds, config);
  add_binds (argv, fds, config);
  add_env (argv, config, env);
  /* Make these read-only. A job could otherwise fill memory by writing to / or /dev, and raise
   * its priority through /proc. */
  add_args (argv, "--remount-ro", "/dev", "--remount-ro", "/proc", "--remount-ro", "/", "--chdir",
            cwd, "--", NULL);
  for (; *command; command++)
    add_args (argv, *command, NULL);
  g_ptr_array_add (argv, NULL);
  return (char **)g_ptr_array_free (g_steal_pointer (&argv), FALSE);
}

/**
 * inf_bubblewrap_folder_argv:
 *
 * Builds the command line for this host's shared folder process. That process parses data from
 * other hosts, so it is sandboxed like a rank and sees only the job directory and system libraries.
 *
 * Returns: (transfer full): the command line
 */
char **
inf_bubblewrap_folder_argv (InfSandboxConfig *config, int seccomp_fd)
{
  g_autofree char *server = inf_sandbox_address_text (INF_SANDBOX_FIRST_HOST_INDEX);
  gboolean is_client = inf_sandbox_config_mounts_folder (config);
  GPtrArray *argv = g_ptr_array_new ();

  add_isolation (argv, config, seccomp_fd);
  add_programs (argv);
  add_args (argv, is_client ? "--ro-bind" : "--bind", INF_STAGING_JOB, INF_SANDBOX_JOB_DIR, NULL);
  add_args (argv, "--ro-bind", INF_STAGING_FOLDER_PROGRAM, "/infinity-folder", NULL);
  /* The shared folder's client needs /proc to detect killed ranks. This is safe: it is the
   * sandbox's /proc, not the machine's, and the client cannot follow the links in it from its
   * separate user namespace. */
  if (is_client)
    add_args (argv, "--ro-bind", "/proc", "/proc", NULL);
  else
    add_args (argv, "--proc", "/proc", "--remount-ro", "/proc", NULL);
  add_env (argv, config, (const char *[]){ NULL });
  add_args (argv, "--remount-ro", "/", "--chdir", INF_SANDBOX_JOB_DIR, "--", "/infinity-folder",
            NULL);
  if (is_client)
    add_args (argv, "client", server, config->has_one_slot ? "--one-rank" : NULL, NULL);
  else
    add_args (argv, "server", NULL);
  g_ptr_array_add (argv, NULL);
  return (char **)g_ptr_array_free (argv, FALSE);
}
