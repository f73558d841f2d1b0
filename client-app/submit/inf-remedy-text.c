#include "client-app/submit/inf-remedy-text.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* The button and the sentence for a remedy. infinityd has chosen it. */

/* Returns: (transfer full) (nullable): the label for a remedy that opens the job's form */
static char *
format_setting (const InfRemedy *remedy)
{
  guint count = MIN (remedy->value, G_MAXINT);
  g_autofree char *price = inf_ui_format_price (remedy->value);
  g_autofree char *size = inf_ui_format_size (remedy->value);

  switch (remedy->code)
    {
    case INF_REMEDY_SLOTS:
      return g_strdup_printf (ngettext ("Use %u Core", "Use %u Cores", count), count);
    case INF_REMEDY_NODES:
      return g_strdup_printf (ngettext ("Use %u Node", "Use %u Nodes", count), count);
    case INF_REMEDY_RANKS:
      return g_strdup_printf (ngettext ("Use %u Process", "Use %u Processes", count), count);
    case INF_REMEDY_MAX_PRICE:
      /* Translators: a button; %s is a price such as “2 credits per second” */
      return g_strdup_printf (_ ("Allow %s"), price);
    case INF_REMEDY_MEMORY:
      /* Translators: a button; %s is an amount of memory */
      return g_strdup_printf (_ ("Request %s"), size);
    case INF_REMEDY_SEPARATE_FOLDERS:
      return g_strdup (_ ("Use Separate Folders"));
    case INF_REMEDY_RETRIES:
      return g_strdup (_ ("Edit a Copy with Retries"));
    case INF_REMEDY_WORKFLOW:
      return g_strdup (_ ("Run as a Workflow"));
    case INF_REMEDY_REQUEST_INTERNET:
      return g_strdup (_ ("Request Internet Access"));
    case INF_REMEDY_FIT:
      return g_strdup (_ ("Fit to the Grid"));
    case INF_REMEDY_NO_GPUS:
      return g_strdup (_ ("Use No GPU"));
    case INF_REMEDY_OTHER_GPU:
      return g_strdup (_ ("Use Another GPU"));
    default:
      return g_strdup (_ ("_Edit Job"));
    }
}

static const char *
get_sending_label (const InfRemedy *remedy)
{
  guint n = g_strv_length (remedy->names);

  if (remedy->code == INF_REMEDY_SEND_SOFTWARE)
    return remedy->is_retry ? _ ("Send This Software and Re_try")
                            : _ ("Send This Software and _Run Again");
  if (remedy->code == INF_REMEDY_SEND_FOLDERS && remedy->is_retry)
    return ngettext ("Send This Folder and Re_try", "Send These Folders and Re_try", n);
  if (remedy->code == INF_REMEDY_SEND_FOLDERS)
    return ngettext ("Send This Folder and _Run Again", "Send These Folders and _Run Again", n);
  if (remedy->is_retry)
    return ngettext ("Send This File and Re_try", "Send These Files and Re_try", n);
  return ngettext ("Send This File and _Run Again", "Send These Files and _Run Again", n);
}

/* Returns: (transfer full): the label of the button that applies @remedy. It may have a mnemonic */
char *
inf_remedy_text_format_label (const InfRemedy *remedy)
{
  if (inf_remedy_needs_edit (remedy))
    return format_setting (remedy);
  if (inf_remedy_sends_more (remedy))
    return g_strdup (get_sending_label (remedy));
  switch (remedy->code)
    {
    case INF_REMEDY_MEMORY:
      return g_strdup (_ ("Re_try with More Memory"));
    case INF_REMEDY_TIME_LIMIT:
      return g_strdup (_ ("Re_try with More Time"));
    case INF_REMEDY_SAVE:
      return g_strdup (_ ("Sa_ve Result"));
    default:
      return g_strdup (remedy->is_retry ? _ ("Re_try") : _ ("_Run Again"));
    }
}

static char *
describe (const InfRemedy *remedy)
{
  static const char *const sentences[INF_N_REMEDIES] = {
    [INF_REMEDY_RETRIES] = N_ ("A job with retries would move to a free node, and start again."),
    [INF_REMEDY_COMMAND] = N_ ("The command or its arguments may be wrong."),
    [INF_REMEDY_WORKFLOW] = N_ ("The job calls sbatch, which works only in a workflow."),
    [INF_REMEDY_REQUEST_INTERNET] = N_ ("The job had no internet access."),
    [INF_REMEDY_NO_GPUS] = N_ ("An owner can share a card on the host app’s Sharing page, or the "
                               "job can run without GPUs."),
    [INF_REMEDY_NAME_SOFTWARE] = N_ ("If the missing software is installed, add it to the job."),
    [INF_REMEDY_SMALLER_JOB]
    = N_ ("Its nodes allow no more. Make the job smaller, or use more nodes."),
    [INF_REMEDY_NETWORK]
    = N_ ("A router or firewall probably blocks the connection. Open or forward "
          "the port of one node and set its public address, or use a VPN."),
    [INF_REMEDY_CREDITS]
    = N_ ("Request fewer nodes or a shorter time limit, or ask the grid’s founder for credits."),
    [INF_REMEDY_FIX] = N_ ("Fix the cause first."),
    [INF_REMEDY_ACCEPT_PRICES] = N_ ("Retry to accept the current prices."),
    [INF_REMEDY_SAVE]
    = N_ ("The output files are not lost. Free some disk space, then press Save Result."),
  };
  g_autofree char *paths = inf_remedy_list_paths (remedy);
  guint n_paths = g_strv_length (remedy->names);

  if (remedy->code == INF_REMEDY_SEND_FOLDERS)
    /* Translators: %s is a list of paths */
    return g_strdup_printf (ngettext ("The job wrote to %s, which was not sent.",
                                      "The job wrote to %s, which were not sent.", n_paths),
                            paths);
  if (inf_remedy_sends_more (remedy))
    /* Translators: %s is a list of paths */
    return g_strdup_printf (ngettext ("The job looked for %s, which was not sent.",
                                      "The job looked for %s, which were not sent.", n_paths),
                            paths);
  if (remedy->code == INF_REMEDY_REQUEST_INTERNET && n_paths > 0)
    /* Translators: %s is a list of host names */
    return g_strdup_printf (_ ("The job tried to reach %s, but had no internet access."), paths);
  if (remedy->code == INF_REMEDY_OTHER_GPU)
    /* Translators: %s is a model of GPU */
    return g_strdup_printf (_ ("If the program is right, the card or its driver may be too old for "
                               "it. The grid also has %s."),
                            remedy->names[0] ?: "");
  if (remedy->is_retry && remedy->value > 0)
    {
      g_autofree char *amount = remedy->code == INF_REMEDY_MEMORY
                                    ? inf_ui_format_size (remedy->value)
                                    : inf_ui_format_duration (MIN (remedy->value, G_MAXINT64));

      /* Translators: %s is an amount of memory or a duration */
      return g_strdup_printf (_ ("The retry will get %s."), amount);
    }
  return sentences[remedy->code] ? g_strdup (_ (sentences[remedy->code])) : NULL;
}

/* Returns: (transfer full) (nullable): what the label of @remedy leaves out */
char *
inf_remedy_text_describe (const InfRemedy *remedy)
{
  g_autofree char *text = describe (remedy);
  g_autofree char *tables = inf_remedy_list_repeated (remedy);

  if (!tables)
    return g_steal_pointer (&text);
  /* Translators: %s is a list of paths */
  g_autofree char *warning = g_strdup_printf (
      _ ("A new job would add its rows to %s again, so delete the old rows first."), tables);
  return g_strjoin (" ", text ?: "", warning, NULL);
}
