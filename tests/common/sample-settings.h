#pragma once

#include "common/record/inf-record-key-file.h"
#include "common/record/inf-record-options.h"

#include <string.h>

/* A record with keys and options, for the tests and the fuzzer of those forms. */

typedef struct
{
  gboolean is_fast, is_quiet;
  guint16 port;
  guint slots, grace_s, color, hidden;
  guint64 rate_bytes_s, limit_us, price_ucredits;
  char *name, *shout;
  char **words, **hosts;
} Settings;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Settings, inf_record_unref)

static GVariant *
parse_shout (const char *text, GError **error)
{
  return g_variant_new_take_string (g_ascii_strdown (text, -1));
}

static char *
format_shout (GVariant *value)
{
  return g_ascii_strup (g_variant_get_string (value, NULL), -1);
}

static const char *const colors[] = { "red", "green", NULL };

static const InfField settings_fields[] = {
  { "fast", INF_BOOLEAN (Settings, is_fast), .key = "a/fast", .option = "fast",
    .placeholder = "yes|no", .help = "Hurry" },
  { "quiet", INF_BOOLEAN (Settings, is_quiet), .option = "quiet", .short_option = 'q',
    .help = "Be quiet" },
  { "port", INF_UINT16 (Settings, port), .key = "b/port" },
  { "slots", INF_UINT32 (Settings, slots), .max = 4, .key = "a/slots", .option = "slots",
    .help = "Use N slots", .default_help = "all" },
  { "grace", INF_UINT32 (Settings, grace_s), .min = 5, .max = 120, .initial = 30,
    .unit = INF_UNIT_SECONDS, .key = "a/grace", .option = "grace", .help = "Wait" },
  { "color", INF_ENUM (Settings, color, colors), .key = "b/color", .option = "color",
    .help = "Paint" },
  { "hidden", INF_UINT32 (Settings, hidden) },
  { "rate", INF_UINT64 (Settings, rate_bytes_s), .min = 1024, .initial = 10 << 20,
    .flags = INF_FIELD_NULLABLE, .unit = INF_UNIT_BYTES_PER_SECOND, .key = "a/rate",
    .option = "rate", .help = "Limit" },
  { "limit-us", INF_UINT64 (Settings, limit_us), .unit = INF_UNIT_MICROSECONDS, .option = "limit",
    .help = "Stop" },
  { "price", INF_UINT64 (Settings, price_ucredits), .initial = 1000000,
    .unit = INF_UNIT_MICROCREDITS, .option = "price", .help = "Charge" },
  { "name", INF_STRING (Settings, name), .max = 8, .flags = INF_FIELD_OPTIONAL, .key = "Name",
    .option = "name", .help = "Name it" },
  { "shout", INF_STRING (Settings, shout), .key = "b/shout", .parse_key = parse_shout,
    .format_key = format_shout },
  { "words", INF_STRV (Settings, words), .max = 2, .key = "b/words", .option = "word",
    .help = "Add a word" },
  { "hosts", INF_STRV (Settings, hosts), .option = "host", .parse_option = inf_option_parse_list,
    .help = "Use hosts" },
};

static const InfRecordType settings_type
    = { "settings", INF_FIELDS (Settings, settings_fields), .form = INF_RECORD_DICTIONARY };

/* Reads @text as a key file whose default group is "c". */
static Settings *
read_key_file (const char *text, GError **error)
{
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autoptr (Settings) settings = inf_record_new (&settings_type);

  if (!g_key_file_load_from_data (file, text, -1, G_KEY_FILE_NONE, error)
      || !inf_record_read_key_file (&settings_type, settings, file, "c", error))
    return NULL;
  return g_steal_pointer (&settings);
}

static char *
write_key_file (const Settings *settings)
{
  g_autoptr (GKeyFile) file = g_key_file_new ();

  inf_record_write_key_file (&settings_type, settings, file, "c");
  return g_key_file_to_data (file, NULL, NULL);
}

/* Parses the space-separated options in @text. */
static GVariant *
parse_options (const char *text, GError **error)
{
  g_auto (InfRecordOptions) options = { &settings_type };
  g_autoptr (GOptionContext) context = g_option_context_new (NULL);
  g_autofree char *line = g_strconcat ("program ", text, NULL);
  g_auto (GStrv) words = g_strsplit (line, " ", -1);

  g_option_context_set_help_enabled (context, FALSE);
  g_option_context_add_main_entries (context, inf_record_options_get_entries (&options), NULL);
  return g_option_context_parse_strv (context, &words, error)
             ? inf_record_options_parse (&options, error)
             : NULL;
}
