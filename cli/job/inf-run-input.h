#pragma once

#include <glib.h>

G_BEGIN_DECLS

/**
 * InfRunInput:
 *
 * This process's standard input, for a program that runs elsewhere.
 */
typedef struct _InfRunInput InfRunInput;

InfRunInput *inf_run_input_new (void);
void inf_run_input_free (InfRunInput *input);

int inf_run_input_get_fd (const InfRunInput *input);
gboolean inf_run_input_is_typed (const InfRunInput *input);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRunInput, inf_run_input_free)

G_END_DECLS
