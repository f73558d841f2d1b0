#pragma once

#include "tests/lab/inf-lab-message.h"

gboolean inf_lab_lan_create (GError **error);
gboolean inf_lab_lan_plug (const guint *indices, const GPid *pids, guint n, GError **error);
gboolean inf_lab_lan_unplug (guint index, GError **error);
gboolean inf_lab_lan_add_delay_port (guint index, GError **error);
gboolean inf_lab_lan_remove_delay_port (guint index, GError **error);
gboolean inf_lab_lan_set_connected (guint index, gboolean has_delay, gboolean connected,
                                    GError **error);
gboolean inf_lab_lan_set_rate (guint index, double mbit, GError **error);
void inf_lab_lan_rate_argv (const char *device, double mbit, GPtrArray *argv);
gboolean inf_lab_lan_configure_router (const char *kind, guint site, int router_fd, guint index,
                                       const char *address, GPid pid, GError **error);
gboolean inf_lab_lan_move_to_site (guint index, gboolean has_delay, guint site, GError **error);
gboolean inf_lab_lan_configure_host (const InfLabHostConfig *config, GError **error);
