#pragma once

#include <glib.h>

char *inf_namespaces_remedy (void);
