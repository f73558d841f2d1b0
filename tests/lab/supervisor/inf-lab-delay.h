#pragma once

#include <glib.h>

GPid inf_lab_delay_start (const char *one, const char *other, double delay_ms, GError **error);
void inf_lab_delay_stop (GPid pid);
