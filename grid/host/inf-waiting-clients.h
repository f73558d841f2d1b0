#pragma once

#include "discovery/link/inf-links.h"

typedef struct _InfWaitingClients InfWaitingClients;

/**
 * InfCountSlotsFunc:
 * @client: (nullable): whose slots count as free
 *
 * Returns: the host's free slots
 */
typedef guint (*InfCountSlotsFunc) (const InfPeerId *client, gpointer user_data);

InfWaitingClients *inf_waiting_clients_new (InfCountSlotsFunc count, gpointer user_data);
void inf_waiting_clients_free (InfWaitingClients *clients);

guint inf_waiting_clients_count_ahead (InfWaitingClients *clients, const InfPeerId *client);

void inf_waiting_clients_serve (InfWaitingClients *clients, InfLinkCall *call, guint max_slots);
void inf_waiting_clients_forget (InfWaitingClients *clients, const InfPeerId *client);
void inf_waiting_clients_offer (InfWaitingClients *clients);
