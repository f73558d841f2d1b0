#include "grid/mpi/inf-daemon-command.h"

#include "common/inf-error.h"
#include "grid/mpi/inf-open-mpi-private.h"

#include <arpa/inet.h>
#include <string.h>

/* mpiexec wants its daemon, orted or prted, on each host, and writes a line of shell for it:
 *
 *    orted -mca orte_leave_session_attached "1" … -mca ess_base_vpid 1 … -mca orte_hnp_uri "…" …
 *   PRTE_PREFIX=/usr;export PRTE_PREFIX;…;/usr/bin/prted --leave-session-attached … --prtemca …
 *
 * It comes from another machine, and anything may be in it. So it is not run, but searched for the
 * few parameters that differ from job to job and host to host: which daemon this is of how many,
 * and where mpiexec listens. The host writes its own command around them; all else it knows itself.
 */

#define MAX_VALUE_BYTES 8192

/* Fields */

gboolean
inf_daemon_field_is_number (const char *value)
{
  gsize length = strspn (value, "0123456789");

  return length > 0 && length <= 10 && !value[length];
}

/**
 * inf_daemon_field_is_names:
 *
 * Returns: whether it is a name of a job or host, or some of them in short:
 *   "job-1,[2:10].77.0.2@0(2)". It can be neither a path nor an option.
 */
gboolean
inf_daemon_field_is_names (const char *value)
{
  if (!g_ascii_isalnum (*value))
    return FALSE;
  for (; *value; value++)
    if (!g_ascii_isalnum (*value) && !strchr ("_.,:@()[]-*", *value))
      return FALSE;
  return TRUE;
}

static gboolean
is_in_job_network (const char *address)
{
  struct in_addr parsed;
  guint index;

  return inet_pton (AF_INET, address, &parsed) == 1
         && inf_sandbox_index_from_address (ntohl (parsed.s_addr), &index);
}

/**
 * inf_daemon_field_is_uri:
 *
 * Returns: whether it says where a daemon of the job listens, in the job network and nowhere else:
 *   "1228275712.0;tcp://10.77.0.1:10064", or "prterun-job-1-2@0.0;tcp://10.77.0.1:10064:16" with
 *   the length of the network's prefix
 */
gboolean
inf_daemon_field_is_uri (const char *value)
{
  g_auto (GStrv) parts = g_strsplit (value, ";tcp://", 2);
  g_auto (GStrv) place = g_strsplit (parts[0] && parts[1] ? parts[1] : "", ":", 3);

  return g_strv_length (place) >= 2 && inf_daemon_field_is_names (parts[0])
         && is_in_job_network (place[0]) && inf_daemon_field_is_number (place[1])
         && (!place[2] || inf_daemon_field_is_number (place[2]));
}

/* The command */

static void
add_word (GPtrArray *argv, const char *word)
{
  g_ptr_array_add (argv, g_strdup (word));
}

/* What comes behind the word @name, quotes or not. */
static const char *
find_value (char **words, const char *name)
{
  for (; *words; words++)
    if (g_str_equal (*words, name))
      {
        for (words++; *words && !**words;)
          words++;
        return *words;
      }
  return NULL;
}

/**
 * inf_daemon_command_read:
 * @mpi: this host's Open MPI
 * @line: what mpiexec gave to its remote shell after the host's name, from anyone
 * @error: #INF_ERROR_REFUSED, with what is missing or wrong; #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the command that is to run in the sandbox, no shell between
 */
char **
inf_daemon_command_read (const InfOpenMpi *mpi, const char *line, GError **error)
{
  g_autoptr (GPtrArray) argv = g_ptr_array_new_with_free_func (g_free);

  if (strlen (line) > INF_DAEMON_COMMAND_MAX_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "%s command rejected: %" G_GSIZE_FORMAT " bytes long (limit: %d)",
                   mpi->daemon[0], strlen (line), INF_DAEMON_COMMAND_MAX_BYTES);
      return NULL;
    }
  g_auto (GStrv) words = g_strsplit_set (line, " \"", -1);
  for (const char *const *word = mpi->daemon; *word; word++)
    add_word (argv, *word);
  for (const InfDaemonField *field = mpi->fields; field->name; field++)
    {
      const char *value = find_value (words, field->name);

      if (!value || strlen (value) > MAX_VALUE_BYTES || !field->is_allowed (value))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_REFUSED, "%s command rejected: %s %s",
                       mpi->daemon[0], value ? "invalid value for" : "missing", field->name);
          return NULL;
        }
      add_word (argv, mpi->option);
      add_word (argv, field->name);
      add_word (argv, value);
    }
  g_ptr_array_add (argv, NULL);
  return (char **)g_ptr_array_free (g_steal_pointer (&argv), FALSE);
}
