#pragma once

#include <glib.h>

/**
 * InfImagePin:
 *
 * Keeps an unpacked image in the cache, with a shared lock on its content directory. All pins of an
 * image share one descriptor, because thousands of jobs can be queued. Thread-safe.
 */
typedef struct _InfImagePin InfImagePin;

InfImagePin *inf_image_pin_new (const char *content_dir);
void inf_image_pin_free (InfImagePin *pin);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfImagePin, inf_image_pin_free)
