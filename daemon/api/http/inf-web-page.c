#include "common/inf-embedded.h"
#include "daemon/api/http/inf-web-private.h"
#include "libinfinity/views/inf-credits-view.h"
#include "libinfinity/views/inf-file-view.h"
#include "libinfinity/views/inf-job-view.h"
#include "libinfinity/views/inf-lease-view.h"
#include "libinfinity/views/inf-node-view.h"
#include "libinfinity/views/inf-peer-view.h"
#include "libinfinity/views/inf-result-view.h"
#include "libinfinity/views/inf-web-view.h"

#include "common/inf-error.h"
#include "common/inf-json.h"
#include "common/record/inf-record-schema.h"
#include "daemon/api/http/inf-http-body.h"
#include "inf-http-resources.h"

#include <string.h>

#define COOKIE_S (30 * 24 * 3600)
#define HTML_TYPE "text/html; charset=utf-8"

/* The page may load from and connect to this node only, and cannot be embedded in a frame. */
#define POLICY                                                                                     \
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "  \
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

static const struct
{
  const char *name;
  const char *type;
} parts[] = {
  { "page.css", "text/css; charset=utf-8" },
  { "page.js", "text/javascript; charset=utf-8" },
  { "jobs.js", "text/javascript; charset=utf-8" },
  { "table.js", "text/javascript; charset=utf-8" },
  { "icon.svg", "image/svg+xml" },
};

static GBytes *
load (const char *name)
{
  g_autofree char *path = g_strconcat ("/org/infinitygrid/http/", name, NULL);
  GResource *resource = inf_embedded_get (inf_http_get_resource);

  return g_resource_lookup_data (resource, path, G_RESOURCE_LOOKUP_FLAGS_NONE, NULL);
}

static void
send_html (InfHttpCall *call, guint status, GBytes *html)
{
  inf_http_call_set_header (call, "Content-Security-Policy", POLICY);
  inf_http_call_set_header (call, "Referrer-Policy", "no-referrer");
  inf_http_call_respond_text (call, status, HTML_TYPE, html);
}

/* Checks @login against the current login code, and consumes the code if it matches. */
static gboolean
take_login (InfWeb *web, const char *login)
{
  gboolean is_right = web->login && g_str_equal (login, web->login)
                      && g_get_monotonic_time () < web->login_expires_us;

  if (is_right)
    g_clear_pointer (&web->login, g_free);
  return is_right;
}

/* Returns a new Set-Cookie value that lets a browser read as the owner. Other sites cannot send
 * the cookie, and scripts cannot read it. */
static char *
make_cookie (InfWeb *web)
{
  g_autofree char *value
      = inf_web_key_make_cookie (web->key, g_get_real_time () / G_USEC_PER_SEC + COOKIE_S);

  return g_strdup_printf ("infinity=%s; Path=/; Max-Age=%d; SameSite=Strict; HttpOnly%s", value,
                          COOKIE_S, *web->fingerprint ? "; Secure" : "");
}

/* Uses a meta refresh instead of a redirect. After a redirect that started on another site, the
 * browser would not send the new SameSite cookie. The page's script moves the token from the
 * URL fragment to local storage, which other ports cannot read. */
static void
sign_in (InfHttpCall *call, InfWeb *web)
{
  const char *token = inf_web_key_get_page_token (web->key);
  char *html = g_strdup_printf ("<!DOCTYPE html><html lang=\"en\"><title>Infinity</title>"
                                "<link rel=\"icon\" href=\"/page/icon.svg\">"
                                "<meta http-equiv=\"refresh\" content=\"0;url=/#token=%s\">"
                                "<a href=\"/#token=%s\">Continue</a></html>\n",
                                token, token);
  g_autofree char *cookie = make_cookie (web);

  inf_http_call_set_header (call, "Set-Cookie", cookie);
  send_html (call, 200, g_bytes_new_take (html, strlen (html)));
}

/* GET /: the web page for the owner, or sign-in instructions for anyone else */
void
inf_web_handle_page (InfHttpCall *call, InfWeb *web, GError **error)
{
  const char *login = inf_http_call_get_query (call, "login");

  if (login && take_login (web, login))
    sign_in (call, web);
  else if (inf_http_call_get_caller (call) == INF_WEB_CALLER_OWNER)
    send_html (call, 200, load ("page/index.html"));
  else
    send_html (call, 401, load ("page/login.html"));
}

/* GET /page/{part} */
void
inf_web_handle_asset (InfHttpCall *call, InfWeb *web, GError **error)
{
  const char *name = inf_http_call_get_name (call);

  for (guint i = 0; i < G_N_ELEMENTS (parts); i++)
    if (g_str_equal (parts[i].name, name))
      {
        g_autofree char *path = g_strconcat ("page/", name, NULL);
        inf_http_call_respond_text (call, 200, parts[i].type, load (path));
        return;
      }
  inf_error_set (error, INF_ERROR_NOT_FOUND, "no page asset named '%s'", name);
}

/* The schemas that come from field tables. */
static const struct
{
  const char *name;
  const InfRecordType *type;
  gboolean is_request;
} schemas[] = {
  { "Job", &inf_job_view_type },
  { "Plan", &inf_plan_view_type },
  { "Peer", &inf_peer_view_type },
  { "SearchResult", &inf_finding_view_type },
  { "Resource", &inf_resource_view_type },
  { "LiveNode", &inf_live_node_view_type },
  { "Result", &inf_result_view_type },
  { "Credits", &inf_credits_view_type },
  { "Lease", &inf_lease_view_type },
  { "Node", &inf_node_view_type },
  { "DhtEntry", &inf_dht_entry_view_type },
  { "DhtPage", &inf_dht_page_view_type },
  { "ArrayTask", &inf_array_task_view_type },
  { "DhtStats", &inf_dht_stats_view_type },
  { "DhtVersion", &inf_dht_version_view_type },
  { "HealthCheck", &inf_health_check_type, TRUE },
  { "JobExtension", &inf_job_extension_type, TRUE },
  { "JobLimits", &inf_job_limits_type, TRUE },
  { "JobSpec", &inf_job_spec_request_type, TRUE },
  { "Registration", &inf_registration_type, TRUE },
};

/* GET /api/openapi.json */
void
inf_web_handle_openapi (InfHttpCall *call, InfWeb *web, GError **error)
{
  g_autoptr (GBytes) resource = load ("openapi.json");
  g_autoptr (JsonNode) root = json_from_string (g_bytes_get_data (resource, NULL), NULL);
  JsonObject *components
      = json_object_get_object_member (json_node_get_object (root), "components");

  for (guint i = 0; i < G_N_ELEMENTS (schemas); i++)
    json_object_set_object_member (json_object_get_object_member (components, "schemas"),
                                   schemas[i].name,
                                   inf_record_schema_new (schemas[i].type, schemas[i].is_request));
  char *text = inf_json_format (root, TRUE);
  inf_http_call_respond_text (call, 200, "application/json",
                              g_bytes_new_take (text, strlen (text)));
}
