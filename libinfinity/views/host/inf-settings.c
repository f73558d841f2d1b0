#include "libinfinity/views/host/inf-settings.h"
#include "libinfinity/views/inf-standby-view.h"

#include "common/inf-base32.h"
#include "common/inf-credits.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-host-port.h"
#include "common/record/inf-record-key-file.h"
#include "common/record/inf-record-options.h"
#include "libinfinity/views/host/inf-hours-text.h"

#include <stdio.h>
#include <string.h>

/* The table of the owner's settings is at the end of this file. The types and syntaxes that only
 * it needs come first. */

#define MIN_RATE_BYTES_S 1024
/* The least memory that a job can request. */
#define MIN_MEMORY_BYTES (16 << 20)
#define MIN_DISK_BYTES (1 << 20)

static gboolean
unpack_names (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  g_autoptr (GError) problem = NULL;
  g_autofree char *names = inf_name_list_parse (g_variant_get_string (value, NULL), &problem);

  if (names)
    g_strlcpy (member, names, field->size);
  else
    g_set_error (error, problem->domain, problem->code, "is not accepted: %s", problem->message);
  return names != NULL;
}

static gboolean
unpack_exact_names (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  if (strchr (g_variant_get_string (value, NULL), '*'))
    return inf_field_reject (error, "must not contain wildcards (*)");
  return unpack_names (field, member, value, error);
}

static GVariant *
pack_names (const InfField *field, gconstpointer member)
{
  return g_variant_new_string (member);
}

static void
init_names (const InfField *field, gpointer member)
{
  inf_field_chars.init (field, member);
}

static const InfFieldType names_type = { "s", pack_names, unpack_names };
static const InfFieldType exact_names_type = { "s", pack_names, unpack_exact_names };

static GVariant *
parse_internet_option (const char *text, GError **error)
{
  if (g_str_equal (text, "yes"))
    return g_variant_new_string (INF_NAME_LIST_ALL);
  return g_variant_new_string (g_str_equal (text, "no") ? "" : text);
}

static gboolean
unpack_ports (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  if (!unpack_names (field, member, value, error))
    return FALSE;
  g_auto (GStrv) ports = g_strsplit (member, ",", -1);
  for (char **port = ports; *port; port++)
    if (!g_ascii_string_to_unsigned (*port, 10, 1, G_MAXUINT16, NULL, NULL))
      return inf_field_reject (error, "has an invalid port '%s'", *port);
  return TRUE;
}

static const InfFieldType ports_type = { "s", pack_names, unpack_ports, NULL, init_names };

static GVariant *
pack_schedule (const InfField *field, gconstpointer member)
{
  const InfSchedule *schedule = member;

  return g_variant_new_fixed_array (G_VARIANT_TYPE ("(uuu)"), schedule->ranges, schedule->n_ranges,
                                    sizeof (InfTimeRange));
}

static gboolean
unpack_schedule (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  InfSchedule *schedule = member;

  for (gsize i = 0; i < g_variant_n_children (value); i++)
    {
      InfTimeRange *range = &schedule->ranges[schedule->n_ranges++];

      g_variant_get_child (value, i, "(uuu)", &range->weekday, &range->from, &range->to);
      if (range->weekday < 1 || range->weekday > 7 || range->from >= range->to
          || range->to > INF_MINUTES_PER_DAY)
        return inf_field_reject (error,
                                 "has an invalid time range %u:%u-%u; the weekday must be 1 to 7, "
                                 "and the start before the end, both in minutes up to 1440",
                                 range->weekday, range->from, range->to);
    }
  return TRUE;
}

static const InfFieldType schedule_type = { "a(uuu)", pack_schedule, unpack_schedule };

static GVariant *
parse_schedule_key (const char *text, GError **error)
{
  g_auto (GVariantBuilder) ranges = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(uuu)"));
  g_auto (GStrv) items = g_strsplit (text, ";", -1);

  /* The last item may be followed by a semicolon. */
  for (char **item = items; *item && (**item || item[1]); item++)
    {
      guint weekday, from, to;

      if (sscanf (*item, "%u:%u-%u", &weekday, &from, &to) != 3)
        {
          inf_field_reject (error, "must be a list of WEEKDAY:FROM-TO, not '%s'", *item);
          return NULL;
        }
      g_variant_builder_add (&ranges, "(uuu)", weekday, from, to);
    }
  return g_variant_builder_end (&ranges);
}

static char *
format_schedule_key (GVariant *value)
{
  GString *text = g_string_new (NULL);
  gsize n_ranges;
  const InfTimeRange *ranges = g_variant_get_fixed_array (value, &n_ranges, sizeof *ranges);

  for (gsize i = 0; i < n_ranges; i++)
    g_string_append_printf (text, "%u:%u-%u;", ranges[i].weekday, ranges[i].from, ranges[i].to);
  return g_string_free (text, FALSE);
}

/* @id is the bytes of a node's id. */
static gboolean
allow_list_has (const InfAllowList *list, const guint8 *id)
{
  for (guint i = 0; i < list->n_ids; i++)
    if (memcmp (list->ids[i], id, sizeof list->ids[i]) == 0)
      return TRUE;
  return FALSE;
}

static gboolean
allow_list_add (InfAllowList *list, const guint8 *id, GError **error)
{
  if (allow_list_has (list, id))
    return TRUE;
  if (list->n_ids == INF_SETTINGS_MAX_ALLOWED)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "the allow list is full (at most %u submitters)",
                          INF_SETTINGS_MAX_ALLOWED);
  memcpy (list->ids[list->n_ids++], id, sizeof *list->ids);
  return TRUE;
}

static GVariant *
pack_allow_list (const InfField *field, gconstpointer member)
{
  const InfAllowList *list = member;
  GVariant *ids[INF_SETTINGS_MAX_ALLOWED];

  for (guint i = 0; i < list->n_ids; i++)
    ids[i] = g_variant_new_take_string (inf_base32_encode (list->ids[i], sizeof list->ids[i]));
  return g_variant_new_array (G_VARIANT_TYPE_STRING, ids, list->n_ids);
}

static gboolean
unpack_allow_list (const InfField *field, gpointer member, GVariant *value, GError **error)
{
  g_autofree const char **texts = g_variant_get_strv (value, NULL);

  for (const char **text = texts; *text; text++)
    {
      gsize size_bytes;
      g_autofree guint8 *id = inf_base32_decode (*text, &size_bytes);

      if (!id || size_bytes != INF_SETTINGS_NODE_ID_SIZE_BYTES)
        return inf_field_reject (error,
                                 "needs full node ids, not '%s'" INF_HINT
                                 "run 'infinity status' on that node to see its id",
                                 *text);
      if (!allow_list_add (member, id, error))
        return FALSE;
    }
  return TRUE;
}

static const InfFieldType allow_list_type = { "as", pack_allow_list, unpack_allow_list };

static GVariant *
parse_pause_stops_key (const char *text, GError **error)
{
  g_autoptr (GVariant) stops = inf_key_parse_boolean (text, error);

  return stops ? g_variant_new_string (g_variant_get_boolean (stops) ? "stop" : "suspend") : NULL;
}

static char *
format_pause_stops_key (GVariant *value)
{
  return g_strdup (g_str_equal (g_variant_get_string (value, NULL), "stop") ? "true" : "false");
}

/* A grace period that is too short is raised, so that the node still starts. */
static GVariant *
parse_grace_key (const char *text, GError **error)
{
  g_autofree char *word = g_strstrip (g_strdup (text));
  guint64 seconds;

  if (g_ascii_string_to_unsigned (word, 10, 0, G_MAXUINT32, &seconds, NULL))
    return g_variant_new_uint32 (MAX (seconds, INF_HOST_POLICY_MIN_NOTICE_S));
  inf_field_reject (error, "must be a number of seconds");
  return NULL;
}

static const char *const admissions[] = { "all", "listed", NULL };
static const char *const pause_actions[] = { "suspend", "stop", NULL };

static GVariant *
parse_pause_action (const char *text, GError **error)
{
  if (g_strv_contains (pause_actions, text))
    return g_variant_new_string (text);
  inf_field_reject (error, "must be one of: suspend, stop");
  return NULL;
}

static gboolean
is_gpu_list (const char *text)
{
  return g_regex_match_simple ("^(all|([0-9a-f]{4,8}:[0-9a-f]{2}:[0-9a-f]{2}\\.[0-7])(,(?2))*)$",
                               text, G_REGEX_DOLLAR_ENDONLY, 0);
}

/* Accepts addresses as nvidia-smi and lspci print them: with a longer domain, or without one. */
static GVariant *
parse_gpus_option (const char *text, GError **error)
{
  g_autofree char *lower = g_ascii_strdown (g_str_equal (text, "none") ? "" : text, -1);
  g_auto (GStrv) addresses = g_strsplit (lower, ",", -1);

  for (char **address = addresses; *address; address++)
    {
      if (strlen (*address) == strlen ("01:00.0"))
        inf_set_string (address, g_strconcat ("0000:", *address, NULL));
      else if (g_str_has_prefix (*address, "0000") && strcspn (*address, ":") == 8)
        inf_set_string (address, g_strdup (*address + 4));
    }
  return g_variant_new_take_string (g_strjoinv (",", addresses));
}

static const char *const supernode_modes[] = { "auto", "yes", "no", NULL };

static const InfField fields[] = {
  { "hosting", INF_BOOLEAN (InfSettings, hosting), .initial = TRUE, .key = "host/hosting",
    .help = "Accept jobs; set by 'host start' and 'host stop'" },
  { "slots", INF_UINT32 (InfSettings, slots), .max = 1024, .key = "host/slots", .option = "slots",
    .label = "Slots", .zero_help = "one per core", .help = "Run up to N ranks at once" },
  { "memory-bytes", INF_UINT64 (InfSettings, memory_bytes), .unit = INF_UNIT_BYTES,
    .flags = INF_FIELD_NULLABLE, .min = MIN_MEMORY_BYTES, .max = G_MAXINT64,
    .key = "host/memory-bytes", .option = "memory", .label = "Memory",
    .zero_help = "75% of physical memory", .help = "Limit the memory of all jobs to SIZE" },
  /* At the default price, a new member's 1,000,000 starting credits last 11 node-days. */
  { "price", INF_UINT64 (InfSettings, price_ucredits), .unit = INF_UNIT_MICROCREDITS,
    .max = (gint64)1000000 * INF_UCREDITS_PER_CREDIT, .initial = INF_DEFAULT_PRICE_UCREDITS,
    .key = "host/price-ucredits", .option = "price", .label = "Whole-node price",
    .help = "Charge CREDITS per second for the whole node; a job pays for its share" },
  { "max-seconds", INF_UINT32 (InfSettings, max_lease_s), .unit = INF_UNIT_SECONDS,
    .max = G_MAXINT32, .key = "host/max-seconds", .option = "max-time", .label = "Maximum job time",
    .zero_help = "unlimited", .help = "Limit each lease to DURATION" },
  { "grace-seconds", INF_UINT32 (InfSettings, grace_s), .unit = INF_UNIT_SECONDS,
    .min = INF_HOST_POLICY_MIN_NOTICE_S, .max = INF_HOST_POLICY_MAX_NOTICE_S,
    .initial = INF_HOST_POLICY_NOTICE_S, .key = "host/grace-seconds", .parse_key = parse_grace_key,
    .option = "grace-period", .label = "Grace period (s)",
    .help = "Give a stopped program DURATION to exit, 5s to 90s" },
  /* A longer timeout would be pointless, because TCP gives up after about 15 minutes. */
  { "submitter-timeout-seconds", INF_UINT32 (InfSettings, submitter_timeout_s),
    .unit = INF_UNIT_SECONDS, .max = 600, .key = "host/submitter-timeout-seconds",
    .option = "submitter-timeout", .label = "Submitter timeout", .zero_help = "1m00s",
    .default_help = "1m",
    .help = "Stop a job whose submitter is unreachable for DURATION, up to 10m" },
  { "offers", INF_CHARS (InfSettings, offers), .key = "host/offers", .option = "offers",
    .placeholder = "PROGRAMS", .label = "Offered programs", .zero_help = "none",
    .help = "Let jobs run these installed programs, comma-separated" },
  { "gpus", INF_CHARS (InfSettings, gpus), .flags = INF_FIELD_NULLABLE, .is_valid = is_gpu_list,
    .expected = "all, none, or PCI addresses such as 0000:01:00.0", .key = "host/gpus",
    .option = "gpus", .placeholder = "all|none|ADDRESS,…", .parse_option = parse_gpus_option,
    .label = "Shared GPUs", .zero_help = "none",
    .help = "Let jobs use these NVIDIA cards; experimental: not yet run on a real card" },
  { "disk-bytes", INF_UINT64 (InfSettings, disk_bytes), .unit = INF_UNIT_BYTES,
    .flags = INF_FIELD_NULLABLE, .min = MIN_DISK_BYTES, .max = G_MAXINT64, .key = "host/disk-bytes",
    .option = "disk", .label = "Disk", .zero_help = "25% of the disk",
    .help = "Limit the disk space of all jobs to SIZE" },
  { "upload-rate", INF_UINT64 (InfSettings, upload_bytes_s), .unit = INF_UNIT_BYTES_PER_SECOND,
    .max = G_MAXINT64, .key = "host/upload-rate", .option = "upload-rate",
    .label = "Upload per second", .zero_help = "unlimited",
    .help = "Limit file uploads to SIZE per second" },
  { "download-rate", INF_UINT64 (InfSettings, download_bytes_s), .unit = INF_UNIT_BYTES_PER_SECOND,
    .max = G_MAXINT64, .key = "host/download-rate", .option = "download-rate",
    .label = "Download per second", .zero_help = "unlimited",
    .help = "Limit file downloads to SIZE per second" },
  { "monthly-bytes", INF_UINT64 (InfSettings, rules.month_bytes), .unit = INF_UNIT_BYTES,
    .max = G_MAXINT64, .key = "host/monthly-bytes", .option = "monthly-limit",
    .label = "Transfer per month", .zero_help = "unlimited",
    .help = "Limit uploads plus downloads to SIZE per month" },
  { "hours", INF_MEMBER (InfSettings, rules.hours, schedule_type, TRUE),
    .max = INF_SCHEDULE_MAX_RANGES, .key = "rules/hours", .parse_key = parse_schedule_key,
    .format_key = format_schedule_key, .option = "hours", .placeholder = "HOURS",
    .parse_option = inf_hours_text_parse, .label = "Hours", .zero_help = "always",
    .help = "Host only during HOURS, such as 'mon-fri 18:00-8:00, sat sun'" },
  { "idle-minutes", INF_UINT32 (InfSettings, rules.idle_minutes), .max = INF_MINUTES_PER_DAY,
    .key = "rules/idle-minutes", .option = "idle-minutes", .label = "Idle minutes",
    .zero_help = "not required", .default_help = "0, which means off",
    .help = "Host only after N minutes without user activity" },
  { "mains-only", INF_BOOLEAN (InfSettings, rules.mains_only), .initial = TRUE,
    .key = "rules/mains-only", .option = "mains-only", .placeholder = "yes|no",
    .label = "Only on AC power", .help = "Host only on AC power" },
  { "busy-percent", INF_UINT32 (InfSettings, rules.busy_percent), .max = 100,
    .key = "rules/busy-percent", .option = "busy-percent", .label = "CPU threshold (%)",
    .zero_help = "none", .default_help = "0, which means off",
    .help = "Pause while other programs use over N percent of the CPU" },
  { "submitters", INF_ENUM (InfSettings, submitters, admissions), .key = "host/submitters",
    .option = "submitters", .label = "Submitters",
    .help = "Accept all submitters, or only those in --allow" },
  { "allowed", INF_MEMBER (InfSettings, allowed, allow_list_type, TRUE),
    .max = INF_SETTINGS_MAX_ALLOWED, .key = "host/allowed", .option = "allow",
    .placeholder = "NAME,…", .parse_option = inf_option_parse_list, .label = "Allowed submitters",
    .help = "Allowed submitters by name or id; saved as full ids" },
  { "when-paused", INF_ENUM (InfSettings, when_paused, pause_actions),
    .parse_option = parse_pause_action, .key = "rules/pause-stops",
    .parse_key = parse_pause_stops_key, .format_key = format_pause_stops_key,
    .option = "when-paused", .label = "Jobs when paused",
    .help = "Suspend or stop running jobs when hosting pauses" },
  { "inhibit-suspend", INF_BOOLEAN (InfSettings, inhibits_suspend), .initial = TRUE,
    .key = "host/inhibit-suspend", .option = "inhibit-suspend", .placeholder = "yes|no",
    .label = "Inhibit suspend", .help = "Prevent suspend while jobs are running" },
  { "direct-sockets", INF_BOOLEAN (InfSettings, allows_direct_sockets), .initial = TRUE,
    .key = "host/direct-sockets", .option = "direct-sockets", .placeholder = "yes|no",
    .label = "Direct sockets",
    .help = "Let a job's ranks connect directly to its other hosts in this subnet" },
  { "managed", INF_BOOLEAN (InfSettings, is_managed), .key = "host/managed", .option = "managed",
    .placeholder = "yes|no", .label = "Managed",
    .help = "Let the grid's administrators manage this host with --on" },
  { "internet", INF_MEMBER (InfSettings, internet.names, names_type, TRUE), .key = "internet/names",
    .option = "internet", .placeholder = "no|yes|NAMES", .parse_option = parse_internet_option,
    .label = "Internet access", .zero_help = "none", .default_help = "no",
    .help = "Let jobs access the internet, or only these comma-separated domains" },
  { "internet-inside", INF_MEMBER (InfSettings, internet.inside, exact_names_type, TRUE),
    .key = "internet/inside", .option = "internet-inside", .placeholder = "NAMES",
    .label = "Local domains",
    .help = "Allow these domains even if they resolve to a local network" },
  { "internet-ports", INF_MEMBER (InfSettings, internet.ports, ports_type, TRUE),
    .initial_text = "443", .key = "internet/ports", .option = "internet-ports",
    .placeholder = "PORTS", .label = "CONNECT ports",
    .help = "Allow HTTP CONNECT to these ports, comma-separated" },
  { "internet-rate", INF_UINT64 (InfSettings, internet.rate_bytes_s),
    .unit = INF_UNIT_BYTES_PER_SECOND, .max = G_MAXINT64, .initial = 10 << 20,
    .key = "internet/rate", .option = "internet-rate", .label = "Internet per second",
    .zero_help = "unlimited",
    .help = "Limit a job's internet traffic to SIZE per second; 0 is unlimited" },
  { "internet-volume", INF_UINT64 (InfSettings, internet.volume_bytes), .unit = INF_UNIT_BYTES,
    .max = G_MAXINT64, .initial = (gint64)10 << 30, .key = "internet/volume",
    .option = "internet-volume", .label = "Internet per job", .zero_help = "unlimited",
    .help = "Limit a job's total internet traffic to SIZE; 0 is unlimited" },
  { "supernode", INF_ENUM (InfSettings, supernode, supernode_modes), .key = "node/supernode",
    .option = "supernode", .placeholder = "yes|no|auto", .label = "Supernode",
    .help = "Serve the registry of shared files; auto serves it when needed" },
  { "relay", INF_BOOLEAN (InfSettings, relays), .initial = TRUE, .key = "node/relay",
    .option = "relay", .placeholder = "yes|no", .label = "Relay",
    .help = "Relay traffic between nodes that cannot connect to each other" },
  { "address", INF_CHARS (InfSettings, address), .flags = INF_FIELD_NULLABLE,
    .is_valid = inf_host_port_is_valid,
    .expected = "a public IP address or DNS name, with an optional port", .key = "node/address",
    .option = "address", .placeholder = "HOST[:PORT]", .label = "Public address",
    .zero_help = "automatic",
    .help = "Advertise this public IP address or DNS name; an empty value clears it" },
  { "hold-jobs", INF_BOOLEAN (InfSettings, stands_by), .initial = TRUE, .key = "host/hold-jobs",
    .option = "hold-jobs", .placeholder = "yes|no", .label = "Hold others' jobs",
    .help = "Be a standby: hold other nodes' jobs, and run them while those nodes are away" },
  { "standby", INF_CHARS (InfSettings, standby), .initial_text = INF_STANDBY_AUTO,
    .key = "node/standby", .option = "standby", .placeholder = "auto|none|NAME", .label = "Standby",
    .help = "Let this host run your jobs while your node is away; it gets their files" },
  { "notify-command", INF_CHARS (InfSettings, notify_command),
    .flags = INF_FIELD_NULLABLE | INF_FIELD_OPTIONAL, .key = "node/notify-command",
    .option = "notify-command", .placeholder = "COMMAND", .label = "Notify command",
    .default_help = "none",
    .help = "Run this shell command when a job of yours ends that has --notify or asks for mail" },

  { "paused-until-unix", INF_INT64 (InfSettings, rules.snoozed_until_unix_us),
    .flags = INF_FIELD_KEY_FILE_ONLY, .unit = INF_UNIT_UNIX_MICROSECONDS, .max = G_MAXINT64,
    .key = "rules/paused-until-unix-us", .help = "End of the pause set by 'host pause'" },
  { "manual-pause-stops", INF_BOOLEAN (InfSettings, snooze_stops), .flags = INF_FIELD_KEY_FILE_ONLY,
    .key = "rules/manual-pause-stops", .help = "Stop running jobs for that pause" },
  { "refused", INF_BOOLEAN (InfSettings, rules.was_refused), .flags = INF_FIELD_KEY_FILE_ONLY,
    .key = "rules/refused", .help = "Another node shared this machine; cleared by 'host start'" },
  { "port", INF_UINT16 (InfSettings, port), .flags = INF_FIELD_KEY_FILE_ONLY, .initial = 7848,
    .key = "node/port", .help = "TCP and UDP port; a free one is used if it is taken" },
  { "connected", INF_BOOLEAN (InfSettings, connected), .flags = INF_FIELD_KEY_FILE_ONLY,
    .initial = TRUE, .key = "node/connected",
    .help = "Connect to the grid; set by 'connect' and 'disconnect'" },
  { "web-address", INF_CHARS (InfSettings, web_address),
    .flags = INF_FIELD_KEY_FILE_ONLY | INF_FIELD_NULLABLE, .is_valid = g_hostname_is_ip_address,
    .expected = "an IP address", .key = "web/address", .default_help = "this machine only",
    .help = "IP address of the HTTP server, '::' for all; set by 'web address'" },
  { "web-port", INF_UINT16 (InfSettings, web_port), .flags = INF_FIELD_KEY_FILE_ONLY,
    .initial = 7849, .key = "web/port", .help = "HTTP port; a free one is used if it is taken" },
  { "web-plain", INF_BOOLEAN (InfSettings, web_is_plain), .flags = INF_FIELD_KEY_FILE_ONLY,
    .key = "web/plain", .help = "Disable TLS; set by 'web address --plain'" },
  { "remote-pause-until-unix", INF_INT64 (InfSettings, rules.remote_pause_until_unix_us),
    .flags = INF_FIELD_KEY_FILE_ONLY | INF_FIELD_OPTIONAL, .unit = INF_UNIT_UNIX_MICROSECONDS,
    .max = G_MAXINT64, .key = "rules/remote-pause-until-unix-us",
    .help = "End of the pause set by an administrator" },
  { "remote-pause-stops", INF_BOOLEAN (InfSettings, remote_pause_stops),
    .flags = INF_FIELD_KEY_FILE_ONLY | INF_FIELD_OPTIONAL, .key = "rules/remote-pause-stops",
    .help = "Stop running jobs for an administrator's pause" },
};

/* This is not a range in the table, because settings.ini may have lower rates. */
static gboolean
check_rates (gpointer record, GError **error)
{
  const InfSettings *settings = record;

  if ((settings->upload_bytes_s > 0 && settings->upload_bytes_s < MIN_RATE_BYTES_S)
      || (settings->download_bytes_s > 0 && settings->download_bytes_s < MIN_RATE_BYTES_S))
    return inf_field_reject (error, "the rate must be at least 1K per second, or 0 for no limit");
  return TRUE;
}

const InfRecordType inf_settings_type
    = { "settings", INF_FIELDS (InfSettings, fields), .form = INF_RECORD_STRICT_DICTIONARY,
        .check = check_rates };
const InfRecordType inf_remote_settings_type
    = { "remote settings", INF_FIELDS (InfSettings, fields), .form = INF_RECORD_DICTIONARY };

/* Returns: the number of slots on a machine with @cores */
guint
inf_settings_get_slots (const InfSettings *settings, guint cores)
{
  return settings->slots ? settings->slots : cores;
}

/* Returns: the memory for all jobs on a machine with @physical_bytes */
guint64
inf_settings_get_memory_bytes (const InfSettings *settings, guint64 physical_bytes)
{
  return settings->memory_bytes ? settings->memory_bytes : physical_bytes / 4 * 3;
}

/* Returns: the disk space for all jobs on a disk of @total_bytes, unless the owner sets a limit */
guint64
inf_settings_get_default_disk_bytes (guint64 total_bytes)
{
  return total_bytes / 4;
}
