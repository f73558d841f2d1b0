#pragma once

#include "libinfinity/client/inf-service.h"

#include <adwaita.h>

#define INF_TYPE_APPLICATION (inf_application_get_type ())
G_DECLARE_DERIVABLE_TYPE (InfApplication, inf_application, INF, APPLICATION, AdwApplication)

/**
 * InfApplicationClass:
 * @summary: a short untranslated description for the About window
 * @start: creates the app's models; called once, after the service and settings objects exist and
 *   before connecting to infinityd
 * @make_window: creates the main window (transfer none) when there is none
 * @show_settings: shows the preferences window above @parent, which may be %NULL
 */
struct _InfApplicationClass
{
  AdwApplicationClass parent_class;

  const char *summary;
  void (*start) (InfApplication *self);
  GtkWindow *(*make_window) (InfApplication *self);
  void (*show_settings) (InfApplication *self, GtkWindow *parent);
};

typedef struct
{
  const char *action;
  const char *keys[3]; /* NULL-terminated */
} InfApplicationKeys;

InfService *inf_application_get_service (InfApplication *self);
GSettings *inf_application_get_settings (InfApplication *self);
void inf_application_set_keys (InfApplication *self, const InfApplicationKeys *keys, guint n_keys);
GtkWindow *inf_application_present (InfApplication *self);
