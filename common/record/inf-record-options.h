#pragma once

#include "common/record/inf-record.h"

/**
 * InfRecordOptions:
 * @type: the record
 * @unchecked: (nullable): an option whose value the receiver converts and checks
 *
 * The command-line options that a field table declares, and the values that the user gave.
 */
typedef struct
{
  const InfRecordType *type;
  const char *unchecked;

  /*< private >*/
  GOptionEntry *entries;
  struct _InfOptionValue *values;
} InfRecordOptions;

const GOptionEntry *inf_record_options_get_entries (InfRecordOptions *options);
char **inf_record_options_get (const InfRecordOptions *options, const char *option);
GVariant *inf_record_options_parse (const InfRecordOptions *options, GError **error);
void inf_record_options_clear (InfRecordOptions *options);

GVariant *inf_option_parse_list (const char *text, GError **error);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfRecordOptions, inf_record_options_clear)
