#include "daemon/bus/inf-policy-dictionary.h"

#include "common/inf-error.h"

#include <stddef.h>
#include <string.h>

#define MAX_OFFERS_BYTES 1000
G_STATIC_ASSERT (MAX_OFFERS_BYTES < INF_SETTINGS_MAX_OFFERS_BYTES);

/* A key of the Host1.Policy dictionary that maps directly to a field of #InfSettings. */
typedef struct
{
  const char *key;
  const char *type;
  gsize offset;
} PlainKey;

static const PlainKey plain_keys[] = {
  { "hosting", "b", offsetof (InfSettings, hosting) },
  { "slots", "u", offsetof (InfSettings, slots) },
  { "memory-bytes", "t", offsetof (InfSettings, memory_bytes) },
  { "upload-rate", "t", offsetof (InfSettings, rules.traffic.up_bytes_s) },
  { "download-rate", "t", offsetof (InfSettings, rules.traffic.down_bytes_s) },
  { "monthly-bytes", "t", offsetof (InfSettings, rules.traffic.month_bytes) },
  { "disk-bytes", "t", offsetof (InfSettings, disk_bytes) },
  { "price", "t", offsetof (InfSettings, price_ucredits) },
  { "max-seconds", "u", offsetof (InfSettings, max_lease_s) },
  { "grace-seconds", "u", offsetof (InfSettings, grace_s) },
  { "submitter-timeout-seconds", "u", offsetof (InfSettings, submitter_timeout_s) },
  { "idle-minutes", "u", offsetof (InfSettings, rules.idle_minutes) },
  { "mains-only", "b", offsetof (InfSettings, rules.mains_only) },
  { "busy-percent", "u", offsetof (InfSettings, rules.busy_percent) },
  { "inhibit-suspend", "b", offsetof (InfSettings, inhibits_suspend) },
  { "internet-rate", "t", offsetof (InfSettings, internet.rate_bytes_s) },
  { "internet-volume", "t", offsetof (InfSettings, internet.volume_bytes) },
};

G_STATIC_ASSERT (sizeof (gboolean) == sizeof (guint32));

static GVariant *
describe_plain (const InfSettings *settings, const PlainKey *plain)
{
  const void *dest = (const char *)settings + plain->offset;
  guint64 t;
  guint32 u;

  if (*plain->type == 't')
    {
      memcpy (&t, dest, sizeof t);
      return g_variant_new_uint64 (t);
    }
  memcpy (&u, dest, sizeof u);
  return *plain->type == 'b' ? g_variant_new_boolean (u != 0) : g_variant_new_uint32 (u);
}

static void
take_plain (InfSettings *settings, const PlainKey *plain, GVariant *value)
{
  void *dest = (char *)settings + plain->offset;
  guint64 t;
  guint32 u;

  if (*plain->type == 't')
    {
      t = g_variant_get_uint64 (value);
      memcpy (dest, &t, sizeof t);
      return;
    }
  u = *plain->type == 'b' ? (guint32)g_variant_get_boolean (value) : g_variant_get_uint32 (value);
  memcpy (dest, &u, sizeof u);
}

static const PlainKey *
find_plain (const char *key, GVariant *value)
{
  for (guint i = 0; i < G_N_ELEMENTS (plain_keys); i++)
    if (g_str_equal (key, plain_keys[i].key)
        && g_variant_is_of_type (value, G_VARIANT_TYPE (plain_keys[i].type)))
      return &plain_keys[i];
  return NULL;
}

static GVariant *
describe_hours (const InfOwnerRules *rules)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(uuu)"));
  for (guint i = 0; i < rules->n_hours; i++)
    g_variant_builder_add (&builder, "(uuu)", rules->hours[i].weekday, rules->hours[i].from,
                           rules->hours[i].to);
  return g_variant_builder_end (&builder);
}

static GVariant *
describe_allowed (const InfSettings *settings)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("as"));
  for (guint i = 0; i < settings->n_allowed; i++)
    {
      g_autofree char *id = inf_peer_id_to_text (&settings->allowed[i]);
      g_variant_builder_add (&builder, "s", id);
    }
  return g_variant_builder_end (&builder);
}

/**
 * inf_policy_to_dictionary:
 *
 * Returns: (transfer floating): the value of Host1.Policy
 */
GVariant *
inf_policy_to_dictionary (const InfSettings *settings)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);

  for (guint i = 0; i < G_N_ELEMENTS (plain_keys); i++)
    g_variant_dict_insert_value (&dict, plain_keys[i].key,
                                 describe_plain (settings, &plain_keys[i]));
  g_variant_dict_insert (&dict, "offers", "s", settings->offers);
  g_variant_dict_insert_value (&dict, "hours", describe_hours (&settings->rules));
  g_variant_dict_insert (&dict, "internet", "s", settings->internet.names);
  g_variant_dict_insert (&dict, "internet-inside", "s", settings->internet.inside);
  g_variant_dict_insert (&dict, "internet-ports", "s", settings->internet.ports);
  g_variant_dict_insert (&dict, "submitters", "s", inf_admission_to_text (settings->submitters));
  g_variant_dict_insert_value (&dict, "allowed", describe_allowed (settings));
  g_variant_dict_insert (&dict, "when-paused", "s", settings->pause_stops ? "stop" : "finish");
  g_variant_dict_insert (&dict, "supernode", "s", inf_supernode_mode_to_text (settings->supernode));
  return g_variant_dict_end (&dict);
}

static gboolean
take_offers (InfSettings *settings, GVariant *value, GError **error)
{
  const char *names = g_variant_get_string (value, NULL);

  if (strlen (names) <= MAX_OFFERS_BYTES)
    {
      g_strlcpy (settings->offers, names, sizeof settings->offers);
      return TRUE;
    }
  g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
               "the list of offered programs is too long (%zu bytes, at most %u)", strlen (names),
               MAX_OFFERS_BYTES);
  return FALSE;
}

static gboolean
take_hours (InfSettings *settings, GVariant *value, GError **error)
{
  gsize n = g_variant_n_children (value);

  if (n > INF_OWNER_MAX_HOURS)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "too many time ranges in the schedule (at most %u)", INF_OWNER_MAX_HOURS);
      return FALSE;
    }
  settings->rules.n_hours = (guint)n;
  for (gsize i = 0; i < n; i++)
    {
      InfOwnerHours *hours = &settings->rules.hours[i];
      g_variant_get_child (value, i, "(uuu)", &hours->weekday, &hours->from, &hours->to);
    }
  return TRUE;
}

static gboolean
take_names (char dest[INF_NAME_LIST_MAX_BYTES + 1], GVariant *value, GError **error)
{
  g_autofree char *names = inf_name_list_parse (g_variant_get_string (value, NULL), error);

  if (names)
    g_strlcpy (dest, names, INF_NAME_LIST_MAX_BYTES + 1);
  return names != NULL;
}

static gboolean
take_internet (InfSettings *settings, GVariant *value, GError **error)
{
  return take_names (settings->internet.names, value, error);
}

static gboolean
take_internet_inside (InfSettings *settings, GVariant *value, GError **error)
{
  return take_names (settings->internet.inside, value, error);
}

static gboolean
take_internet_ports (InfSettings *settings, GVariant *value, GError **error)
{
  g_auto (GStrv) ports = NULL;

  if (!take_names (settings->internet.ports, value, error))
    return FALSE;
  ports = g_strsplit (settings->internet.ports, ",", -1);
  for (char **port = ports; *port; port++)
    if (!g_ascii_string_to_unsigned (*port, 10, 1, G_MAXUINT16, NULL, NULL))
      {
        g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "invalid port '%s'", *port);
        return FALSE;
      }
  return TRUE;
}

static gboolean
take_submitters (InfSettings *settings, GVariant *value, GError **error)
{
  const char *text = g_variant_get_string (value, NULL);

  if (inf_admission_from_text (text, &settings->submitters))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
               "submitters must be all, listed or ask, not '%s'", text);
  return FALSE;
}

static gboolean
take_allowed (InfSettings *settings, GVariant *value, GError **error)
{
  g_autofree const char **items = g_variant_get_strv (value, NULL);

  settings->n_allowed = 0;
  for (guint i = 0; items[i]; i++)
    {
      InfPeerId id;
      if (!inf_peer_id_from_text (items[i], &id))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "'%s' is not a full node id; run 'infinity status' on that node to see it",
                       items[i]);
          return FALSE;
        }
      if (!inf_settings_allow (settings, &id, error))
        return FALSE;
    }
  return TRUE;
}

static gboolean
take_when_paused (InfSettings *settings, GVariant *value, GError **error)
{
  const char *text = g_variant_get_string (value, NULL);

  settings->pause_stops = g_str_equal (text, "stop");
  if (settings->pause_stops || g_str_equal (text, "finish"))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "when-paused must be finish or stop, not '%s'",
               text);
  return FALSE;
}

static gboolean
take_supernode (InfSettings *settings, GVariant *value, GError **error)
{
  const char *text = g_variant_get_string (value, NULL);

  if (inf_supernode_mode_from_text (text, &settings->supernode))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "supernode must be yes, no or auto, not '%s'",
               text);
  return FALSE;
}

static const struct
{
  const char *key;
  const char *type;
  gboolean (*take) (InfSettings *settings, GVariant *value, GError **error);
} other_keys[] = {
  { "offers", "s", take_offers },
  { "hours", "a(uuu)", take_hours },
  { "submitters", "s", take_submitters },
  { "allowed", "as", take_allowed },
  { "when-paused", "s", take_when_paused },
  { "internet", "s", take_internet },
  { "internet-inside", "s", take_internet_inside },
  { "internet-ports", "s", take_internet_ports },
  { "supernode", "s", take_supernode },
};

/* Applies one key of the policy dictionary to @settings. Unknown keys and wrong types are
 * errors. */
static gboolean
take_key (InfSettings *settings, const char *key, GVariant *value, GError **error)
{
  const PlainKey *plain = find_plain (key, value);

  if (plain)
    {
      take_plain (settings, plain, value);
      return TRUE;
    }
  for (guint i = 0; i < G_N_ELEMENTS (other_keys); i++)
    if (g_str_equal (key, other_keys[i].key)
        && g_variant_is_of_type (value, G_VARIANT_TYPE (other_keys[i].type)))
      return other_keys[i].take (settings, value, error);
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "unknown policy key '%s' of type %s", key,
               g_variant_get_type_string (value));
  return FALSE;
}

/**
 * inf_policy_apply_dictionary:
 * @settings: the settings to update; may be partly changed on error
 * @dictionary: an untrusted a{sv} with any subset of the policy keys
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Returns: whether all keys were applied and the resulting settings are valid
 */
gboolean
inf_policy_apply_dictionary (InfSettings *settings, GVariant *dictionary, GError **error)
{
  GVariantIter iter;
  const char *key;
  GVariant *value;

  g_variant_iter_init (&iter, dictionary);
  while (g_variant_iter_next (&iter, "{&sv}", &key, &value))
    {
      g_autoptr (GVariant) owned = value;
      if (!take_key (settings, key, owned, error))
        return FALSE;
    }
  return inf_settings_check (settings, error);
}
