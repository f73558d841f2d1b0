#pragma once

#include <gtk/gtk.h>

/**
 * InfPathQuestion:
 * @verb: the label of the button that approves a page
 * @paths: escaped by inf_sanitize_path(); at least one
 * @notes: plain text to show below each of @paths
 */
typedef struct
{
  const char *heading;
  const char *body;
  const char *verb;
  char **paths;
  char **notes;
} InfPathQuestion;

typedef void (*InfPathDialogDone) (gboolean is_approved, gpointer user_data);

void inf_path_dialog_ask (GtkWindow *parent, const InfPathQuestion *question,
                          InfPathDialogDone done, gpointer user_data);
