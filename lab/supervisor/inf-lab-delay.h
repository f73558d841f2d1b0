#pragma once

#include <glib.h>

G_BEGIN_DECLS

GPid inf_lab_delay_start (const char *one, const char *other, double delay_ms, GError **error);
void inf_lab_delay_stop (GPid pid);

G_END_DECLS
