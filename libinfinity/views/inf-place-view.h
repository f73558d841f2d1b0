#pragma once

#include "common/record/inf-record.h"

typedef enum
{
  INF_PLACE_VIEW_DATA,
  INF_PLACE_VIEW_SOFTWARE,
  INF_PLACE_VIEW_PRIVATE,     /* a private file or a startup file that jobs get */
  INF_PLACE_VIEW_VARIABLE,    /* a variable that jobs get */
  INF_PLACE_VIEW_LEFT_OUT,    /* such a file or variable that jobs run without */
  INF_PLACE_VIEW_DESTINATION, /* a folder that a job file may start in or write to */
} InfPlaceViewKind;

/* A saved answer of the user. */
typedef struct
{
  const char *path; /* or the name of a variable */
  InfPlaceViewKind kind;
  const char *project; /* or a job file; "" for all projects */
} InfPlaceView;

extern const InfRecordType inf_place_view_type;

gboolean inf_place_view_is_variable_name (const char *text);
