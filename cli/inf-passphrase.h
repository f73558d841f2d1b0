#pragma once

#include <glib.h>

char *inf_passphrase_read (int fd, const char *prompt, GError **error);
char *inf_passphrase_read_new (int fd, GError **error);
void inf_passphrase_wipe (char *passphrase);
