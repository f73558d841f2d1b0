#pragma once

#include <glib.h>

/* These return the content with one planned lie (transfer full), or %NULL if none applies. */
GBytes *lying_message_mutate (const char *site, GBytes *bytes);
GVariant *lying_message_mutate_variant (const char *site, GVariant *value);

const char *lying_message_get_name (GBytes *bytes);
GBytes *lying_message_copy_ids (GBytes *bytes, GBytes *source);
