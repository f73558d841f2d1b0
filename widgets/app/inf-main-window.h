#pragma once

#include "libinfinity/client/inf-service.h"

#include <adwaita.h>

#define INF_TYPE_MAIN_WINDOW (inf_main_window_get_type ())
G_DECLARE_DERIVABLE_TYPE (InfMainWindow, inf_main_window, INF, MAIN_WINDOW, AdwApplicationWindow)

struct _InfMainWindowClass
{
  AdwApplicationWindowClass parent_class;
};

void inf_main_window_start (InfMainWindow *self, InfService *service, GSettings *settings);
void inf_main_window_add_node_controls (InfMainWindow *self);
void inf_main_window_add_page_actions (InfMainWindow *self, const GActionEntry *entries,
                                       guint n_entries);
void inf_main_window_enable_action (InfMainWindow *self, const char *name, gboolean is_enabled);

const char *inf_main_window_get_screen (InfMainWindow *self);
gboolean inf_main_window_is_ready (InfMainWindow *self);
gboolean inf_main_window_is_narrow (InfMainWindow *self);
const char *inf_main_window_get_page (InfMainWindow *self);

void inf_main_window_show_page (InfMainWindow *self, const char *name);
void inf_main_window_show_toast (InfMainWindow *self, const char *message);
void inf_main_window_open_invite (InfMainWindow *self, const char *text);
