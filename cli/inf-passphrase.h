#pragma once

#include <glib.h>

char *inf_passphrase_read (int fd, const char *prompt, GError **error);
char *inf_passphrase_read_new (int fd, GError **error);
char *inf_passphrase_read_stdin (const char *prompt, GError **error);
void inf_passphrase_wipe (char *passphrase);

/* A passphrase in a g_autoptr() is wiped at the end of its scope. */
typedef char InfPassphrase;
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPassphrase, inf_passphrase_wipe)
