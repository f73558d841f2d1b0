#pragma once

#include <gio/gio.h>

/**
 * InfConfinedRoot:
 *
 * The read-only files that a confined program sees. It starts with /usr and the two entries of /etc
 * that programs need to start. Each file has the same path as on this machine.
 *
 * All paths are absolute, and have no symbolic link before their last component. Missing parents
 * are created empty. The order of the calls does not matter.
 */
typedef struct _InfConfinedRoot InfConfinedRoot;

InfConfinedRoot *inf_confined_root_new (void);
void inf_confined_root_free (InfConfinedRoot *self);

gboolean inf_confined_root_mount (InfConfinedRoot *self, const char *path);
void inf_confined_root_hide (InfConfinedRoot *self, const char *path, gboolean is_dir);
void inf_confined_root_add_dir (InfConfinedRoot *self, const char *path);
void inf_confined_root_add_link (InfConfinedRoot *self, const char *path, const char *target);
void inf_confined_root_add_file (InfConfinedRoot *self, const char *path, const char *text);

gboolean inf_confined_root_list_options (const InfConfinedRoot *self, GStrvBuilder *options,
                                         GSubprocessLauncher *launcher, int first_fd,
                                         GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfConfinedRoot, inf_confined_root_free)
