#pragma once

#include <glib.h>

/* A disabled link is a symbolic link that records a target, but leads nowhere:
 *
 *   latest -> /dev/null/link-to=..%2Frun-18
 *
 * Nothing can exist below /dev/null. The recorded target is a single name, because programs such as
 * "realpath -m" would otherwise follow its ".." out of there. */

char *inf_disabled_link_encode (const char *target);
char *inf_disabled_link_decode (const char *encoded);
char *inf_disabled_link_read (int dir_fd, const char *path);
gboolean inf_disabled_link_check_path (const char *path, GError **error);
