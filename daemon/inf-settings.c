#include "daemon/inf-settings.h"

#include "common/inf-credits.h"
#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "grid/host/inf-host-policy.h"

#include <stdio.h>
#include <string.h>

#define DEFAULT_PORT 7848
#define DEFAULT_WEB_PORT 7849
/* At this price, a new member's 1,000,000 starting credits last 11 node-days. */
#define DEFAULT_PRICE_UCREDITS 1000000
#define MIN_RATE_BYTES_S 1024
#define MAX_SLOTS 1024
/* A longer timeout would be pointless, because TCP gives up after about 15 minutes. */
#define MAX_SUBMITTER_TIMEOUT_S 600
#define MAX_PRICE_UCREDITS G_GUINT64_CONSTANT (1000000000000)
/* The first and last line of a saved settings file. They distinguish a truncated file from a
 * short file that was written by hand. */
#define FIRST_LINE "# Saved by Infinity. If you edit this file, keep the last line."
#define LAST_LINE "# End of settings"

static const InfSettings defaults = {
  .port = DEFAULT_PORT,
  .web_port = DEFAULT_WEB_PORT,
  .connected = TRUE,
  .hosting = TRUE,
  .price_ucredits = DEFAULT_PRICE_UCREDITS,
  .grace_s = INF_HOST_POLICY_NOTICE_S,
  .internet = { .ports = INF_INTERNET_POLICY_DEFAULT_PORTS,
                .rate_bytes_s = INF_INTERNET_POLICY_DEFAULT_RATE_BYTES_S,
                .volume_bytes = INF_INTERNET_POLICY_DEFAULT_VOLUME_BYTES },
};

static char *
settings_path (const char *state_dir)
{
  return g_build_filename (state_dir, "settings.ini", NULL);
}

static guint64
read_number (GKeyFile *file, const char *group, const char *key, guint64 fallback, guint64 max,
             GError **error)
{
  g_autofree char *text = g_key_file_get_value (file, group, key, NULL);
  guint64 value;

  if (*error || !text)
    return fallback;
  if (g_ascii_string_to_unsigned (g_strstrip (text), 10, 0, max, &value, NULL))
    return value;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
               "settings.ini: [%s] %s must be a number from 0 to %" G_GUINT64_FORMAT, group, key,
               max);
  return fallback;
}

static gboolean
read_boolean (GKeyFile *file, const char *group, const char *key, gboolean fallback, GError **error)
{
  g_autoptr (GError) local_error = NULL;

  if (*error || !g_key_file_has_key (file, group, key, NULL))
    return fallback;
  gboolean value = g_key_file_get_boolean (file, group, key, &local_error);
  if (local_error)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "settings.ini: [%s] %s must be true or false",
                 group, key);
  return value;
}

static const char *const admission_texts[] = { "all", "listed", "ask" };

const char *
inf_admission_to_text (InfAdmission submitters)
{
  return admission_texts[submitters];
}

/**
 * inf_admission_from_text:
 * @ret_submitters: (out): unchanged if @text is invalid
 */
gboolean
inf_admission_from_text (const char *text, InfAdmission *ret_submitters)
{
  for (guint i = 0; i < G_N_ELEMENTS (admission_texts); i++)
    if (g_str_equal (text, admission_texts[i]))
      {
        *ret_submitters = (InfAdmission)i;
        return TRUE;
      }
  return FALSE;
}

static const char *const mode_texts[] = {
  [INF_SUPERNODE_MODE_AUTO] = "auto",
  [INF_SUPERNODE_MODE_YES] = "yes",
  [INF_SUPERNODE_MODE_NO] = "no",
};

const char *
inf_supernode_mode_to_text (InfSupernodeMode mode)
{
  return mode_texts[mode];
}

/**
 * inf_supernode_mode_from_text:
 * @ret_mode: (out): unchanged if @text is invalid
 */
gboolean
inf_supernode_mode_from_text (const char *text, InfSupernodeMode *ret_mode)
{
  for (guint i = 0; i < G_N_ELEMENTS (mode_texts); i++)
    if (g_str_equal (text, mode_texts[i]))
      {
        *ret_mode = (InfSupernodeMode)i;
        return TRUE;
      }
  return FALSE;
}

gboolean
inf_settings_allows (const InfSettings *settings, const InfPeerId *submitter)
{
  for (guint i = 0; i < settings->n_allowed; i++)
    if (inf_peer_id_equal (&settings->allowed[i], submitter))
      return TRUE;
  return FALSE;
}

/**
 * inf_settings_allow:
 * @error: #INF_ERROR_TOO_LARGE if the list is full
 *
 * Adds @submitter to the allow list.
 */
gboolean
inf_settings_allow (InfSettings *settings, const InfPeerId *submitter, GError **error)
{
  if (inf_settings_allows (settings, submitter))
    return TRUE;
  if (settings->n_allowed == INF_SETTINGS_MAX_ALLOWED)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "the allow list is full (at most %u submitters)", INF_SETTINGS_MAX_ALLOWED);
      return FALSE;
    }
  settings->allowed[settings->n_allowed++] = *submitter;
  return TRUE;
}

/* Each entry is WEEKDAY:FROM-TO in minutes. For example, "1:540-1080" is Monday 09:00 to 18:00. */
static void
read_hours (GKeyFile *file, InfOwnerRules *rules, GError **error)
{
  g_auto (GStrv) items = g_key_file_get_string_list (file, "rules", "hours", NULL, NULL);

  for (guint i = 0; !*error && items && items[i]; i++)
    {
      InfOwnerHours hours;
      if (i < INF_OWNER_MAX_HOURS
          && sscanf (items[i], "%u:%u-%u", &hours.weekday, &hours.from, &hours.to) == 3)
        rules->hours[rules->n_hours++] = hours;
      else
        g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                     "settings.ini: [rules] hours: '%s' is not WEEKDAY:FROM-TO, or there are too "
                     "many entries",
                     items[i]);
    }
}

static void
read_allowed (GKeyFile *file, InfSettings *settings, GError **error)
{
  g_auto (GStrv) items = g_key_file_get_string_list (file, "host", "allowed", NULL, NULL);

  for (guint i = 0; !*error && items && items[i]; i++)
    {
      InfPeerId id;
      if (!inf_peer_id_from_text (items[i], &id))
        g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                     "settings.ini: [host] allowed: '%s' is not a valid peer id", items[i]);
      else
        inf_settings_allow (settings, &id, error);
    }
}

static void
read_submitters (GKeyFile *file, InfSettings *settings, GError **error)
{
  g_autofree char *submitters = g_key_file_get_string (file, "host", "submitters", NULL);

  if (!*error && submitters && !inf_admission_from_text (submitters, &settings->submitters))
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "settings.ini: [host] submitters must be all, listed or ask, not '%s'",
                 submitters);
  read_allowed (file, settings, error);
}

static void
read_supernode (GKeyFile *file, InfSettings *settings, GError **error)
{
  g_autofree char *text = g_key_file_get_string (file, "node", "supernode", NULL);

  if (!*error && text && !inf_supernode_mode_from_text (text, &settings->supernode))
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "settings.ini: [node] supernode must be yes, no or auto, not '%s'", text);
}

/* Reads when, and with whom, the machine is shared. */
static void
read_rules (GKeyFile *file, InfSettings *settings, GError **error)
{
  InfOwnerRules *rules = &settings->rules;

  rules->idle_minutes = (guint)read_number (file, "rules", "idle-minutes", 0, G_MAXINT32, error);
  rules->mains_only = read_boolean (file, "rules", "mains-only", FALSE, error);
  rules->busy_percent = (guint)read_number (file, "rules", "busy-percent", 0, 100, error);
  rules->snoozed_until_unix_us
      = (gint64)read_number (file, "rules", "paused-until-unix-us", 0, G_MAXINT64, error);
  settings->pause_stops = read_boolean (file, "rules", "pause-stops", FALSE, error);
  settings->snooze_stops = read_boolean (file, "rules", "manual-pause-stops", FALSE, error);
  read_hours (file, rules, error);
  read_submitters (file, settings, error);
  if (!*error)
    inf_owner_rules_check (rules, error);
}

static void
read_web (GKeyFile *file, InfSettings *settings, GError **error)
{
  g_autofree char *address = g_key_file_get_string (file, "web", "address", NULL);

  settings->web_port
      = (guint16)read_number (file, "web", "port", settings->web_port, G_MAXUINT16, error);
  settings->web_is_plain = read_boolean (file, "web", "plain", FALSE, error);
  if (!*error && address && *address && !g_hostname_is_ip_address (address))
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "settings.ini: [web] address: '%s' is not an IP address", address);
  g_strlcpy (settings->web_address, address ? address : "", sizeof settings->web_address);
}

static void
read_names (GKeyFile *file, const char *key, char dest[INF_NAME_LIST_MAX_BYTES + 1], GError **error)
{
  g_autofree char *names = g_key_file_get_string (file, "internet", key, NULL);

  if (*error || !names)
    return;
  if (inf_name_list_is_valid (names))
    g_strlcpy (dest, names, INF_NAME_LIST_MAX_BYTES + 1);
  else
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "settings.ini: [internet] %s: '%s' is not a comma-separated list of names", key,
                 names);
}

static void
read_internet (GKeyFile *file, InfInternetPolicy *policy, GError **error)
{
  read_names (file, "names", policy->names, error);
  read_names (file, "inside", policy->inside, error);
  if (!*error && strchr (policy->inside, '*'))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                         "settings.ini: [internet] inside must not contain wildcards (*)");
  read_names (file, "ports", policy->ports, error);
  policy->rate_bytes_s
      = read_number (file, "internet", "rate", policy->rate_bytes_s, G_MAXINT64, error);
  policy->volume_bytes
      = read_number (file, "internet", "volume", policy->volume_bytes, G_MAXINT64, error);
}

static GKeyFile *make_key_file (const InfSettings *settings);

/* Rejects unknown keys, because ignoring a mistyped rule would share the machine against the
 * owner's will. The [join] group is allowed because the system package reads it on first start. */
static gboolean
check_keys (GKeyFile *file, GError **error)
{
  g_autoptr (GKeyFile) known = make_key_file (&defaults);
  g_auto (GStrv) groups = g_key_file_get_groups (file, NULL);

  g_key_file_set_string (known, "join", "invite", "");
  g_key_file_set_string (known, "join", "name", "");
  for (char **group = groups; *group; group++)
    {
      g_auto (GStrv) keys = g_key_file_get_keys (file, *group, NULL, NULL);

      for (char **key = keys; *key; key++)
        if (!g_key_file_has_key (known, *group, *key, NULL))
          {
            g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                         "settings.ini: unknown key [%s] %s; correct or remove it", *group, *key);
            return FALSE;
          }
    }
  return TRUE;
}

/* Returns whether the settings file is truncated or is not text. A typing error does not count
 * as damage, because the user can correct it. */
static gboolean
is_damaged (const char *text, gsize size)
{
  g_autoptr (GKeyFile) file = g_key_file_new ();
  gboolean is_utf8 = g_utf8_validate_len (text, size, NULL);

  if (strncmp (text, FIRST_LINE, MIN (size, strlen (FIRST_LINE))) == 0)
    return !is_utf8 || !strstr (text, LAST_LINE);
  return !is_utf8
         && (strlen (text) != size
             || !g_key_file_load_from_data (file, text, size, G_KEY_FILE_NONE, NULL));
}

/* Replaces a damaged settings file with the defaults. Hosting is turned off, because the owner's
 * limits were lost with the file. */
static gboolean
replace_if_damaged (const char *state_dir, GError **error)
{
  g_autofree char *path = settings_path (state_dir);
  g_autofree char *text = NULL;
  InfSettings settings = defaults;
  gsize size;

  if (!g_file_get_contents (path, &text, &size, NULL) || !is_damaged (text, size))
    return TRUE;
  settings.hosting = FALSE;
  return inf_damaged_file_quarantine (path, "the settings are truncated or not text", error)
         && inf_settings_save (&settings, state_dir, error);
}

/**
 * inf_settings_load:
 * @settings: (out caller-allocates): the settings, with defaults for missing keys
 * @error: #INF_ERROR_INVALID, naming the invalid or unknown key
 */
gboolean
inf_settings_load (InfSettings *settings, const char *state_dir, GError **error)
{
  g_autofree char *path = settings_path (state_dir);
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autoptr (GError) local_error = NULL;
  InfSettings read = defaults;

  if (!replace_if_damaged (state_dir, error))
    return FALSE;
  if (!g_key_file_load_from_file (file, path, G_KEY_FILE_NONE, &local_error)
      && !g_error_matches (local_error, G_FILE_ERROR, G_FILE_ERROR_NOENT))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "%s: %s", path, local_error->message);
      return FALSE;
    }
  /* A damaged settings file was moved aside, but a full disk may have prevented writing a new
   * file. Keep hosting off in that case too. */
  if (local_error && inf_damaged_file_exists (state_dir, "settings.ini"))
    read.hosting = FALSE;
  g_clear_error (&local_error);
  if (!check_keys (file, error))
    return FALSE;

  read.port = (guint16)read_number (file, "node", "port", read.port, G_MAXUINT16, &local_error);
  read.connected = read_boolean (file, "node", "connected", read.connected, &local_error);
  read.slots = (guint)read_number (file, "host", "slots", 0, MAX_SLOTS, &local_error);
  read.memory_bytes = read_number (file, "host", "memory-bytes", 0, G_MAXINT64, &local_error);
  read.price_ucredits = read_number (file, "host", "price-ucredits", read.price_ucredits,
                                     MAX_PRICE_UCREDITS, &local_error);
  read.max_lease_s = (guint)read_number (file, "host", "max-seconds", 0, G_MAXINT32, &local_error);
  read.grace_s = (guint)read_number (file, "host", "grace-seconds", read.grace_s,
                                     INF_HOST_POLICY_MAX_NOTICE_S, &local_error);
  read.grace_s = MAX (read.grace_s, INF_HOST_POLICY_MIN_NOTICE_S);
  read.submitter_timeout_s = (guint)read_number (file, "host", "submitter-timeout-seconds", 0,
                                                 MAX_SUBMITTER_TIMEOUT_S, &local_error);
  read.hosting = read_boolean (file, "host", "hosting", read.hosting, &local_error);
  read.rules.traffic.up_bytes_s
      = read_number (file, "host", "upload-rate", 0, G_MAXINT64, &local_error);
  read.rules.traffic.down_bytes_s
      = read_number (file, "host", "download-rate", 0, G_MAXINT64, &local_error);
  read.rules.traffic.month_bytes
      = read_number (file, "host", "monthly-bytes", 0, G_MAXINT64, &local_error);
  read.disk_bytes = read_number (file, "host", "disk-bytes", 0, G_MAXINT64, &local_error);
  read.inhibits_suspend = read_boolean (file, "host", "inhibit-suspend", FALSE, &local_error);
  read_supernode (file, &read, &local_error);
  read_rules (file, &read, &local_error);
  read_web (file, &read, &local_error);
  read_internet (file, &read.internet, &local_error);
  g_autofree char *offers = g_key_file_get_string (file, "host", "offers", NULL);
  if (!local_error && offers && strlen (offers) >= sizeof read.offers)
    g_set_error_literal (&local_error, INF_ERROR, INF_ERROR_INVALID,
                         "settings.ini: [host] offers is too long");
  if (local_error)
    {
      g_propagate_error (error, g_steal_pointer (&local_error));
      return FALSE;
    }
  g_strlcpy (read.offers, offers ? offers : "", sizeof read.offers);
  *settings = read;
  return TRUE;
}

/**
 * inf_settings_check:
 * @settings: untrusted settings
 * @error: #INF_ERROR_INVALID, naming the invalid value
 */
gboolean
inf_settings_check (const InfSettings *settings, GError **error)
{
  const InfTrafficLimits *traffic = &settings->rules.traffic;

  if (settings->slots > MAX_SLOTS)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "the number of slots must be at most %u",
                 MAX_SLOTS);
  else if (settings->grace_s < INF_HOST_POLICY_MIN_NOTICE_S
           || settings->grace_s > INF_HOST_POLICY_MAX_NOTICE_S)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "the grace period must be %d to %d seconds",
                 INF_HOST_POLICY_MIN_NOTICE_S, INF_HOST_POLICY_MAX_NOTICE_S);
  else if (settings->submitter_timeout_s > MAX_SUBMITTER_TIMEOUT_S)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "the submitter timeout must be at most %u seconds", MAX_SUBMITTER_TIMEOUT_S);
  else if (settings->price_ucredits > MAX_PRICE_UCREDITS)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "the price must be at most %" G_GUINT64_FORMAT " credits per second",
                 MAX_PRICE_UCREDITS / INF_UCREDITS_PER_CREDIT);
  else if (settings->memory_bytes > G_MAXINT64 || settings->max_lease_s > G_MAXINT32
           || settings->disk_bytes > G_MAXINT64 || settings->internet.rate_bytes_s > G_MAXINT64
           || settings->internet.volume_bytes > G_MAXINT64
           || (traffic->up_bytes_s | traffic->down_bytes_s | traffic->month_bytes) > G_MAXINT64)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                         "a size, rate or duration is too large");
  else if ((traffic->up_bytes_s > 0 && traffic->up_bytes_s < MIN_RATE_BYTES_S)
           || (traffic->down_bytes_s > 0 && traffic->down_bytes_s < MIN_RATE_BYTES_S))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                         "the rate must be at least 1K per second, or 0 for no limit");
  else if (strchr (settings->internet.inside, '*'))
    g_set_error_literal (
        error, INF_ERROR, INF_ERROR_INVALID,
        "host names in this machine's local networks must not contain wildcards (*)");
  else
    return inf_owner_rules_check (&settings->rules, error);
  return FALSE;
}

static void
write_rules (GKeyFile *file, const InfSettings *settings)
{
  const InfOwnerRules *rules = &settings->rules;
  g_autoptr (GPtrArray) hours = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) allowed = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i < rules->n_hours; i++)
    g_ptr_array_add (hours, g_strdup_printf ("%u:%u-%u", rules->hours[i].weekday,
                                             rules->hours[i].from, rules->hours[i].to));
  for (guint i = 0; i < settings->n_allowed; i++)
    g_ptr_array_add (allowed, inf_peer_id_to_text (&settings->allowed[i]));
  g_key_file_set_string (file, "host", "submitters", inf_admission_to_text (settings->submitters));
  g_key_file_set_string_list (file, "host", "allowed", (const char *const *)allowed->pdata,
                              allowed->len);
  g_key_file_set_string_list (file, "rules", "hours", (const char *const *)hours->pdata,
                              hours->len);
  g_key_file_set_uint64 (file, "rules", "idle-minutes", rules->idle_minutes);
  g_key_file_set_boolean (file, "rules", "mains-only", rules->mains_only);
  g_key_file_set_uint64 (file, "rules", "busy-percent", rules->busy_percent);
  g_key_file_set_uint64 (file, "rules", "paused-until-unix-us",
                         (guint64)rules->snoozed_until_unix_us);
  g_key_file_set_boolean (file, "rules", "pause-stops", settings->pause_stops);
  g_key_file_set_boolean (file, "rules", "manual-pause-stops", settings->snooze_stops);
}

static GKeyFile *
make_key_file (const InfSettings *settings)
{
  GKeyFile *file = g_key_file_new ();

  g_key_file_set_uint64 (file, "node", "port", settings->port);
  g_key_file_set_boolean (file, "node", "connected", settings->connected);
  g_key_file_set_string (file, "node", "supernode",
                         inf_supernode_mode_to_text (settings->supernode));
  g_key_file_set_boolean (file, "host", "hosting", settings->hosting);
  g_key_file_set_uint64 (file, "host", "slots", settings->slots);
  g_key_file_set_uint64 (file, "host", "memory-bytes", settings->memory_bytes);
  g_key_file_set_uint64 (file, "host", "price-ucredits", settings->price_ucredits);
  g_key_file_set_uint64 (file, "host", "max-seconds", settings->max_lease_s);
  g_key_file_set_uint64 (file, "host", "grace-seconds", settings->grace_s);
  g_key_file_set_uint64 (file, "host", "submitter-timeout-seconds", settings->submitter_timeout_s);
  g_key_file_set_string (file, "host", "offers", settings->offers);
  g_key_file_set_uint64 (file, "host", "upload-rate", settings->rules.traffic.up_bytes_s);
  g_key_file_set_uint64 (file, "host", "download-rate", settings->rules.traffic.down_bytes_s);
  g_key_file_set_uint64 (file, "host", "monthly-bytes", settings->rules.traffic.month_bytes);
  g_key_file_set_uint64 (file, "host", "disk-bytes", settings->disk_bytes);
  g_key_file_set_boolean (file, "host", "inhibit-suspend", settings->inhibits_suspend);
  g_key_file_set_string (file, "web", "address", settings->web_address);
  g_key_file_set_uint64 (file, "web", "port", settings->web_port);
  g_key_file_set_boolean (file, "web", "plain", settings->web_is_plain);
  write_rules (file, settings);
  g_key_file_set_string (file, "internet", "names", settings->internet.names);
  g_key_file_set_string (file, "internet", "inside", settings->internet.inside);
  g_key_file_set_string (file, "internet", "ports", settings->internet.ports);
  g_key_file_set_uint64 (file, "internet", "rate", settings->internet.rate_bytes_s);
  g_key_file_set_uint64 (file, "internet", "volume", settings->internet.volume_bytes);
  return file;
}

/**
 * inf_settings_save:
 * @error: #INF_ERROR_FAILED
 */
gboolean
inf_settings_save (const InfSettings *settings, const char *state_dir, GError **error)
{
  g_autofree char *path = settings_path (state_dir);
  g_autoptr (GKeyFile) file = make_key_file (settings);
  g_autofree char *keys = g_key_file_to_data (file, NULL, NULL);
  g_autofree char *text = g_strconcat (FIRST_LINE "\n\n", keys, "\n" LAST_LINE "\n", NULL);
  g_autoptr (GError) local_error = NULL;

  if (g_file_set_contents (path, text, -1, &local_error))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", path, local_error->message);
  return FALSE;
}
