#pragma once

#include <glib-object.h>

typedef void (*InfPropertyChanged) (gpointer object);

void inf_property_install (gpointer klass, GParamSpec *pspec, gsize offset,
                           InfPropertyChanged changed);
void inf_property_install_object (gpointer klass, const char *name, GType type, gsize offset);
void inf_property_dispose (GObject *object);
