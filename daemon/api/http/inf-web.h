#pragma once

#include "daemon/node/inf-node.h"

#include <glib.h>

/**
 * InfWeb:
 *
 * The node's HTTP interface: the API, the web page and the metrics (docs/reference/http.md). Like
 * D-Bus, it is available whether or not the node is connected.
 */
typedef struct _InfWeb InfWeb;

InfWeb *inf_web_new (InfNode *node, GError **error);
void inf_web_free (InfWeb *web);

const char *inf_web_get_address (InfWeb *web);
const char *inf_web_get_fingerprint (InfWeb *web);
gboolean inf_web_listen (InfWeb *web, const char *address, gboolean is_plain, GError **error);

char *inf_web_make_token (InfWeb *web, const char *node, GError **error);
char *inf_web_make_login (InfWeb *web);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfWeb, inf_web_free)
