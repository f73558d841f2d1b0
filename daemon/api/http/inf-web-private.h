#pragma once

#include "daemon/api/http/inf-guests.h"
#include "daemon/api/http/inf-http-server.h"
#include "daemon/api/http/inf-web-downloads.h"
#include "daemon/api/http/inf-web.h"
#include "daemon/api/ops/inf-ops.h"

struct _InfWeb
{
  InfNode *node;
  InfWebKey *key;
  InfGuests *guests;
  InfWebDownloads *downloads;
  InfHttpServer *server; /* NULL if listening failed */
  char *address;         /* the base URL, such as "http://127.0.0.1:7849" */
  char *fingerprint;     /* the TLS certificate's SHA-256; "" without TLS */

  char *login; /* the one-time login code, or NULL */
  gint64 login_expires_us;

  /* The servers that give the ranks of running jobs access to the distributed hash table. The key
   * is the GCancellable of the job's attempt; the value is a JobServer. */
  GHashTable *job_servers;
  char *key_prefix; /* job servers only: prefix of the writable DHT keys */
};

extern const InfHttpRoute inf_web_routes[];

/* Implemented in inf-web-page.c. */
void inf_web_handle_page (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_asset (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_openapi (InfHttpCall *call, InfWeb *web, GError **error);

/* Implemented in inf-web-ranks.c. */
void inf_web_start_serving_ranks (InfWeb *web);
void inf_web_stop_serving_ranks (InfWeb *web);

/* Implemented in inf-web-resources.c. */
char **inf_web_dup_hash_ids (InfHttpCall *call);
void inf_web_handle_resources (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_find_resources (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_resource (InfHttpCall *call, InfWeb *web, GError **error);

/* Implemented in inf-web-supernode.c. */
void inf_web_handle_register (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_search (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_list_alive (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_check_alive (InfHttpCall *call, InfWeb *web, GError **error);

/* Implemented in inf-web-dht.c. */
void inf_web_handle_dht_stats (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_keys (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_entry (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_put (InfHttpCall *call, InfWeb *web, GError **error);
void inf_web_handle_delete (InfHttpCall *call, InfWeb *web, GError **error);

/* Implemented in inf-web-metrics.c. */
char *inf_web_metrics_to_text (InfNode *node);
