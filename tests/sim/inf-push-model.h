#pragma once

#include <glib.h>

guint inf_push_model_run (guint n_nodes, guint fan_out, double loss, guint64 seed,
                          guint max_rounds);
