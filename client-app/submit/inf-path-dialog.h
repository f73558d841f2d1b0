#pragma once

#include <gtk/gtk.h>

typedef enum
{
  INF_PATH_REQUIRED,
  INF_PATH_SENT,
  INF_PATH_LEFT_OUT,
} InfPathChoice;

/**
 * InfPathQuestion:
 * @verb: the label of the button that approves a page
 * @paths: escaped by inf_sanitize_path(); at least one
 * @notes: plain text to show below each of @paths
 * @choices: (nullable): one for each of @paths. The user can switch those that are not required. It
 *   is changed in place, so it must stay valid until the answer
 */
typedef struct
{
  const char *heading;
  const char *body;
  const char *verb;
  char **paths;
  char **notes;
  InfPathChoice *choices;
} InfPathQuestion;

typedef void (*InfPathDialogDone) (gboolean is_approved, gpointer user_data);

void inf_path_dialog_ask (GtkWindow *parent, const InfPathQuestion *question,
                          InfPathDialogDone done, gpointer user_data);
