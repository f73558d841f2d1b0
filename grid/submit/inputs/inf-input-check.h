#pragma once

#include "libinfinity/spec/inf-builtin.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-cause.h"

/* What a plan reports about a job's inputs. */
typedef struct
{
  guint n_files;      /* of a program; see inf_input_scan_count() */
  guint64 size_bytes; /* of those files */
  guint n_left_out;   /* the private files and folders that the user has chosen to leave out */
  gboolean has_outside_inputs; /* whether some are outside the project */
  InfCause *refusal;           /* why a built-in task cannot use its input, or NULL */
  guint64 large_result_bytes;  /* that task's estimated output, or 0 if it needs no warning */
  char *first_file;            /* as in #InfPlanView, or NULL */
} InfInputCheck;

void inf_input_check_builtin (InfInputCheck *check, const InfJobSpec *spec,
                              const InfJobFindings *findings, const InfBuiltin *builtin);
