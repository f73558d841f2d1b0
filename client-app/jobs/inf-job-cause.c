#include "client-app/jobs/inf-job-cause.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

/* Says why a job can't run, waits or failed, from infinityd's code for the cause
 * (docs/reference/exit-codes.md). */

/* The maximum nesting of causes. */
#define MAX_DEPTH 4

typedef struct
{
  const char *code;
  const char *text;
} Phrase;

static const char *
get_text (GVariant *cause, const char *key)
{
  const char *text = "";

  g_variant_lookup (cause, key, "&s", &text);
  return text;
}

static guint32
get_number (GVariant *cause, const char *key)
{
  guint32 number = 0;

  g_variant_lookup (cause, key, "u", &number);
  return number;
}

static guint64
get_amount (GVariant *cause, const char *key)
{
  guint64 amount = 0;

  g_variant_lookup (cause, key, "t", &amount);
  return amount;
}

static int
get_integer (GVariant *cause, const char *key)
{
  gint32 number = 0;

  g_variant_lookup (cause, key, "i", &number);
  return number;
}

static const char *
find_phrase (const Phrase *phrases, guint n_phrases, const char *code)
{
  for (guint i = 0; i < n_phrases; i++)
    if (g_str_equal (phrases[i].code, code))
      return _ (phrases[i].text);
  return NULL;
}

static char *
describe_price (GVariant *cause)
{
  g_autofree char *price = inf_ui_format_price (get_amount (cause, "price"));
  g_autofree char *maximum = inf_ui_format_price (get_amount (cause, "max-price"));

  /* Translators: follows a node name; prices such as “2 credits per second” */
  return g_strdup_printf (_ ("costs %s, but the maximum price is %s"), price, maximum);
}

static char *
describe_memory (GVariant *cause)
{
  g_autofree char *size = inf_ui_format_size (get_amount (cause, "bytes"));
  g_autofree char *requested = inf_ui_format_size (get_amount (cause, "requested"));

  /* Translators: follows a node name; amounts of memory */
  return g_strdup_printf (_ ("has %s of memory, but the job needs %s"), size, requested);
}

static char *
describe_slots (GVariant *cause)
{
  /* Translators: follows a node name; free slots, total slots, requested slots */
  return g_strdup_printf (_ ("has %u of %u slots free, but the job needs %u"),
                          get_number (cause, "free"), get_number (cause, "total"),
                          get_number (cause, "requested"));
}

/* Returns: (transfer full): why a node cannot be used */
static char *
describe_unusable (GVariant *cause)
{
  static const Phrase phrases[] = {
    /* Translators: this and the next phrases follow the name of an unusable node */
    { "failed-before", N_ ("already refused or failed this job") },
    { "declined", N_ ("is unavailable because its owner declined the job") },
    { "excluded", N_ ("is excluded") },
    { "unknown-host", N_ ("is not in the grid") },
    { "offline", N_ ("is unreachable") },
    { "not-hosting", N_ ("is not accepting jobs") },
    { "older-release", N_ ("runs a version of Infinity that is too old") },
    { "newer-release", N_ ("runs a version of Infinity that is too new") },
    { "no-open-mpi", N_ ("does not have Open MPI installed") },
    { "no-shared-folder", N_ ("does not support shared folders") },
    { "no-internet", N_ ("does not allow internet access") },
    { "restricted-internet", N_ ("only allows internet access to some addresses") },
  };
  const char *code = get_text (cause, "code");
  const char *phrase = find_phrase (phrases, G_N_ELEMENTS (phrases), code);

  if (phrase)
    return g_strdup (phrase);
  if (g_str_equal (code, "wrong-architecture"))
    /* Translators: processor architectures, such as “x86_64” */
    return g_strdup_printf (_ ("has architecture %s, but the job needs %s"),
                            get_text (cause, "arch"), get_text (cause, "needed"));
  if (g_str_equal (code, "wrong-open-mpi"))
    return g_strdup_printf (_ ("has Open MPI %s, but the job needs %s"),
                            get_text (cause, "version"), get_text (cause, "needed"));
  if (g_str_equal (code, "cannot-reach"))
    /* Translators: %s is another node */
    return g_strdup_printf (_ ("cannot reach %s"), get_text (cause, "other"));
  if (g_str_equal (code, "not-offered"))
    /* Translators: %s is a program */
    return g_strdup_printf (_ ("does not offer %s"), get_text (cause, "program"));
  if (g_str_equal (code, "too-expensive"))
    return describe_price (cause);
  if (g_str_equal (code, "too-few-slots"))
    return describe_slots (cause);
  if (g_str_equal (code, "too-little-memory"))
    return describe_memory (cause);
  return g_strdup (_ ("is unavailable"));
}

static char *
list_unusable (GVariant *cause)
{
  g_autoptr (GVariant) unusable
      = g_variant_lookup_value (cause, "unusable", G_VARIANT_TYPE ("a(sa{sv})"));
  g_autoptr (GPtrArray) parts = g_ptr_array_new_with_free_func (g_free);
  guint n_more = get_number (cause, "unusable-more");

  for (gsize i = 0; unusable && i < g_variant_n_children (unusable); i++)
    {
      g_autoptr (GVariant) reason = NULL;
      g_autofree char *text = NULL;
      const char *name;

      g_variant_get_child (unusable, i, "(&s@a{sv})", &name, &reason);
      text = describe_unusable (reason);
      /* Translators: node name, then the reason why it cannot be used */
      g_ptr_array_add (parts, g_strdup_printf (_ ("%s %s"), name, text));
    }
  if (n_more)
    g_ptr_array_add (parts,
                     g_strdup_printf (ngettext ("and %u more", "and %u more", n_more), n_more));
  g_ptr_array_add (parts, NULL);
  return g_strjoinv ("; ", (char **)parts->pdata);
}

static char *
describe_few_hosts (GVariant *cause)
{
  guint n_requested = get_number (cause, "requested");
  g_autofree char *unusable = list_unusable (cause);
  /* Translators: available nodes, requested nodes */
  g_autofree char *found
      = g_strdup_printf (ngettext ("%u of %u requested node is available",
                                   "%u of %u requested nodes are available", n_requested),
                         get_number (cause, "found"), n_requested);

  return *unusable ? g_strdup_printf ("%s (%s).", found, unusable) : g_strdup_printf ("%s.", found);
}

static char *
describe_many_ranks (GVariant *cause)
{
  return g_strdup_printf (_ ("There are only enough slots for %u of %u processes."),
                          get_number (cause, "found"), get_number (cause, "requested"));
}

static char *
describe_few_credits (GVariant *cause)
{
  g_autofree char *free_credits
      = inf_ui_format_credits ((gint64)MIN (get_amount (cause, "free"), G_MAXINT64));
  g_autofree char *needed
      = inf_ui_format_credits ((gint64)MIN (get_amount (cause, "needed"), G_MAXINT64));

  /* Translators: amounts of credits */
  return g_strdup_printf (_ ("You have %s credits available, but the job needs %s to start."),
                          free_credits, needed);
}

/* Returns: (nullable): when a node was lost, or NULL if the program had already ended */
static const char *
find_phase (GVariant *cause)
{
  static const Phrase phases[] = {
    /* Translators: this and the next phrases complete a sentence such as “%s went offline %s.” */
    { "leasing", N_ ("while slots were being reserved") },
    { "staging", N_ ("while input files were being sent") },
    { "checking", N_ ("during the host check") },
    { "launching", N_ ("while the program was starting") },
    { "running", N_ ("while the program was running") },
  };

  return find_phrase (phases, G_N_ELEMENTS (phases), get_text (cause, "phase"));
}

static char *
describe_loss (GVariant *cause, const char *code)
{
  const char *host = get_text (cause, "host");
  const char *phase = find_phase (cause);

  /* A host that stops a job still provides its output files. */
  if (!phase && g_str_equal (code, "host-stopped"))
    return g_strdup_printf (_ ("%s stopped the job."), host);
  if (!phase)
    phase = _ ("before its output files were downloaded");
  if (g_str_equal (code, "host-died"))
    /* Translators: node name, then a phrase such as “during the host check” */
    return g_strdup_printf (_ ("%s went offline %s."), host, phase);
  if (g_str_equal (code, "link-lost"))
    return g_strdup_printf (_ ("The connection to %s was lost %s."), host, phase);
  if (g_str_equal (code, "host-stopped"))
    return g_strdup_printf (_ ("%s stopped the job %s."), host, phase);
  return NULL;
}

/* Describes a failure of one host. */
static char *
describe_host (const char *host, const char *code)
{
  if (g_str_equal (code, "host-refused"))
    /* Translators: %s is a node name, here and in the next messages */
    return g_strdup_printf (_ ("%s refused the job."), host);
  if (g_str_equal (code, "approval-declined"))
    return g_strdup_printf (_ ("The owner of %s declined the job."), host);
  if (g_str_equal (code, "approval-expired"))
    return g_strdup_printf (_ ("The owner of %s did not accept the job in time."), host);
  if (g_str_equal (code, "host-aborted"))
    return g_strdup_printf (_ ("%s aborted the program."), host);
  if (g_str_equal (code, "staging-failed"))
    return g_strdup_printf (_ ("The input files could not be sent to %s."), host);
  if (g_str_equal (code, "checking-failed"))
    return g_strdup_printf (_ ("%s cannot run the program."), host);
  if (g_str_equal (code, "launching-failed"))
    return g_strdup_printf (_ ("The program could not be started on %s."), host);
  if (g_str_equal (code, "collecting-failed"))
    return g_strdup_printf (_ ("The output files could not be downloaded from %s."), host);
  if (g_str_equal (code, "staging-timeout"))
    return g_strdup_printf (_ ("Sending the input files to %s timed out."), host);
  if (g_str_equal (code, "checking-timeout"))
    return g_strdup_printf (_ ("%s did not respond in time."), host);
  return NULL;
}

/* Describes a failure that involves no host. */
static char *
describe_plain (const char *code)
{
  static const Phrase phrases[] = {
    { "staging-failed", N_ ("The input files could not be read.") },
    { "launching-failed", N_ ("The program could not be started.") },
    { "incompatible-program", N_ ("No node can run this program.") },
    { "launching-timeout", N_ ("The program did not start in time.") },
    { "restarted", N_ ("The job was interrupted by a restart of Infinity.") },
    { "node-stopped", N_ ("Infinity was stopped on this node while the job was running.") },
    { "out-of-credits", N_ ("You ran out of credits.") },
    { "behind-earlier-jobs", N_ ("Earlier jobs are ahead in the queue.") },
    { "queue-timeout", N_ ("No hosts became available within a week.") },
    { "cancelled", N_ ("The job was cancelled.") },
    { "node-failed", N_ ("This node could not save the job’s state to disk.") },
    { "missing-software", N_ ("The program needs software that was not sent.") },
    { "saving-failed", N_ ("The result could not be saved to disk.") },
    { "cannot-launch", N_ ("This node cannot launch jobs.") },
  };

  return g_strdup (find_phrase (phrases, G_N_ELEMENTS (phrases), code));
}

/* How the program ended. */
static char *
describe_exit (GVariant *cause, const char *code)
{
  if (g_str_equal (code, "killed"))
    return g_strdup_printf (_ ("The program was terminated by signal %d."),
                            get_integer (cause, "signal"));
  if (g_str_equal (code, "exited"))
    return g_strdup_printf (_ ("The program exited with status %d."),
                            get_integer (cause, "status"));
  if (g_str_equal (code, "bad-data"))
    return g_strdup (_ ("The program rejected its input."));
  if (g_str_equal (code, "io-error"))
    return g_strdup (_ ("The program could not read or write its files."));
  return NULL;
}

static char *
describe_time_limit (GVariant *cause)
{
  g_autofree char *limit
      = inf_ui_format_duration ((gint64)MIN (get_amount (cause, "us"), G_MAXINT64));

  /* Translators: %s is a duration */
  return g_strdup_printf (_ ("The job reached its time limit of %s."), limit);
}

static char *
describe_approval (GVariant *cause)
{
  g_autofree const char **hosts = NULL;
  g_autofree char *names = NULL;

  if (!g_variant_lookup (cause, "hosts", "^a&s", &hosts))
    return NULL;
  names = g_strjoinv (", ", (char **)hosts);
  /* Translators: %s is a list of node names */
  return g_strdup_printf (ngettext ("Waiting for the owner of %s to accept the job.",
                                    "Waiting for the owners of %s to accept the job.",
                                    g_strv_length ((char **)hosts)),
                          names);
}

static char *describe_cause (GVariant *cause, guint depth);

static char *
describe_both (GVariant *cause, guint depth)
{
  g_autoptr (GVariant) first = g_variant_lookup_value (cause, "first", G_VARIANT_TYPE_VARDICT);
  g_autoptr (GVariant) then = g_variant_lookup_value (cause, "then", G_VARIANT_TYPE_VARDICT);
  g_autofree char *first_text = first ? describe_cause (first, depth + 1) : NULL;
  g_autofree char *then_text = then ? describe_cause (then, depth + 1) : NULL;

  if (!first_text || !then_text)
    return NULL;
  /* Translators: two sentences: why the attempt failed, and why no other nodes were found */
  return g_strdup_printf (_ ("%s There were not enough other nodes to retry: %s"), first_text,
                          then_text);
}

static char *
describe_code (GVariant *cause, const char *code, guint depth)
{
  const char *host = get_text (cause, "host");
  char *text;

  if (g_str_equal (code, "too-few-hosts"))
    return describe_few_hosts (cause);
  if (g_str_equal (code, "too-many-ranks"))
    return describe_many_ranks (cause);
  if (g_str_equal (code, "too-few-credits"))
    return describe_few_credits (cause);
  if (g_str_equal (code, "awaiting-approval"))
    return describe_approval (cause);
  if (g_str_equal (code, "time-limit"))
    return describe_time_limit (cause);
  if (g_str_equal (code, "no-other-hosts"))
    return describe_both (cause, depth);
  text = describe_exit (cause, code);
  if (!text)
    text = describe_loss (cause, code);
  if (!text)
    text = *host ? describe_host (host, code) : describe_plain (code);
  return text;
}

static char *
describe_cause (GVariant *cause, guint depth)
{
  g_autofree char *text
      = depth < MAX_DEPTH ? describe_code (cause, get_text (cause, "code"), depth) : NULL;
  const char *detail = get_text (cause, "detail");

  if (!text || !*detail)
    return g_steal_pointer (&text);
  /* Translators: a sentence about the failure, then the error from a host or program */
  return g_strdup_printf (_ ("%s Details: %s"), text, detail);
}

/**
 * inf_job_cause_describe:
 * @cause: (nullable): the `cause` of a job or plan, `a{sv}`
 *
 * Returns: (transfer full) (nullable): a translated message, or %NULL for an unknown code. Show
 *   infinityd's `reason` in that case.
 */
char *
inf_job_cause_describe (GVariant *cause)
{
  return cause ? describe_cause (cause, 0) : NULL;
}

/* Like inf_job_cause_describe(), but leaves out the cause's `detail`. */
char *
inf_job_cause_summarize (GVariant *cause)
{
  return describe_code (cause, get_text (cause, "code"), 0);
}
