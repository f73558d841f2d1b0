#pragma once

#include <glib.h>

typedef struct _InfLogOutput InfLogOutput;

InfLogOutput *inf_log_output_new (int fd);
InfLogOutput *inf_log_output_new_for_data (int fd);
void inf_log_output_drop_reports (InfLogOutput *output);
void inf_log_output_free (InfLogOutput *output);

gboolean inf_log_output_write (InfLogOutput *output, GBytes *bytes, GError **error);
gboolean inf_log_output_finish (InfLogOutput *output, GError **error);
gboolean inf_log_output_allows_status_line (InfLogOutput *output);
void inf_log_output_end_line (InfLogOutput *output);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLogOutput, inf_log_output_free)
