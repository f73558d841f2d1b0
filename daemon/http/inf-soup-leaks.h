#pragma once

#include <libsoup/soup.h>

/**
 * InfSoupLeaks:
 *
 * Frees what a server of libsoup 3.2 forgets. Belongs to the context that the server listens in.
 */
typedef struct _InfSoupLeaks InfSoupLeaks;

gboolean inf_soup_leaks_connections (void);
InfSoupLeaks *inf_soup_leaks_new (void);
void inf_soup_leaks_free (InfSoupLeaks *leaks);

void inf_soup_leaks_note_request (InfSoupLeaks *leaks, SoupServerMessage *message);
