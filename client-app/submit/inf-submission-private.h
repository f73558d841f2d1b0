#pragma once

#include "client-app/submit/inf-submission.h"

#define INF_SUBMISSION_MAX_ARGS 256
#define INF_SUBMISSION_MAX_INPUTS 1000
#define INF_SUBMISSION_MAX_OUTPUTS 64

gboolean inf_submission_is_safe_name (const char *name);
gboolean inf_submission_split (const char *text, char ***ret_words);
gboolean inf_submission_is_safe_place (const char *place);
GVariant *inf_submission_parse_commands (const char *text);
char *inf_submission_join (char **words);
gboolean inf_submission_parse_price (const char *text, guint64 *ret_ucredits);
char *inf_submission_format_price (guint64 ucredits);
char *inf_submission_check_value (const InfTaskParameter *parameter, const char *value);
void inf_submission_check (const InfSubmission *self, GPtrArray *problems);
