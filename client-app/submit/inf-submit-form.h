#pragma once

#include "client-app/submit/inf-form-row.h"
#include "client-app/submit/inf-submission.h"

/**
 * InfSubmitForm:
 *
 * Keeps the rows of the submit page and an #InfSubmission in step.
 */
typedef struct _InfSubmitForm InfSubmitForm;

typedef struct
{
  GtkWidget *root; /* every #InfFormRow below it belongs to the form */
  InfFormRow *what;
  AdwPreferencesGroup *parameters_group;
  AdwPreferencesGroup *inputs_group;
  AdwExpanderRow *more;
} InfSubmitFormWidgets;

typedef void (*InfSubmitFormEdited) (gpointer user_data);

InfSubmitForm *inf_submit_form_new (const InfSubmitFormWidgets *widgets, InfSubmitFormEdited edited,
                                    gpointer user_data);
void inf_submit_form_free (InfSubmitForm *self);
const InfSubmission *inf_submit_form_get_submission (InfSubmitForm *self);
void inf_submit_form_set_tasks (InfSubmitForm *self, GVariant *tasks);
void inf_submit_form_set_peers (InfSubmitForm *self, GVariant *peers);
void inf_submit_form_show (InfSubmitForm *self, GVariant *spec);
void inf_submit_form_set_field (InfSubmitForm *self, const char *field, const char *text);
void inf_submit_form_place_file (InfSubmitForm *self, const char *path);
GVariant *inf_submit_form_check (InfSubmitForm *self, const char **ret_title, char **ret_reason);
