#pragma once

#include "common/record/inf-message.h"

GBytes *inf_secret_file_load (const char *state_dir, const char *name, GError **error);
gboolean inf_secret_file_save (const char *state_dir, const char *name, GBytes *bytes,
                               GError **error);

gpointer inf_secret_file_load_record (const char *state_dir, const char *name,
                                      const InfRecordType *type, GError **error);
gboolean inf_secret_file_save_record (const char *state_dir, const char *name,
                                      const InfRecordType *type, gconstpointer record,
                                      GError **error);
