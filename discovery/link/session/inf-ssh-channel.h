#pragma once

#include <glib.h>
#include <libssh/libssh.h>

G_BEGIN_DECLS

gboolean inf_ssh_channel_open (ssh_channel channel, guint *ret_max_packet_bytes, GError **error);

G_END_DECLS
