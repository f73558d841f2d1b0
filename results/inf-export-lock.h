#pragma once

#include "common/inf-copy.h"

/* Held while files are renamed into a destination, or deleted there. Otherwise two concurrent
 * exports could both read or replace the same file, and one would overwrite the other. */
extern GMutex inf_export_destination_lock;

gboolean inf_export_lock_directory (int fd, gint64 timeout_us, InfCopy *copy);
