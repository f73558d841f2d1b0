#pragma once

#include <glib.h>

/**
 * InfWebCaller:
 * @INF_WEB_CALLER_ANONYMOUS: no valid credentials
 * @INF_WEB_CALLER_NODE: a guest node (an outside program that shares files over HTTP), which may
 *   use /api/supernode/ under the name in its token
 * @INF_WEB_CALLER_OWNER: this node's owner
 *
 * HTTP access levels. Each level includes the ones before it.
 */
typedef enum
{
  INF_WEB_CALLER_ANONYMOUS,
  INF_WEB_CALLER_NODE,
  INF_WEB_CALLER_OWNER,
} InfWebCaller;

/**
 * InfWebKey:
 *
 * The secret that creates and verifies this node's tokens and cookies. It is immutable, so any
 * thread may use it.
 */
typedef struct _InfWebKey InfWebKey;

InfWebKey *inf_web_key_new (const char *secret);
InfWebKey *inf_web_key_load (const char *state_dir, GError **error);
void inf_web_key_free (InfWebKey *key);

const char *inf_web_key_get_host (const InfWebKey *key);
const char *inf_web_key_get_page_token (const InfWebKey *key);

char *inf_web_key_make_token (const InfWebKey *key, const char *node, GError **error);
InfWebCaller inf_web_key_check_token (const InfWebKey *key, const char *token, char **ret_node);

char *inf_web_key_make_cookie (const InfWebKey *key, gint64 expires_unix_s);
gboolean inf_web_key_check_cookie (const InfWebKey *key, const char *cookie, gint64 now_unix_s);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfWebKey, inf_web_key_free)
