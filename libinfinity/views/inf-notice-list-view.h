#pragma once

#include "libinfinity/views/inf-notices.h"

/* An item of the key `notice-lists`: all the paths of the notices of one kind. */
typedef struct
{
  const char *kind;
  char **names;
} InfNoticeListView;

extern const InfRecordType inf_notice_list_view_type;

GPtrArray *inf_notice_list_views_new (const GPtrArray *notices);
void inf_notices_add_stored_lists (GPtrArray *notices, const GPtrArray *lists);
