#pragma once

#include <glib.h>

/**
 * InfJobStdin:
 *
 * The standard input of rank 0. Each attempt reads it from the beginning.
 */
typedef struct _InfJobStdin InfJobStdin;

InfJobStdin *inf_job_stdin_new (int fd);
void inf_job_stdin_free (InfJobStdin *in);

gboolean inf_job_stdin_is_consumed (const InfJobStdin *in);
int inf_job_stdin_open (InfJobStdin *in, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobStdin, inf_job_stdin_free)
