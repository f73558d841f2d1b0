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
 * @INF_RUN_INPUT_NONE: standard input is a terminal, or has no data
 * @INF_RUN_INPUT_POSSIBLE: it has data, which may be meant for the calling script
 * @INF_RUN_INPUT_PENDING: it is a pipe set up for this command, and has no data yet
 * @INF_RUN_INPUT_GIVEN: it has data that was redirected to this command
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
