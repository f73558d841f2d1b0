#pragma once

#include "libinfinity/views/inf-notice-list-view.h"

void inf_notice_lists_add (GPtrArray *lists, const char *kind, const char *const *names,
                           guint n_names);
void inf_notice_lists_add_all (GPtrArray *lists, const GPtrArray *others);
