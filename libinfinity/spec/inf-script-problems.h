#pragma once

#include <glib.h>

/* The reasons for which a script is refused. The user gets them all in one error. */
typedef GPtrArray InfScriptProblems;

InfScriptProblems *inf_script_problems_new (void);
void inf_script_problems_add (InfScriptProblems *self, const char *format, ...)
    G_GNUC_PRINTF (2, 3);
char *inf_script_problems_format (const InfScriptProblems *self);
bool inf_script_problems_check (const InfScriptProblems *self, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfScriptProblems, g_ptr_array_unref)
