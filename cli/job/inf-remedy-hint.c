#include "cli/job/inf-remedy-hint.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-text.h"
#include "cli/job/inf-submit-options.h"
#include "common/inf-credits.h"
#include "common/inf-hint.h"
#include "common/inf-network-advice.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-member-view.h"

#include <string.h>

/* Turns a remedy into a line for the terminal. A path from a host is never part of a command there,
 * so pasting that sends nothing without the question. */

#define MIB (1 << 20)
/* About a day of one node at the default price. */
#define SUGGESTED_GRANT "100000"
#define SHARE_GPUS "an owner can share cards with 'infinity host set --gpus all'"

/* The options for the keys of a job spec. The user may have written @synonym instead. */
static const struct
{
  const char *key;
  const char *option;
  const char *synonym;
} setting_options[] = {
  { "nodes", "--nodes" },
  { "ranks", "-n", "--ranks" },
  { "slots", "--slots" },
  { "cpus-per-rank", "--cpus-per-rank" },
  { "memory-bytes", "--memory", "--mem" },
  { "gpus", "--gpus" },
  { "gpu-memory-bytes", "--gpu-memory" },
  { "time-limit-us", "--time-limit", "--time" },
  { "max-price-ucredits", "--max-price" },
  { "retries", "--retries" },
};

static char *
format_size (guint64 size_bytes)
{
  guint64 size_mib = size_bytes / MIB;

  if (size_mib % 1024 == 0)
    return g_strdup_printf ("%" G_GUINT64_FORMAT "G", size_mib / 1024);
  return g_strdup_printf ("%" G_GUINT64_FORMAT "M", size_mib);
}

static char *
format_time (guint64 limit_us)
{
  guint64 seconds = limit_us / G_USEC_PER_SEC;

  if (seconds % 3600 == 0)
    return g_strdup_printf ("%" G_GUINT64_FORMAT "h", seconds / 3600);
  if (seconds % 60 == 0)
    return g_strdup_printf ("%" G_GUINT64_FORMAT "m", seconds / 60);
  return g_strdup_printf ("%" G_GUINT64_FORMAT "s", seconds);
}

/* Returns: (transfer full) (nullable): the value of @key as its option takes it */
static char *
format_value (GVariant *settings, const char *key)
{
  InfUnit unit = inf_record_find_field (&inf_job_spec_type, key)->unit;
  guint32 count;
  guint64 amount;

  if (g_variant_lookup (settings, key, "u", &count))
    return g_strdup_printf ("%u", count);
  if (!g_variant_lookup (settings, key, "t", &amount))
    return NULL;
  if (unit == INF_UNIT_MICROCREDITS)
    return inf_ucredits_to_text ((gint64)MIN (amount, G_MAXINT64));
  if (unit == INF_UNIT_MICROSECONDS)
    return format_time (amount);
  return amount > 0 ? format_size (amount) : NULL;
}

/* Returns: (transfer full) (nullable): the options that apply @remedy */
static char *
format_option (const InfRemedy *remedy)
{
  g_autoptr (GVariant) settings = inf_remedy_dup_settings (remedy);
  g_autoptr (GString) text = g_string_new (NULL);

  if (inf_remedy_sends_more (remedy))
    return g_strdup ("--send-missing");
  for (guint i = 0; i < G_N_ELEMENTS (setting_options); i++)
    {
      g_autofree char *value = format_value (settings, setting_options[i].key);

      if (value)
        g_string_append_printf (text, " %s %s", setting_options[i].option, value);
    }
  return text->len > 0 ? g_strdup (text->str + 1) : NULL;
}

/* @word: a normalized option */
static bool
is_replaced (const char *word, GVariant *settings)
{
  g_autofree char *option = g_strndup (word, strcspn (word, "="));

  for (guint i = 0; i < G_N_ELEMENTS (setting_options); i++)
    if (g_str_equal (option, setting_options[i].option)
        || g_strcmp0 (option, setting_options[i].synonym) == 0)
      return g_variant_lookup (settings, setting_options[i].key, "*", NULL);
  return false;
}

static void
append_word (GString *command, const char *word)
{
  g_autofree char *quoted = inf_hint_quote (word);

  g_string_append_printf (command, " %s", quoted);
}

/* Returns: (transfer full) (nullable): the user's command with the settings of @remedy, unless it
 *   has characters that a hint cannot show */
static char *
format_command (const InfRemedy *remedy, const char *queued_name)
{
  g_autoptr (GString) command = g_string_new ("infinity");
  g_autofree char *options = format_option (remedy);
  char **word = inf_job_options.command_line;

  if (!word || !options)
    return NULL;
  if (queued_name)
    {
      g_string_append (command, " job cancel");
      append_word (command, queued_name);
      g_string_append (command, " && infinity");
    }
  g_string_append_printf (command, " %s %s", *word++, options);
  for (; *word && g_str_has_prefix (*word, "--") && !g_str_equal (*word, "--"); word++)
    if (!is_replaced (*word, remedy->settings))
      append_word (command, *word);
  for (; *word; word++)
    append_word (command, *word);
  g_autofree char *safe = inf_text_make_safe (command->str);
  return g_str_equal (safe, command->str) && !strchr (safe, '\n') ? g_steal_pointer (&safe) : NULL;
}

/* Returns: (transfer full): how to repeat the job @name with @option, which may be %NULL */
static char *
format_repetition (const InfRemedy *remedy, const char *name, const char *option)
{
  if (remedy->is_retry || inf_remedy_sends_more (remedy))
    return g_strdup_printf ("run 'infinity job retry %s%s%s'", option ?: "", option ? " " : "",
                            name);
  return option ? g_strconcat ("try ", option, NULL) : g_strdup ("submit the job again");
}

/* Returns: (transfer full): how @node gets a grant. Most administrators cannot sign one. */
static char *
describe_grant (InfDBusNode1 *node)
{
  const char *name = inf_dbus_node1_get_name (node);
  g_autofree char *command = g_strdup_printf ("infinity credits grant %s " SUGGESTED_GRANT, name);
  g_autoptr (GVariant) reply = NULL;
  g_autoptr (GPtrArray) members = NULL;

  if (inf_dbus_node1_call_list_members_sync (node, &reply, NULL, NULL))
    members = inf_record_list_from_variant (&inf_member_view_type, reply, NULL);
  for (guint i = 0; members && i < members->len; i++)
    {
      const InfMemberView *member = members->pdata[i];

      if (member->role != INF_ROLE_FOUNDER)
        continue;
      if (g_strcmp0 (member->name, name) == 0)
        return g_strdup_printf ("add credits with '%s'", command);
      return g_strdup_printf ("ask the founder to run '%s' on %s", command, member->name);
    }
  return g_strdup_printf ("add credits with '%s --recovery'", command);
}

/* Returns: (transfer full): the ways to pay for a job that are open to this node. The job's cause
 * already says when the next allowance comes. */
static char *
describe_credits (void)
{
  InfClient *client = inf_daemon_connection_get ();
  InfDBusNode1 *node = client ? inf_client_get_node (client, NULL) : NULL;
  InfDBusHost1 *host = client ? inf_client_get_host (client, NULL) : NULL;
  InfDBusCredits1 *credits = client ? inf_client_get_credits (client, NULL) : NULL;
  InfSettings policy;

  if (!node || !host || !credits)
    return g_strdup ("ask the grid's founder for credits");
  g_autofree char *grant = describe_grant (node);
  GString *text = g_string_new (grant);

  if (inf_dbus_credits1_get_available (credits) > 0)
    g_string_prepend (text, "try fewer --nodes or a lower --max-price, or ");
  inf_reply_decode_policy (&policy, inf_dbus_host1_get_policy (host));
  if (!policy.hosting)
    g_string_append (text, ", or earn credits with 'infinity host start'");
  inf_record_clear (&inf_settings_type, &policy);
  return g_string_free (text, FALSE);
}

static char *
describe_fix (const InfRemedy *remedy, const char *repeat)
{
  if (!remedy->names[0])
    return g_strconcat ("fix the cause, and then ", repeat, NULL);
  g_autofree char *earlier = inf_hint_quote (remedy->names[0]);
  return g_strdup_printf ("first run 'infinity job retry %s', and then %s", earlier, repeat);
}

/* @name: the job's, quoted for a shell, or "" for a plan */
static char *
describe (const InfRemedy *remedy, const char *name)
{
  g_autofree char *option = format_option (remedy);
  g_autofree char *repeat = format_repetition (remedy, name, option);
  g_autofree char *names = inf_remedy_list_paths (remedy);
  gboolean has_several = g_strv_length (remedy->names) > 1;

  switch (remedy->code)
    {
    case INF_REMEDY_NONE:
    case INF_N_REMEDIES:
      return NULL;
    case INF_REMEDY_SLOTS:
    case INF_REMEDY_NODES:
    case INF_REMEDY_RANKS:
    case INF_REMEDY_MAX_PRICE:
    case INF_REMEDY_MEMORY:
    case INF_REMEDY_TIME_LIMIT:
    case INF_REMEDY_FIT:
    case INF_REMEDY_REPEAT:
      return g_steal_pointer (&repeat);
    case INF_REMEDY_RETRIES:
      return g_strdup_printf ("with %s, a job moves to a free host and starts again", option);
    case INF_REMEDY_SEPARATE_FOLDERS:
      return g_strdup ("a shared folder requires /dev/fuse. If the ranks share no files and use no "
                       "MPI-IO, try --separate-folders");
    case INF_REMEDY_WORKFLOW:
      return g_strdup ("the job calls sbatch, so submit it with --workflow");
    case INF_REMEDY_REQUEST_INTERNET:
      return g_strdup_printf (
          "the job %s%s%shad no internet access; request it with --internet, or "
          "send the downloaded files with --with",
          *names ? "tried to reach " : "", names, *names ? ", but " : "");
    case INF_REMEDY_COMMAND:
      return g_strdup_printf ("correct the command, and submit it again; if a file was at fault, "
                              "fix it and run 'infinity job retry %s'",
                              name);
    case INF_REMEDY_PROGRAM:
      return g_strdup_printf ("give the program's path to send it with the job, or ask host owners "
                              "to run 'infinity host set --offers %s'",
                              names);
    case INF_REMEDY_CPUS_PER_RANK:
      return g_strdup ("try a smaller --cpus-per-rank");
    case INF_REMEDY_HOSTS:
      return g_strdup ("run 'infinity peers' to list the hosts");
    case INF_REMEDY_INTERNET:
      return g_strdup (
          "hosts must allow the domains in --internet=DOMAINS, or all domains without it; their "
          "owners can run 'infinity host set --internet DOMAINS' or '--internet=yes'");
    case INF_REMEDY_NO_GPUS:
      return g_strdup_printf (SHARE_GPUS ", or you can run on processors with '%s'",
                              option ?: "--gpus 0");
    case INF_REMEDY_OTHER_GPU:
      return g_strdup_printf ("if the program is right, the card or its driver may be too old for "
                              "it; try another kind with --gpus '%s:%u'",
                              remedy->names[0] ?: "", (guint)remedy->value);
    case INF_REMEDY_NAME_SOFTWARE:
      return g_strdup ("if the missing software is installed, add it with --with");
    case INF_REMEDY_SMALLER_JOB:
      return g_strdup ("its hosts allow no more, so make the job smaller or use more hosts");
    case INF_REMEDY_NETWORK:
      return g_strdup (INF_NETWORK_ADVICE ". The address is set with " INF_NETWORK_COMMAND);
    case INF_REMEDY_MORE_HOSTS:
      return g_strdup ("run 'infinity host start' on more nodes");
    case INF_REMEDY_CREDITS:
      return describe_credits ();
    case INF_REMEDY_FIX:
      return describe_fix (remedy, repeat);
    case INF_REMEDY_ACCEPT_PRICES:
      return g_strconcat ("to accept the current prices, ", repeat, NULL);
    case INF_REMEDY_LEAVE_HOST:
      return g_strconcat ("to start again on other hosts, ", repeat, NULL);
    case INF_REMEDY_SAVE:
      return g_strconcat ("the output files were received; to save them, ", repeat, NULL);
    case INF_REMEDY_SEND_FILES:
    case INF_REMEDY_SEND_SOFTWARE:
      return g_strdup_printf ("the job looked for %s, which %s not sent; %s", names,
                              has_several ? "were" : "was", repeat);
    case INF_REMEDY_SEND_FOLDERS:
      return g_strdup_printf ("the job wrote to %s, which %s not sent; %s", names,
                              has_several ? "were" : "was", repeat);
    }
  return NULL;
}

static char *
format_hint (const InfRemedy *remedy, const char *name)
{
  g_autofree char *text = describe (remedy, name);
  g_autofree char *safe = text ? inf_text_make_safe (text) : NULL;

  return safe ? g_strconcat (INF_HINT, safe, NULL) : g_strdup ("");
}

/* Returns: (transfer full): a newline and the hint, to follow the job's reason; or "" */
char *
inf_remedy_hint_for_job (const InfJobView *job)
{
  g_autofree char *name = inf_hint_quote (job->name);

  return format_hint (&job->remedy, name);
}

/* Likewise for the @cause (nullable) of this command's plan.
 * @queued_name: (nullable): the job that this command has submitted anyway */
char *
inf_remedy_hint_for_cause (const InfCause *cause, const char *queued_name)
{
  g_autoptr (InfRemedy) remedy = inf_cause_dup_remedy (cause);

  /* There is no job to repeat. */
  if (remedy->code >= INF_REMEDY_FIX)
    return g_strdup ("");
  g_autofree char *command
      = inf_remedy_has_settings (remedy) ? format_command (remedy, queued_name) : NULL;
  if (!command)
    return format_hint (remedy, "");
  if (remedy->code == INF_REMEDY_NO_GPUS)
    return g_strconcat (INF_HINT SHARE_GPUS "; without a GPU, this fits: ", command, NULL);
  return g_strconcat (INF_HINT "this fits: ", command, NULL);
}
