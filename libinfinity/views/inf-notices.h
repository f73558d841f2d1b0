#pragma once

#include "libinfinity/views/inf-cause.h"

/* A list of notices is an array from inf_record_list_new(). Its items are constant #InfCause
 * records with a severity, so lists can share them. */

/* A field with such a list. Notices with unknown codes are skipped. */
#define INF_NOTICES(S, m)                                                                          \
  INF_MEMBER (S, m, inf_field_notices, INF_IS (S, m, GPtrArray *)), .max = G_MAXINT32
extern const InfFieldType inf_field_notices;

void inf_notices_add (GPtrArray *notices, const InfCause *notice);
void inf_notices_add_with_paths (GPtrArray *notices, const InfCause *notice,
                                 const char *const *paths, guint n_paths);
void inf_notices_add_stored_text (GPtrArray *notices, const char *text, InfTopic topic,
                                  InfSeverity severity);
void inf_notices_add_all (GPtrArray *notices, const GPtrArray *others);
void inf_notices_add_abridged (GPtrArray *notices, const GPtrArray *others);
const InfCause *inf_notices_find_topic (const GPtrArray *notices, InfTopic topic);
void inf_notices_remove_topic (GPtrArray *notices, InfTopic topic);
char *inf_notices_explain (const GPtrArray *notices, InfTopic topic, InfCauseStyle style);
