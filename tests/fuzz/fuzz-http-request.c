#include "daemon/api/http/inf-http-access.h"
#include "daemon/api/http/inf-http-body.h"

#include <string.h>

#define SECRET "3hq7d2mmbkzpfw5xnl6vtcyorj4sgaeu3hq7d2mmbkzpfw5xnl6v"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* The input is used as each identifying header of a request, and as its body. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (InfWebKey) key = inf_web_key_new (SECRET);
  g_autofree char *text = g_strndup ((const char *)data, size);
  g_autofree char *node = NULL, *name = NULL;
  const InfHttpClaims claims
      = { .host = text, .origin = text, .authorization = text, .cookie = text };
  g_autoptr (GBytes) body = g_bytes_new (data, size);
  g_autoptr (JsonObject) object = inf_http_body_parse (body, NULL);

  inf_http_access_refuse (key, &claims);
  g_assert_cmpint (inf_http_access_identify (key, &claims, 0, &node), !=, INF_WEB_CALLER_OWNER);
  g_assert_cmpint (inf_web_key_check_token (key, text, &name), !=, INF_WEB_CALLER_OWNER);
  if (object)
    {
      g_autoptr (GError) job_error = NULL, error = NULL;
      g_autoptr (InfJobSpec) job = inf_http_body_read_job (object, &job_error);
      g_autoptr (InfRegistration) request
          = inf_record_json_read (&inf_registration_type, object, &error);
      g_assert_true ((job == NULL) == (job_error != NULL));
      g_assert_true ((request == NULL) == (error != NULL));
    }
  return 0;
}
