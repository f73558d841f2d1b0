#include "widgets/app/inf-about.h"

#include "common/inf-version.h"

#include <glib/gi18n.h>

/**
 * inf_about_show:
 *
 * Shows the About window. @application_id is also the icon name, and @parent may be %NULL.
 */
void
inf_about_show (GtkWindow *parent, const char *application_id, const char *name,
                const char *summary)
{
  adw_show_about_window (parent, "application-icon", application_id, "application-name", name,
                         "version", inf_version_get (), "comments", summary, "developer-name",
                         _ ("The Infinity project"), "license-type", GTK_LICENSE_MIT_X11,
                         "copyright", _ ("© The Infinity authors"), "translator-credits",
                         /* Translators: replace with your names, one per line */
                         _ ("translator-credits"), NULL);
}
