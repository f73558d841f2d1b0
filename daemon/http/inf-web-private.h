#pragma once

#include "daemon/http/inf-guests.h"
#include "daemon/http/inf-http-server.h"
#include "daemon/http/inf-web.h"

struct _InfWeb
{
  InfNode *node;
  InfWebKey *key;
  InfGuests *guests;
  InfHttpServer *server; /* NULL where it can't listen */
  char *address;         /* "http://127.0.0.1:7849" */
  char *fingerprint;     /* of the certificate, "" without one */

  char *login; /* what is in the address that a browser is opened with; holds once */
  gint64 login_expires_us;

  GHashTable *job_servers; /* by the attempt that each is for */
  char *key_prefix;        /* where ranks are served: of the only keys that they may change */
};

#define INF_WEB_BYTES_TYPE "application/octet-stream"

extern const InfHttpRoute inf_web_routes[];

gboolean inf_web_take_login (InfWeb *web, const char *login);
char *inf_web_make_cookie (InfWeb *web);

/* inf-web-page.c */
void inf_web_answer_page (InfHttpCall *call, gpointer web);
void inf_web_answer_part (InfHttpCall *call, gpointer web);
void inf_web_answer_description (InfHttpCall *call, gpointer web);

/* inf-web-routes.c */
void inf_web_offer (InfHttpCall *call, const char *name, int fd, guint64 size_bytes);

/* inf-web-ranks.c */
void inf_web_start_serving_ranks (InfWeb *web);
void inf_web_stop_serving_ranks (InfWeb *web);

/* inf-web-resources.c */
void inf_web_answer_resources (InfHttpCall *call, gpointer web);
void inf_web_answer_finding (InfHttpCall *call, gpointer web);
void inf_web_answer_resource (InfHttpCall *call, gpointer web);

/* inf-web-supernode.c */
void inf_web_answer_registering (InfHttpCall *call, gpointer web);
void inf_web_answer_search (InfHttpCall *call, gpointer web);
void inf_web_answer_search_hash (InfHttpCall *call, gpointer web);
void inf_web_answer_living (InfHttpCall *call, gpointer web);
void inf_web_answer_checking (InfHttpCall *call, gpointer web);

/* inf-web-table.c */
void inf_web_answer_table (InfHttpCall *call, gpointer web);
void inf_web_answer_keys (InfHttpCall *call, gpointer web);
void inf_web_answer_entry (InfHttpCall *call, gpointer web);
void inf_web_answer_putting (InfHttpCall *call, gpointer web);
void inf_web_answer_deleting (InfHttpCall *call, gpointer web);

/* inf-web-metrics.c */
char *inf_web_metrics_to_text (InfNode *node);
