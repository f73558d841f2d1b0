#pragma once

#include "discovery/identity/inf-peer-id.h"

#include <glib.h>

/**
 * InfPeerNotifierType:
 * @INF_PEER_NOTIFIER_JOINED: a peer appeared or came back; carries all its fields
 * @INF_PEER_NOTIFIER_CHANGED: carries the changed fields and "last-seen-ms"
 * @INF_PEER_NOTIFIER_GONE: the peer died, left or was removed; carries "state" and "last-seen-ms"
 */
typedef enum
{
  INF_PEER_NOTIFIER_JOINED,
  INF_PEER_NOTIFIER_CHANGED,
  INF_PEER_NOTIFIER_GONE,
} InfPeerNotifierType;

/* Returns: (transfer floating) (nullable): an a{sv} with all fields of the peer */
typedef GVariant *(*InfPeerNotifierDescribe) (const InfPeerId *id, gpointer data);

/* @fields: (transfer floating): the peer's fields to report with the event, as an a{sv} */
typedef void (*InfPeerNotifierEmit) (InfPeerNotifierType type, const InfPeerId *id,
                                     GVariant *fields, gpointer data);

/**
 * InfPeerNotifier:
 *
 * Turns notifications that a peer changed into rate-limited events that carry only the changed
 * fields. It has no timer: the caller must call inf_peer_notifier_tick() at
 * inf_peer_notifier_get_deadline_us().
 */
typedef struct _InfPeerNotifier InfPeerNotifier;

InfPeerNotifier *inf_peer_notifier_new (InfPeerNotifierDescribe describe, InfPeerNotifierEmit emit,
                                        gpointer data);
void inf_peer_notifier_free (InfPeerNotifier *notifier);

gint64 inf_peer_notifier_get_deadline_us (const InfPeerNotifier *notifier);

void inf_peer_notifier_changed (InfPeerNotifier *notifier, const InfPeerId *id, gint64 now_us);
void inf_peer_notifier_gone (InfPeerNotifier *notifier, const InfPeerId *id, gint64 now_us);
void inf_peer_notifier_tick (InfPeerNotifier *notifier, gint64 now_us);
void inf_peer_notifier_forget_all (InfPeerNotifier *notifier);
