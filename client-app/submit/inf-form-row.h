#pragma once

#include "client-app/submit/inf-draft.h"

#include <adwaita.h>

#define INF_TYPE_FORM_ROW (inf_form_row_get_type ())
G_DECLARE_FINAL_TYPE (InfFormRow, inf_form_row, INF, FORM_ROW, AdwActionRow)

GtkWidget *inf_form_row_new_for_parameter (InfJobDraft *draft,
                                           const InfBuiltinParameter *parameter);
void inf_form_row_set_hosts (InfFormRow *self, const GPtrArray *hosts);
void inf_form_row_add_choice (InfFormRow *self, const char *value, const char *title);
