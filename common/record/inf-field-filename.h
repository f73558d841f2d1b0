#pragma once

#include "common/record/inf-field.h"

/* Like INF_STRING() and INF_STRV(), for paths, arguments and other strings that need not be UTF-8.
 * They are encoded as byte strings, so the length of a filename includes its NUL. */
#define INF_FILENAME(S, m)                                                                         \
  INF_MEMBER (S, m, inf_field_filename, INF_IS (S, m, char *) || INF_IS (S, m, const char *))
#define INF_FILENAMES(S, m)                                                                        \
  INF_MEMBER (S, m, inf_field_filenames,                                                           \
              INF_IS (S, m, char **) || INF_IS (S, m, const char *const *))

extern const InfFieldType inf_field_filename, inf_field_filenames;
