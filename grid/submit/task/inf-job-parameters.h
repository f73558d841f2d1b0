#pragma once

#include "libinfinity/spec/inf-job-spec.h"

/* Stands for a value that looks like a secret. */
#define INF_JOB_PARAMETER_HIDDEN "(hidden)"

/**
 * InfJobParameterKind:
 * @INF_JOB_PARAMETER_LITERAL: all tasks of the job have the same value
 * @INF_JOB_PARAMETER_TEMPLATE: an argument with a placeholder such as {}, for each task's value
 */
typedef enum
{
  INF_JOB_PARAMETER_LITERAL,
  INF_JOB_PARAMETER_TEMPLATE,
} InfJobParameterKind;

/* An argument or a variable of a job. @text is never a secret. */
typedef struct
{
  char *name;
  char *text;
  InfJobParameterKind kind;
  gboolean is_variable;
} InfJobParameter;

/* @name is %NULL for a word that is known by its @position, which counts from 1. */
typedef void (*InfWordFunc) (const char *name, const char *text, guint position,
                             gpointer user_data);

GPtrArray *inf_job_parameters_compare (const GPtrArray *specs, const GPtrArray *findings);
void inf_job_parameters_read_words (char **words, InfWordFunc func, gpointer user_data);
gboolean inf_job_parameters_is_secret (const char *name, const char *text);
char **inf_job_parameters_list_secret_names (const InfJobSpec *spec);
