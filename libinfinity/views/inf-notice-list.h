#pragma once

#include "common/record/inf-record.h"

/* The whole list behind a message that names only a few items. */
typedef struct
{
  const char *kind;
  char **names;
} InfNoticeListView;

extern const InfRecordType inf_notice_list_view_type;

void inf_notice_lists_add (GPtrArray *lists, const char *kind, const char *const *names,
                           guint n_names);
char **inf_notice_lists_find (const GPtrArray *lists, const char *kind);
void inf_notice_lists_add_all (GPtrArray *lists, const GPtrArray *others);
