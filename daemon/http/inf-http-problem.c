#include "daemon/http/inf-http-problem.h"

#include "common/inf-error.h"
#include "common/inf-json.h"

#include <libsoup/soup.h>

/**
 * inf_http_problem_get_status:
 *
 * Returns: the HTTP status code for @error
 */
guint
inf_http_problem_get_status (const GError *error)
{
  static const guint statuses[INF_N_ERRORS] = {
    [INF_ERROR_FAILED] = SOUP_STATUS_INTERNAL_SERVER_ERROR,
    [INF_ERROR_INVALID] = SOUP_STATUS_BAD_REQUEST,
    [INF_ERROR_NOT_FOUND] = SOUP_STATUS_NOT_FOUND,
    [INF_ERROR_EXISTS] = SOUP_STATUS_CONFLICT,
    [INF_ERROR_DENIED] = SOUP_STATUS_FORBIDDEN,
    [INF_ERROR_REFUSED] = SOUP_STATUS_CONFLICT,
    [INF_ERROR_UNREACHABLE] = SOUP_STATUS_BAD_GATEWAY,
    [INF_ERROR_TIMED_OUT] = SOUP_STATUS_GATEWAY_TIMEOUT,
    [INF_ERROR_CANCELLED] = SOUP_STATUS_CONFLICT,
    [INF_ERROR_TOO_LARGE] = SOUP_STATUS_REQUEST_ENTITY_TOO_LARGE,
    [INF_ERROR_EXPIRED] = SOUP_STATUS_GONE,
    [INF_ERROR_NO_HOSTS] = SOUP_STATUS_SERVICE_UNAVAILABLE,
    [INF_ERROR_NO_CREDITS] = SOUP_STATUS_PAYMENT_REQUIRED,
    [INF_ERROR_CORRUPT] = SOUP_STATUS_BAD_GATEWAY,
    [INF_ERROR_UNSUPPORTED] = SOUP_STATUS_NOT_IMPLEMENTED,
    [INF_ERROR_BAD_DATA] = SOUP_STATUS_UNPROCESSABLE_ENTITY,
    [INF_ERROR_JOB_FAILED] = SOUP_STATUS_INTERNAL_SERVER_ERROR,
    [INF_ERROR_NEEDS_APPROVAL] = SOUP_STATUS_FORBIDDEN,
    [INF_ERROR_DECLINED] = SOUP_STATUS_FORBIDDEN,
  };

  return error->domain == INF_ERROR && error->code >= 0 && error->code < INF_N_ERRORS
             ? statuses[error->code]
             : SOUP_STATUS_INTERNAL_SERVER_ERROR;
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
  g_autofree char *text = g_utf8_make_valid (detail, -1);

  g_variant_dict_insert (&dict, "title", "s", soup_status_get_phrase (status));
  g_variant_dict_insert (&dict, "status", "u", status);
  g_variant_dict_insert (&dict, "detail", "s", text);
  g_variant_dict_insert (&dict, "code", "s", code);
  g_autoptr (GVariant) problem = g_variant_ref_sink (g_variant_dict_end (&dict));
  return inf_json_from_variant (problem);
}
