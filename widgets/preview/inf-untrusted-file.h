#pragma once

#include <gio/gio.h>

typedef struct _InfUntrustedFile InfUntrustedFile;

InfUntrustedFile *inf_untrusted_file_open (const char *directory, const char *name, GError **error);
InfUntrustedFile *inf_untrusted_file_new_take (int fd, const char *name, GError **error);
void inf_untrusted_file_free (InfUntrustedFile *file);

guint64 inf_untrusted_file_get_size (const InfUntrustedFile *file);
gsize inf_untrusted_file_read (const InfUntrustedFile *file, guint64 offset, gpointer buffer,
                               gsize n_bytes);
