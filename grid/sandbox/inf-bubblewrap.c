#include "grid/sandbox/inf-bubblewrap.h"

#include "grid/sandbox/inf-sandbox-config-private.h"
#include "grid/sandbox/helper/inf-staging.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <sys/stat.h>
#include <glob.h>
#include <unistd.h>

/* above the places of the standard streams and the filter */
#define FIRST_FILE_FD 10

/* Of /etc, what the loader and the C library read. */
static const char *const etc_paths[] = {
  "/etc/alternatives", "/etc/ld.so.cache", "/etc/ld.so.conf", "/etc/ld.so.conf.d", "/etc/localtime",
};

/* The parts of languages and libraries that Debian moves to /etc. Not all that /usr links to can be
 * shown: the private keys of TLS, /etc/environment and Maven's passwords are among that. */
#define SETTINGS_GLOB                                                                              \
  "/etc/{java-*,R,python3*,perl,octave*,julia,"                                                    \
  "matplotlibrc,fonts,locale.alias,protocols,services,timezone}"

/* Where people keep tokens and passwords among those, whatever their permissions are. */
static const char *const secret_names[] = { "Renviron.site", "jmxremote.password", "CPAN", NULL };

/* Of /sys, what hwloc needs to find cores and memory; the rest would show the host's network. */
static const char *const sys_paths[] = { "/sys/devices/system", "/sys/kernel/mm" };

static void
add_words (GPtrArray *argv, const char *first, ...)
{
  va_list words;

  va_start (words, first);
  for (const char *word = first; word; word = va_arg (words, const char *))
    g_ptr_array_add (argv, g_strdup (word));
  va_end (words);
}

/* Bubblewrap reads the whole mount table anew for every mount, so small files are copied instead.
 */
static void
add_read_only (GPtrArray *argv, GArray *fds, const char *from, const char *to)
{
  struct stat info;

  if (stat (from, &info) != 0)
    return;
  /* /usr is read-only by now, so a file there can only be covered. */
  gboolean is_copied = S_ISREG (info.st_mode) && !g_str_has_prefix (to, "/usr/");
  int fd = is_copied ? open (from, O_RDONLY | O_CLOEXEC) : -1;
  int high_fd = fd >= 0 ? fcntl (fd, F_DUPFD, FIRST_FILE_FD) : -1;
  if (fd >= 0)
    close (fd);
  if (high_fd < 0)
    {
      add_words (argv, "--ro-bind", from, to, NULL);
      return;
    }
  g_autofree char *number = g_strdup_printf ("%d", high_fd);
  g_array_append_val (fds, high_fd);
  add_words (argv, "--perms", info.st_mode & S_IXOTH ? "0755" : "0644", "--file", number, to, NULL);
}

/* A merged /usr has /lib → usr/lib; an older system a directory of its own. */
static void
add_system_dir (GPtrArray *argv, const char *path)
{
  g_autofree char *target = NULL;

  if (!g_file_test (path, G_FILE_TEST_EXISTS))
    return;
  target = g_file_read_link (path, NULL);
  if (target)
    add_words (argv, "--symlink", target, path, NULL);
  else
    add_words (argv, "--ro-bind", path, path, NULL);
}

static gboolean
is_public (const struct stat *info)
{
  mode_t needed = S_ISDIR (info->st_mode) ? S_IROTH | S_IXOTH : S_IROTH;

  return (info->st_mode & needed) == needed;
}

/* A job may run as the machine's owner, who can read more than everybody can. */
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
        add_words (argv, "--tmpfs", child, "--remount-ro", child, NULL);
      else if (is_secret)
        add_words (argv, "--ro-bind", INF_STAGING_DIR "/empty", child, NULL);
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

  add_words (argv, "--ro-bind", "/usr", "/usr", NULL);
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
    add_words (argv, "--ro-bind-try", sys_paths[i], sys_paths[i], NULL);
  add_words (argv, "--proc", "/proc", "--dev", "/dev", NULL);
  add_words (argv, "--bind", INF_STAGING_DIR "/shm", "/dev/shm", NULL);
  add_words (argv, "--bind", INF_STAGING_DIR "/tmp", "/tmp", NULL);
  /* mpiexec has no use for them, and every mount delays the start */
  if (!*config->agent_dir)
    add_settings (argv, fds);
}

static void
add_binds (GPtrArray *argv, GArray *fds, InfSandboxConfig *config)
{
  add_words (argv, "--bind",
             inf_sandbox_config_mounts_folder (config) ? INF_STAGING_SHARED : INF_STAGING_JOB,
             INF_SANDBOX_JOB_DIR, NULL);
  if (*config->agent_dir)
    add_words (argv, "--ro-bind", INF_STAGING_DIR "/agent", INF_SANDBOX_AGENT_DIR, NULL);
  for (guint i = 0; i < config->binds->len; i++)
    {
      InfSandboxBind *bind = g_ptr_array_index (config->binds, i);
      g_autofree char *from = g_strdup_printf (INF_STAGING_DIR "/bind-%u", i);
      add_words (argv, "--ro-bind", from, bind->sandbox_path, NULL);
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
  add_words (argv, "--setenv", name, value, NULL);
}

static void
add_env (GPtrArray *argv, InfSandboxConfig *config, const char *const *extra)
{
  add_words (argv, "--clearenv", NULL);
  add_variable (argv, "PATH", "/usr/local/bin:/usr/bin:/bin:" INF_SANDBOX_BIN_DIR);
  /* Files in the home directory are then shared between hosts and are part of the result. */
  add_variable (argv, "HOME", INF_SANDBOX_JOB_DIR);
  add_variable (argv, "XDG_CACHE_HOME", "/tmp/.cache");
  add_variable (argv, "TMPDIR", "/tmp");
  add_variable (argv, "USER", "job");
  add_variable (argv, "LANG", "C.UTF-8");
#ifdef __SANITIZE_ADDRESS__ /* whose search for leaks uses ptrace, which the filter refuses */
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

  add_words (argv, INF_BUBBLEWRAP_PROGRAM, "--unshare-user", "--uid", "1000", "--gid", "1000",
             "--unshare-pid", "--unshare-ipc", "--unshare-uts", "--unshare-cgroup-try",
             "--hostname", host_name, "--die-with-parent", "--new-session", "--cap-drop", "ALL",
             "--seccomp", seccomp, NULL);
}

/**
 * inf_bubblewrap_argv:
 * @config: the sandbox
 * @cwd: the directory, inside, to start in
 * @seccomp_fd: where bubblewrap finds the filter
 * @env: (array zero-terminated=1): NAME=VALUE for this command, stronger than the sandbox's
 * @command: (array zero-terminated=1): what to run
 * @fds: (element-type int): gets descriptors that bubblewrap must inherit; the caller closes them
 *
 * The environment is set on the command line: bubblewrap itself runs outside, where a job's
 * LD_PRELOAD has no business.
 *
 * Returns: (transfer full): bubblewrap's command line: own user, PID, mount, IPC and UTS
 *   namespaces; nothing but the job's network, which is the caller's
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
  /* /dev and / are memory that a job could otherwise fill; in /proc it could raise its weight. */
  add_words (argv, "--remount-ro", "/dev", "--remount-ro", "/proc", "--remount-ro", "/", "--chdir",
             cwd, "--", NULL);
  for (; *command; command++)
    add_words (argv, *command, NULL);
  g_ptr_array_add (argv, NULL);
  return (char **)g_ptr_array_free (g_steal_pointer (&argv), FALSE);
}

/**
 * inf_bubblewrap_folder_argv:
 * @config: a sandbox that shares its folder
 * @seccomp_fd: where bubblewrap finds the filter
 *
 * Returns: (transfer full): the command line for this host's end of the shared folder, which reads
 *   other hosts' bytes: contained like a rank, with nothing but the job directory and libraries
 */
char **
inf_bubblewrap_folder_argv (InfSandboxConfig *config, int seccomp_fd)
{
  g_autofree char *server = inf_sandbox_address_text (INF_SANDBOX_FIRST_HOST_INDEX);
  gboolean is_client = inf_sandbox_config_mounts_folder (config);
  GPtrArray *argv = g_ptr_array_new ();

  add_isolation (argv, config, seccomp_fd);
  add_programs (argv);
  add_words (argv, is_client ? "--ro-bind" : "--bind", INF_STAGING_JOB, INF_SANDBOX_JOB_DIR, NULL);
  add_words (argv, "--ro-bind", INF_STAGING_FOLDER_PROGRAM, "/infinity-folder", NULL);
  /* A client has to see which ranks are killed. That is the sandbox's /proc, not the machine's, and
   * the links in it can't be followed from another user namespace. */
  if (is_client)
    add_words (argv, "--ro-bind", "/proc", "/proc", NULL);
  else
    add_words (argv, "--proc", "/proc", "--remount-ro", "/proc", NULL);
  add_env (argv, config, (const char *[]){ NULL });
  add_words (argv, "--remount-ro", "/", "--chdir", INF_SANDBOX_JOB_DIR, "--", "/infinity-folder",
             NULL);
  if (is_client)
    add_words (argv, "client", server, config->has_one_slot ? "--one-rank" : NULL, NULL);
  else
    add_words (argv, "server", NULL);
  g_ptr_array_add (argv, NULL);
  return (char **)g_ptr_array_free (argv, FALSE);
}
