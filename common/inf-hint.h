#pragma once

#include <glib.h>

/* Starts a line of advice for the command line, as in Git:
 *
 *   "cannot send '%s': it is private" INF_HINT "name it with --input"
 *
 * A message that an app may show names an option or a command only in such a line, which
 * comes last. Text that is reduced to one line, such as an error for a peer, loses its hint. */
#define INF_HINT_PREFIX "hint: "
#define INF_HINT "\n" INF_HINT_PREFIX

char *inf_hint_vformat (const char *format, va_list args) G_GNUC_PRINTF (1, 0);
char *inf_hint_quote (const char *word);
char *inf_hint_remove (const char *message);
void inf_hint_remove_from_error (GError *error);
