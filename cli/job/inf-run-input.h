#pragma once

#include <glib.h>

/**
 * InfRunInput:
 *
 * This process's standard input, forwarded to a remote program.
 */
typedef struct _InfRunInput InfRunInput;

/**
 * InfRunInputState:
 * @INF_RUN_INPUT_NONE: a terminal, or no data
 * @INF_RUN_INPUT_POSSIBLE: data that may be meant for the calling script
 * @INF_RUN_INPUT_PENDING: a pipe to this very command that has no data yet
 * @INF_RUN_INPUT_GIVEN: data that was redirected to this very command
 */
typedef enum
{
  INF_RUN_INPUT_NONE,
  INF_RUN_INPUT_POSSIBLE,
  INF_RUN_INPUT_PENDING,
  INF_RUN_INPUT_GIVEN,
} InfRunInputState;

InfRunInputState inf_run_input_probe (void);
gboolean inf_run_input_is_redirected (void);

InfRunInput *inf_run_input_new (void);
void inf_run_input_free (InfRunInput *input);

int inf_run_input_get_fd (const InfRunInput *input);
gboolean inf_run_input_is_typed (const InfRunInput *input);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRunInput, inf_run_input_free)
