#pragma once

#include <glib.h>

gboolean inf_umask_read (guint *ret_umask);
