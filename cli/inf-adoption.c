/* In a shared home directory, the name of a state directory depends on the machine ID, so a new
 * system image hides the node's state. Machines can share a host name, so only the user can tell
 * whether an older state is this machine's.
 *
 * Adopting makes this machine's directory a link to the older one. That one keeps its path, on
 * which the paths of results and the name of its folder on the local disk depend. */
#include "cli/inf-adoption.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-hint.h"
#include "common/inf-paths.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define MEMBERSHIP_FILE "membership"
#define HASH_LENGTH 8
/* infinityd closes its connections just before it releases its lock. */
#define EXIT_TIMEOUT_US (5 * G_USEC_PER_SEC)
#define POLL_US 20000

static gboolean
has_membership (const char *state_dir)
{
  g_autofree char *path = g_build_filename (state_dir, MEMBERSHIP_FILE, NULL);

  return g_file_test (path, G_FILE_TEST_EXISTS);
}

static char *
get_sibling (const char *machine_dir, const char *name)
{
  g_autofree char *parent = g_path_get_dirname (machine_dir);

  return g_build_filename (parent, name, NULL);
}

/* Takes infinityd's own lock, which other machines see too. Returns: a descriptor, or -1 */
static int
lock_state (const char *state_dir, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, INF_PATHS_LOCK_FILE, NULL);
  int fd = open (path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

  if (fd >= 0 && flock (fd, LOCK_EX | LOCK_NB) == 0)
    return fd;
  if (errno == EWOULDBLOCK)
    inf_error_set (error, INF_ERROR_BUSY,
                   "'%s' is in use by a running node, perhaps on another machine", state_dir);
  else
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot lock '%s'", path);
  inf_fd_clear (&fd);
  return -1;
}

/* Returns whether @name is a node's state that a machine with this host name has used last. */
static gboolean
is_namesake (const char *machine_dir, const char *name)
{
  g_autofree char *own_name = g_path_get_basename (machine_dir);
  g_autofree char *pattern = g_strdup_printf (
      "^%.*s[0-9a-f]{%d}$", (int)strlen (own_name) - HASH_LENGTH, own_name, HASH_LENGTH);
  g_autofree char *own_dir = inf_paths_state_dir ();
  g_autofree char *dir = get_sibling (machine_dir, name);
  g_autofree char *lock_path = g_build_filename (dir, INF_PATHS_LOCK_FILE, NULL);
  g_autofree char *host = NULL;

  if (!g_regex_match_simple (pattern, name, G_REGEX_DOLLAR_ENDONLY, 0))
    return FALSE;
  if (g_str_equal (dir, own_dir) || g_file_test (dir, G_FILE_TEST_IS_SYMLINK)
      || !has_membership (dir))
    return FALSE;
  /* If the full name was not recorded, only the part in the directory's name is compared. */
  g_file_get_contents (lock_path, &host, NULL, NULL);
  return !host || !*host || g_str_equal (host, g_get_host_name ());
}

/**
 * inf_adoption_is_wanted:
 * @client: (nullable): the connection to this machine's node, if that is running
 *
 * Returns: whether that node has no grid, or only the one that a first job creates by itself
 */
gboolean
inf_adoption_is_wanted (InfClient *client)
{
  g_autofree char *state_dir = inf_paths_state_dir ();
  g_autoptr (GVariant) members = NULL;

  if (!has_membership (state_dir))
    return TRUE;
  InfDBusNode1 *node = inf_client_get_node (client, NULL);
  if (!node || inf_dbus_node1_get_has_recovery_key (node))
    return FALSE;
  inf_dbus_node1_call_list_members_sync (node, &members, NULL, NULL);
  return members && g_variant_n_children (members) == 1;
}

/**
 * inf_adoption_list:
 * @client: (nullable): as for inf_adoption_is_wanted()
 *
 * Returns: (transfer full): the names of the unused states that may be this machine's
 */
GStrv
inf_adoption_list (InfClient *client)
{
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();
  g_autofree char *machine_dir = inf_paths_machine_dir ();

  if (!machine_dir || !inf_adoption_is_wanted (client))
    return g_strv_builder_end (names);
  g_autofree char *parent = g_path_get_dirname (machine_dir);
  g_autoptr (GDir) entries = g_dir_open (parent, 0, NULL);
  const char *name;
  while (entries && (name = g_dir_read_name (entries)))
    {
      int lock_fd = inf_adoption_lock (name, NULL);

      if (lock_fd >= 0)
        g_strv_builder_add (names, name);
      inf_fd_clear (&lock_fd);
    }
  return g_strv_builder_end (names);
}

/* Returns: (transfer full): when a node last started with the state @name */
static char *
format_last_start (const char *name)
{
  g_autofree char *machine_dir = inf_paths_machine_dir ();
  g_autofree char *dir = get_sibling (machine_dir, name);
  g_autofree char *path = g_build_filename (dir, INF_PATHS_LOCK_FILE, NULL);
  g_autoptr (GDateTime) time = NULL;
  struct stat info;

  if (stat (path, &info) == 0 && info.st_size > 0)
    time = g_date_time_new_from_unix_local (info.st_mtime);
  return time ? g_date_time_format (time, "last started on %F at %R")
              : g_strdup ("its full host name is unknown");
}

/* Returns: (transfer full) (nullable): a message, if inf_adoption_list() finds anything */
char *
inf_adoption_format_advice (InfClient *client)
{
  g_auto (GStrv) names = inf_adoption_list (client);

  if (!names[0])
    return NULL;
  GString *text = g_string_new (NULL);
  g_string_printf (text,
                   "this home directory has the state of another node on a machine named '%s', "
                   "perhaps this one with an earlier system image",
                   g_get_host_name ());
  for (guint i = 0; names[i]; i++)
    {
      g_autofree char *last_start = format_last_start (names[i]);

      g_string_append_printf (text, INF_HINT "to use it here, run 'infinity daemon adopt %s' (%s)",
                              names[i], last_start);
    }
  return g_string_free (text, FALSE);
}

/**
 * inf_adoption_lock:
 * @name: the name of a state directory
 *
 * Checks that this machine may adopt that state, and keeps other nodes out of it.
 *
 * Returns: a descriptor that holds the lock, or -1
 */
int
inf_adoption_lock (const char *name, GError **error)
{
  g_autofree char *machine_dir = inf_paths_machine_dir ();

  if (!machine_dir)
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "there is nothing to adopt, because INFINITY_HOME is set or the state "
                     "directory is not on a network file system");
      return -1;
    }
  if (!is_namesake (machine_dir, name))
    {
      inf_error_set (error, INF_ERROR_NOT_FOUND,
                     "'%s' is not the state of another node on a machine named '%s'" INF_HINT
                     "'infinity status' names the states that this machine can adopt",
                     name, g_get_host_name ());
      return -1;
    }
  g_autofree char *dir = get_sibling (machine_dir, name);
  return lock_state (dir, error);
}

static gboolean
move_aside (const char *machine_dir, const char *destination, GError **error)
{
  gint64 deadline_us = g_get_monotonic_time () + EXIT_TIMEOUT_US;
  int lock_fd = lock_state (machine_dir, NULL);

  while (lock_fd < 0)
    {
      gboolean is_last_try = g_get_monotonic_time () > deadline_us;

      g_usleep (POLL_US);
      lock_fd = lock_state (machine_dir, is_last_try ? error : NULL);
      if (lock_fd < 0 && is_last_try)
        return FALSE;
    }
  gboolean is_moved = rename (machine_dir, destination) == 0;
  if (!is_moved)
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot rename '%s'", machine_dir);
  close (lock_fd);
  return is_moved;
}

/**
 * inf_adoption_link:
 * @name: a state for which the caller holds inf_adoption_lock()
 * @ret_replaced: (out) (nullable): the new path of this machine's previous state, if it had one
 *
 * Makes @name this machine's state. Its node must have stopped. Nothing is deleted.
 */
gboolean
inf_adoption_link (const char *name, char **ret_replaced, GError **error)
{
  g_autofree char *machine_dir = inf_paths_machine_dir ();
  g_autofree char *replaced = NULL;

  if (g_file_test (machine_dir, G_FILE_TEST_EXISTS))
    {
      replaced = g_strdup_printf ("%s.replaced-%08x", machine_dir, g_random_int ());
      if (!move_aside (machine_dir, replaced, error))
        return FALSE;
    }
  if (symlink (name, machine_dir) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", machine_dir);
  *ret_replaced = g_steal_pointer (&replaced);
  return TRUE;
}
