#pragma once

#include "common/record/inf-message.h"

/* A record with a field of every type, for the codec's tests and its fuzzer. */

typedef struct
{
  char *name;
  guint slots;
} Host;

typedef enum
{
  RED,
  GREEN,
} Color;

typedef struct
{
  gboolean flag;
  guint16 small;
  guint16 port;
  int status;
  guint count;
  gint64 offset;
  guint64 size_bytes;
  double progress;
  Color color;
  char *text;
  char *word;
  char *reason;
  char **words;
  GBytes *data;
  guint8 id[4];
  Host first;
  GPtrArray *hosts;
  guint retries;
  gboolean has_retries;
  guint added;
} Sample;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Sample, inf_record_unref)

static gboolean
is_word (const char *text)
{
  return !strchr (text, ' ');
}

static gboolean
check_sample (gpointer record, GError **error)
{
  const Sample *sample = record;

  return sample->small <= sample->count || inf_field_reject (error, "'small' exceeds 'count'");
}

static const InfField host_fields[] = {
  { "name", INF_STRING (Host, name), .max = 8 },
  { "slots", INF_UINT32 (Host, slots), .min = 1, .max = 4, .initial = 1 },
};
static const InfRecordType host_type = { "host", INF_FIELDS (Host, host_fields) };

static const char *const color_names[] = { "red", "green", NULL };

static const InfField sample_fields[] = {
  { "flag", INF_BOOLEAN (Sample, flag), .initial = TRUE },
  { "small", INF_UINT16 (Sample, small) },
  { "port", INF_UINT16 (Sample, port), .min = 1024, .flags = INF_FIELD_NULLABLE },
  { "status", INF_INT32 (Sample, status), .min = -1, .max = 255, .initial = -1 },
  { "count", INF_UINT32 (Sample, count), .min = 1, .max = 10, .initial = 3 },
  { "offset", INF_INT64 (Sample, offset) },
  { "size-bytes", INF_UINT64 (Sample, size_bytes), .max = G_MAXINT64 },
  { "progress", INF_DOUBLE (Sample, progress), .min = -1, .max = 1, .initial = -1 },
  { "color", INF_ENUM (Sample, color, color_names), .initial = GREEN },
  { "text", INF_STRING (Sample, text), .max = 8, .initial_text = "hello",
    .flags = INF_FIELD_REQUIRED },
  { "word", INF_STRING (Sample, word), .min = 2, .is_valid = is_word, .flags = INF_FIELD_NULLABLE },
  { "reason", INF_STRING (Sample, reason), .max = 6, .flags = INF_FIELD_SANITIZED },
  { "words", INF_STRV (Sample, words), .max = 2, .is_valid = is_word },
  { "data", INF_BYTES (Sample, data), .max = 3 },
  { "id", INF_FIXED_BYTES (Sample, id) },
  { "first", INF_RECORD (Sample, first, host_type) },
  { "hosts", INF_LIST (Sample, hosts, host_type), .max = 2 },
  { "retries", INF_UINT32 (Sample, retries), INF_PRESENCE (Sample, has_retries) },
  { "added", INF_UINT32 (Sample, added), .initial = 7, .flags = INF_FIELD_OPTIONAL },
};

static const InfRecordType sample_types[] = {
  [INF_RECORD_TUPLE] = { "sample", INF_FIELDS (Sample, sample_fields), .check = check_sample },
  [INF_RECORD_DICTIONARY] = { "sample", INF_FIELDS (Sample, sample_fields),
                              .form = INF_RECORD_DICTIONARY, .check = check_sample },
  [INF_RECORD_STRICT_DICTIONARY] = { "sample", INF_FIELDS (Sample, sample_fields),
                                     .form = INF_RECORD_STRICT_DICTIONARY, .check = check_sample },
};
