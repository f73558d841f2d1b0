#pragma once

#include <adwaita.h>

void inf_about_show (GtkWindow *parent, const char *application_id, const char *name,
                     const char *summary);
