#pragma once

#include <glib.h>

int inf_self_test_run (const char *layer_dir);
