#pragma once

#include <glib.h>
#include <libssh/libssh.h>

gboolean inf_ssh_channel_open (ssh_channel channel, guint *ret_max_packet_bytes, GError **error);
