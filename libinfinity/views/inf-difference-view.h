#pragma once

#include "common/record/inf-record.h"

typedef enum
{
  INF_DIFFERENCE_COMMAND,
  INF_DIFFERENCE_VARIABLES,
  INF_DIFFERENCE_SOFTWARE,
  INF_DIFFERENCE_CHANGED,
  INF_DIFFERENCE_ADDED,
  INF_DIFFERENCE_REMOVED,
  INF_DIFFERENCE_FURTHER_FILES,
  INF_DIFFERENCE_NOT_KEPT,
} InfDifferenceKind;

/* One way in which a second job differs from a first. */
typedef struct
{
  InfDifferenceKind kind;
  const char *path;
  const char *lines;
} InfDifferenceView;

extern const InfRecordType inf_difference_view_type;

char *inf_difference_view_format_heading (const InfDifferenceView *view);
