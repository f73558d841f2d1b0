#pragma once

#include "discovery/identity/inf-keypair.h"

/**
 * InfLinkSessionMode:
 * @INF_LINK_SESSION_MEMBER: a session between two members
 * @INF_LINK_SESSION_ENROLLMENT: a session of a joining node, authenticated only by an invite secret
 */
typedef enum
{
  INF_LINK_SESSION_MEMBER,
  INF_LINK_SESSION_ENROLLMENT,
} InfLinkSessionMode;

/**
 * InfLinkName:
 * @id: chosen at random by the node that first dialed; 0 if the link cannot be resumed
 * @generation: 0 for the link's first connection. Replacements have increasing numbers: odd ones if
 *   the node that first dialed dials them, and otherwise even ones.
 *
 * Identifies one connection of a link between two given keys.
 */
typedef struct
{
  guint64 id;
  guint generation;
} InfLinkName;

/**
 * InfLinkLogin:
 * @remote_key: the peer's key; all zero if the peer is joining
 *
 * What a handshake establishes. The dialing side chooses @mode and @name.
 */
typedef struct
{
  InfLinkSessionMode mode;
  InfLinkName name;
  InfPublicKey remote_key;
} InfLinkLogin;
