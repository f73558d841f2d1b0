#include "grid/chat/inf-daemon-command.h"

#include "common/inf-error.h"
#include "grid/sandbox/inf-sandbox-config.h"

#include <arpa/inet.h>
#include <string.h>

/* mpiexec starts its daemon, orted or prted, with a shell command such as
 *
 *    orted -mca ess "env" … -mca ess_base_vpid 1 … -mca orte_hnp_uri "…" …
 *   PRTE_PREFIX=/usr;export PRTE_PREFIX;…;/usr/bin/prted --leave-session-attached … --prtemca …
 *
 * A chat guest has no lease and must not run commands on the room's server. The line is therefore
 * only searched for the few parameters that vary: the daemon's identity and mpiexec's address. This
 * node validates them and builds its own command. */

#define MAX_VALUE_BYTES 8192

/* A parameter that is copied from mpiexec's command. */
typedef struct
{
  const char *name;
  gboolean (*is_allowed) (const char *value);
} Field;

/* @words: the fixed start of the command
 * @option: the word before each of @fields, all of which are required */
typedef struct
{
  const char *words[14];
  const char *option;
  Field fields[6];
} Syntax;

static gboolean
is_number (const char *value)
{
  gsize length = strspn (value, "0123456789");

  return length > 0 && length <= 10 && !value[length];
}

/* Accepts a job or host name, or a compressed list such as "job-1,[2:10].77.0.2@0(2)". Neither can
 * be a path or an option. */
static gboolean
is_names (const char *value)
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

/* Accepts an address in the job network: "1228275712.0;tcp://10.77.0.1:10064", or with the length
 * of the network prefix, "prterun-job-1-2@0.0;tcp://10.77.0.1:10064:16". */
static gboolean
is_uri (const char *value)
{
  g_auto (GStrv) parts = g_strsplit (value, ";tcp://", 2);
  g_auto (GStrv) place = g_strsplit (parts[0] && parts[1] ? parts[1] : "", ":", 3);

  return g_strv_length (place) >= 2 && is_names (parts[0]) && is_in_job_network (place[0])
         && is_number (place[1]) && (!place[2] || is_number (place[2]));
}

static const Syntax orted = {
  { "orted", "-mca", "orte_leave_session_attached", "1", "-mca", "ess", "env", "-mca", "plm", "rsh",
    "-mca", "pmix", "^s1,s2,cray,isolated", NULL },
  "-mca",
  {
      { "ess_base_jobid", is_number },
      { "ess_base_vpid", is_number },
      { "ess_base_num_procs", is_number },
      { "orte_node_regex", is_names },
      { "orte_hnp_uri", is_uri },
  },
};

static const Syntax prted = {
  { "prted", "--leave-session-attached", "--prtemca", "ess", "env", "--prtemca", "plm", "ssh",
    NULL },
  "--prtemca",
  {
      { "ess_base_nspace", is_names },
      { "ess_base_vpid", is_number },
      { "ess_base_num_procs", is_number },
      { "prte_hnp_uri", is_uri },
  },
};

static void
add_word (GPtrArray *argv, const char *word)
{
  g_ptr_array_add (argv, g_strdup (word));
}

/* Returns the word after @name, without its quotes. */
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
 * @mpi: this node's Open MPI
 * @line: the untrusted command that mpiexec passed to its remote shell
 * @error: #INF_ERROR_REFUSED or #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the command to run in the sandbox, without a shell
 */
char **
inf_daemon_command_read (const InfOpenMpi *mpi, const char *line, GError **error)
{
  const Syntax *syntax = mpi->major == 4 ? &orted : &prted;
  g_autoptr (GPtrArray) argv = g_ptr_array_new_with_free_func (g_free);

  if (strlen (line) > INF_DAEMON_COMMAND_MAX_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "%s command rejected: %" G_GSIZE_FORMAT " bytes long (limit: %d)", mpi->daemon,
                   strlen (line), INF_DAEMON_COMMAND_MAX_BYTES);
      return NULL;
    }
  g_auto (GStrv) words = g_strsplit_set (line, " \"", -1);
  for (const char *const *word = syntax->words; *word; word++)
    add_word (argv, *word);
  for (const Field *field = syntax->fields; field->name; field++)
    {
      const char *value = find_value (words, field->name);

      if (!value || strlen (value) > MAX_VALUE_BYTES || !field->is_allowed (value))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_REFUSED, "%s command rejected: %s %s",
                       mpi->daemon, value ? "invalid value for" : "missing", field->name);
          return NULL;
        }
      add_word (argv, syntax->option);
      add_word (argv, field->name);
      add_word (argv, value);
    }
  g_ptr_array_add (argv, NULL);
  return (char **)g_ptr_array_free (g_steal_pointer (&argv), FALSE);
}
