#pragma once

#include <gio/gio.h>

/* A NAME_get_resource() function that glib-compile-resources has generated. Don't call it directly,
 * because it is not thread-safe. */
typedef GResource *(*InfEmbeddedFunc) (void);

GResource *inf_embedded_get (InfEmbeddedFunc get_resource);
