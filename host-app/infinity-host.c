#include "host-app/inf-host-application.h"
#include "widgets/app/inf-app-start.h"

#include <glib/gi18n.h>

int
main (int argc, char **argv)
{
  g_autoptr (InfHostApplication) application = NULL;

  inf_app_start ();
  g_set_application_name (_ ("Infinity Host"));
  application = inf_host_application_new ();
  return g_application_run (G_APPLICATION (application), argc, argv);
}
