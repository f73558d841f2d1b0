#pragma once

#include <glib.h>

/* mpiexec prints this line before and after each of its messages. */
#define INF_MPIEXEC_FRAME                                                                          \
  "--------------------------------------------------------------------------"
#define INF_MPIEXEC_N_DASHES ((int)sizeof INF_MPIEXEC_FRAME - 1)

/**
 * InfMpiexecOutput:
 *
 * A filter that removes harmless warnings from mpiexec's standard error.
 */
typedef struct _InfMpiexecOutput InfMpiexecOutput;

InfMpiexecOutput *inf_mpiexec_output_new (void);
void inf_mpiexec_output_free (InfMpiexecOutput *output);

GBytes *inf_mpiexec_output_feed (InfMpiexecOutput *output, GBytes *data);
GBytes *inf_mpiexec_output_finish (InfMpiexecOutput *output);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMpiexecOutput, inf_mpiexec_output_free)
