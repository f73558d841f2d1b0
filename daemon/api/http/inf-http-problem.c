#include "daemon/api/http/inf-http-problem.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/record/inf-record-json.h"

#include <microhttpd.h>

/**
 * inf_http_problem_get_status:
 *
 * Returns: the HTTP status code for @error
 */
guint
inf_http_problem_get_status (const GError *error)
{
  static const guint statuses[INF_N_ERRORS] = {
    [INF_ERROR_FAILED] = MHD_HTTP_INTERNAL_SERVER_ERROR,
    [INF_ERROR_INVALID] = MHD_HTTP_BAD_REQUEST,
    [INF_ERROR_NOT_FOUND] = MHD_HTTP_NOT_FOUND,
    [INF_ERROR_EXISTS] = MHD_HTTP_CONFLICT,
    [INF_ERROR_DENIED] = MHD_HTTP_FORBIDDEN,
    [INF_ERROR_REFUSED] = MHD_HTTP_CONFLICT,
    [INF_ERROR_UNREACHABLE] = MHD_HTTP_BAD_GATEWAY,
    [INF_ERROR_TIMED_OUT] = MHD_HTTP_GATEWAY_TIMEOUT,
    [INF_ERROR_CANCELLED] = MHD_HTTP_CONFLICT,
    [INF_ERROR_TOO_LARGE] = MHD_HTTP_CONTENT_TOO_LARGE,
    [INF_ERROR_EXPIRED] = MHD_HTTP_GONE,
    [INF_ERROR_NO_HOSTS] = MHD_HTTP_SERVICE_UNAVAILABLE,
    [INF_ERROR_NO_CREDITS] = MHD_HTTP_PAYMENT_REQUIRED,
    [INF_ERROR_CORRUPT] = MHD_HTTP_BAD_GATEWAY,
    [INF_ERROR_UNSUPPORTED] = MHD_HTTP_NOT_IMPLEMENTED,
    [INF_ERROR_BAD_DATA] = MHD_HTTP_UNPROCESSABLE_CONTENT,
    [INF_ERROR_JOB_FAILED] = MHD_HTTP_INTERNAL_SERVER_ERROR,
    [INF_ERROR_NEEDS_APPROVAL] = MHD_HTTP_FORBIDDEN,
    [INF_ERROR_DECLINED] = MHD_HTTP_FORBIDDEN,
    [INF_ERROR_BUSY] = MHD_HTTP_SERVICE_UNAVAILABLE,
  };

  return error->domain == INF_ERROR && error->code >= 0 && error->code < INF_N_ERRORS
             ? statuses[error->code]
             : MHD_HTTP_INTERNAL_SERVER_ERROR;
}

/**
 * inf_http_problem_to_json:
 * @code: a name from inf_error_code_name()
 * @detail: a human-readable message
 *
 * Returns: (transfer full): a problem document (RFC 9457, section 3)
 */
char *
inf_http_problem_to_json (guint status, const char *code, const char *detail)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autofree char *plain = inf_hint_remove (detail);
  g_autofree char *text = g_utf8_make_valid (plain, -1);

  g_variant_dict_insert (&dict, "title", "s", MHD_get_reason_phrase_for (status));
  g_variant_dict_insert (&dict, "status", "u", status);
  g_variant_dict_insert (&dict, "detail", "s", text);
  g_variant_dict_insert (&dict, "code", "s", code);
  g_autoptr (GVariant) problem = g_variant_ref_sink (g_variant_dict_end (&dict));
  return inf_record_json_write (NULL, problem);
}
