#pragma once

#include <libsoup/soup.h>

/**
 * InfSoupLeaks:
 *
 * Frees the connections that SoupServer leaks in libsoup 3.2. Use it only in the server's context.
 */
typedef struct _InfSoupLeaks InfSoupLeaks;

gboolean inf_soup_leaks_connections (void);
InfSoupLeaks *inf_soup_leaks_new (void);
void inf_soup_leaks_free (InfSoupLeaks *leaks);

void inf_soup_leaks_note_request (InfSoupLeaks *leaks, SoupServerMessage *message);
