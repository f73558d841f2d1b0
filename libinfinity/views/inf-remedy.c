#include "libinfinity/views/inf-remedy.h"

#include "common/inf-display.h"
#include "common/inf-name-list.h"
#include "common/inf-sanitize.h"

const char *const inf_remedy_names[INF_N_REMEDIES + 1] = {
  [INF_REMEDY_NONE] = "",
  [INF_REMEDY_SLOTS] = "slots",
  [INF_REMEDY_NODES] = "nodes",
  [INF_REMEDY_RANKS] = "ranks",
  [INF_REMEDY_MAX_PRICE] = "max-price",
  [INF_REMEDY_MEMORY] = "memory",
  [INF_REMEDY_TIME_LIMIT] = "time-limit",
  [INF_REMEDY_RETRIES] = "retries",
  [INF_REMEDY_SEPARATE_FOLDERS] = "separate-folders",
  [INF_REMEDY_WORKFLOW] = "workflow",
  [INF_REMEDY_REQUEST_INTERNET] = "request-internet",
  [INF_REMEDY_FIT] = "fit",
  [INF_REMEDY_COMMAND] = "command",
  [INF_REMEDY_PROGRAM] = "program",
  [INF_REMEDY_CPUS_PER_RANK] = "cpus-per-rank",
  [INF_REMEDY_HOSTS] = "hosts",
  [INF_REMEDY_INTERNET] = "internet",
  [INF_REMEDY_NO_GPUS] = "no-gpus",
  [INF_REMEDY_OTHER_GPU] = "other-gpu",
  [INF_REMEDY_NAME_SOFTWARE] = "name-software",
  [INF_REMEDY_SMALLER_JOB] = "smaller-job",
  [INF_REMEDY_NETWORK] = "network",
  [INF_REMEDY_MORE_HOSTS] = "more-hosts",
  [INF_REMEDY_CREDITS] = "credits",
  [INF_REMEDY_FIX] = "fix",
  [INF_REMEDY_REPEAT] = "repeat",
  [INF_REMEDY_ACCEPT_PRICES] = "accept-prices",
  [INF_REMEDY_LEAVE_HOST] = "leave-host",
  [INF_REMEDY_SAVE] = "save",
  [INF_REMEDY_SEND_FILES] = "send-files",
  [INF_REMEDY_SEND_FOLDERS] = "send-folders",
  [INF_REMEDY_SEND_SOFTWARE] = "send-software",
};

static const InfField fields[] = {
  { "code", INF_ENUM (InfRemedy, code, inf_remedy_names),
    .help = "What the user can do, or empty" },
  { "value", INF_UINT64 (InfRemedy, value),
    .help = "The new value of a setting, in the unit of the job spec; otherwise 0" },
  { "names", INF_STRV (InfRemedy, names),
    .help = "The paths to send or the domains to reach, which a host has named; the program that "
            "hosts lack; or a model of GPU" },
  { "retry", INF_BOOLEAN (InfRemedy, is_retry),
    .help = "Whether it retries the job, instead of submitting a new one" },
  { "repeated", INF_STRV (InfRemedy, repeated), .flags = INF_FIELD_OPTIONAL,
    .help = "If it sends paths with a new job, the first 100 files to which that would append the "
            "same rows again" },
  { "settings", INF_DICTIONARY (InfRemedy, settings), .flags = INF_FIELD_OPTIONAL,
    .help = "For a job that is too large, the keys of its spec with the values that fit" },
};

const InfRecordType inf_remedy_type
    = { "remedy", INF_FIELDS (InfRemedy, fields), INF_RECORD_DICTIONARY };

/* Returns whether @remedy has the settings with which a job fits. */
bool
inf_remedy_has_settings (const InfRemedy *remedy)
{
  return remedy->settings && g_variant_n_children (remedy->settings) > 0;
}

/* Returns: (transfer full): the keys of a job spec that @remedy changes, as an `a{sv}` */
GVariant *
inf_remedy_dup_settings (const InfRemedy *remedy)
{
  static const struct
  {
    const char *key;
    char type;
  } settings[INF_N_REMEDIES] = {
    [INF_REMEDY_SLOTS] = { "slots", 'u' },
    [INF_REMEDY_NODES] = { "nodes", 'u' },
    [INF_REMEDY_RANKS] = { "ranks", 'u' },
    [INF_REMEDY_MAX_PRICE] = { "max-price-ucredits", 't' },
    [INF_REMEDY_MEMORY] = { "memory-bytes", 't' },
    [INF_REMEDY_TIME_LIMIT] = { "time-limit-us", 't' },
    [INF_REMEDY_RETRIES] = { "retries", 'u' },
    [INF_REMEDY_SEPARATE_FOLDERS] = { "separate-folders", 'b' },
    [INF_REMEDY_WORKFLOW] = { "workflow", 'b' },
    [INF_REMEDY_REQUEST_INTERNET] = { "internet", 's' },
    [INF_REMEDY_NO_GPUS] = { "ignore-gpus", 'b' },
    [INF_REMEDY_OTHER_GPU] = { "gpu-type", 'n' },
  };
  g_auto (GVariantDict) changes = G_VARIANT_DICT_INIT (NULL);
  const char *key = settings[remedy->code].key;

  if (inf_remedy_has_settings (remedy))
    return g_variant_ref (remedy->settings);
  switch (settings[remedy->code].type)
    {
    case 'u':
      g_variant_dict_insert (&changes, key, "u", (guint32)MIN (remedy->value, G_MAXINT32));
      break;
    case 't':
      g_variant_dict_insert (&changes, key, "t", remedy->value);
      break;
    case 'b':
      g_variant_dict_insert (&changes, key, "b", TRUE);
      break;
    case 's':
      g_variant_dict_insert (&changes, key, "s", INF_NAME_LIST_ALL);
      break;
    case 'n':
      g_variant_dict_insert (&changes, key, "s", remedy->names[0] ?: "");
      break;
    default:
      break;
    }
  return g_variant_ref_sink (g_variant_dict_end (&changes));
}

/* Returns whether @remedy is a change to the job that no retry can make. */
gboolean
inf_remedy_needs_edit (const InfRemedy *remedy)
{
  if (remedy->code == INF_REMEDY_MEMORY || remedy->code == INF_REMEDY_TIME_LIMIT)
    return !remedy->is_retry;
  return remedy->code >= INF_REMEDY_SLOTS && remedy->code <= INF_REMEDY_SMALLER_JOB;
}

/* Returns whether @remedy needs the user's approval of Jobs1.ListMissing. */
gboolean
inf_remedy_sends_more (const InfRemedy *remedy)
{
  return remedy->code >= INF_REMEDY_SEND_FILES;
}

static char *
list_paths (char **names)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (char **name = names; name && *name; name++)
    {
      g_autofree char *abbreviated = inf_display_path (*name);
      g_autofree char *safe = inf_sanitize_path (abbreviated);

      g_strv_builder_add (builder, safe);
    }
  g_auto (GStrv) paths = g_strv_builder_end (builder);
  return inf_display_strv (paths);
}

/* Returns: (transfer full): the names of @remedy for a message, on one line */
char *
inf_remedy_list_paths (const InfRemedy *remedy)
{
  return list_paths (remedy->names);
}

/* Returns: (transfer full) (nullable): likewise, the files whose rows would repeat */
char *
inf_remedy_list_repeated (const InfRemedy *remedy)
{
  return remedy->repeated && remedy->repeated[0] ? list_paths (remedy->repeated) : NULL;
}
