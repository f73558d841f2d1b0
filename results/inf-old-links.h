#pragma once

#include <glib.h>

void inf_old_links_disable (const char *results_dir);
