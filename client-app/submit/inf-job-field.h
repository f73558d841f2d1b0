#pragma once

#include "common/inf-task.h"

/* How the text of a form field maps to a value in a job specification. */
typedef enum
{
  INF_JOB_FIELD_TEXT,     /* s */
  INF_JOB_FIELD_LIST,     /* as, quoted as in a shell */
  INF_JOB_FIELD_NUMBER,   /* u */
  INF_JOB_FIELD_MINUTES,  /* t, in microseconds */
  INF_JOB_FIELD_SIZE,     /* t, in bytes */
  INF_JOB_FIELD_PRICE,    /* t, in micro-credits per second */
  INF_JOB_FIELD_SWITCH,   /* b */
  INF_JOB_FIELD_INTERNET, /* s; a switch that can also hold a list of domains */
  INF_JOB_FIELD_COMMANDS, /* a(usas), as "-n N PROGRAM ARGUMENT… : -n …" */
} InfJobFieldType;

gboolean inf_job_field_is_on (const char *text);
GVariant *inf_job_field_parse (InfJobFieldType type, const char *text, char **ret_error);
char *inf_job_field_format (InfJobFieldType type, GVariant *value);
char *inf_job_field_parse_parameter (const InfTaskParameter *parameter, const char *text,
                                     char **ret_error);
