#include "daemon/api/http/inf-http-access.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"

#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>

#define NOW_S 1000
#define SECRET "3hq7d2mmbkzpfw5xnl6vtcyorj4sgaeu3hq7d2mmbkzpfw5xnl6v"

static InfWebCaller
identify (const char *authorization, const char *cookie, char **ret_node)
{
  g_autoptr (InfWebKey) key = inf_web_key_new (SECRET);
  const InfHttpClaims claims
      = { .host = "localhost", .authorization = authorization, .cookie = cookie };

  return inf_http_access_identify (key, &claims, NOW_S, ret_node);
}

static void
test_distinguishes_tokens (void)
{
  g_autoptr (InfWebKey) key = inf_web_key_new (SECRET);
  g_autofree char *token = inf_web_key_make_token (key, "oak", NULL);
  g_autofree char *header = g_strconcat ("Bearer ", token, NULL);
  g_autofree char *node = NULL;
  g_autoptr (GError) error = NULL;

  g_assert_cmpint (identify (header, NULL, &node), ==, INF_WEB_CALLER_NODE);
  g_assert_cmpstr (node, ==, "oak");
  g_assert_cmpint (identify ("Bearer " SECRET, NULL, NULL), ==, INF_WEB_CALLER_OWNER);
  g_assert_cmpint (identify ("Basic " SECRET, NULL, NULL), ==, INF_WEB_CALLER_ANONYMOUS);
  g_assert_cmpint (identify ("Bearer ", NULL, NULL), ==, INF_WEB_CALLER_ANONYMOUS);
  g_assert_cmpint (identify ("Bearer " SECRET "a", NULL, NULL), ==, INF_WEB_CALLER_ANONYMOUS);
  g_assert_null (inf_web_key_make_token (key, "-rf", &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

/* The MAC for one name is not valid for another. */
static void
test_node_token_is_bound_to_its_name (void)
{
  g_autoptr (InfWebKey) key = inf_web_key_new (SECRET);
  g_autofree char *oak = inf_web_key_make_token (key, "oak", NULL);
  g_autofree char *elm = inf_web_key_make_token (key, "elm", NULL);
  g_autofree char *forged
      = g_strdup_printf ("Bearer %.*s%s", (int)(strchr (elm, '.') - elm), elm, strchr (oak, '.'));

  g_assert_cmpint (identify (forged, NULL, NULL), ==, INF_WEB_CALLER_ANONYMOUS);
}

static void
test_page_token_ends_with_its_key (void)
{
  g_autoptr (InfWebKey) key = inf_web_key_new (SECRET);
  g_autoptr (InfWebKey) restarted = inf_web_key_new (SECRET);
  const char *token = inf_web_key_get_page_token (key);

  g_assert_cmpint (inf_web_key_check_token (key, token, NULL), ==, INF_WEB_CALLER_OWNER);
  g_assert_cmpint (inf_web_key_check_token (restarted, token, NULL), ==, INF_WEB_CALLER_ANONYMOUS);
}

static void
test_cookie_expires (void)
{
  g_autoptr (InfWebKey) key = inf_web_key_new (SECRET);
  g_autofree char *fresh = inf_web_key_make_cookie (key, NOW_S + 1);
  g_autofree char *stale = inf_web_key_make_cookie (key, NOW_S);
  g_autofree char *good = g_strdup_printf ("a=b; infinity=%s", fresh);
  g_autofree char *old = g_strdup_printf ("infinity=%s", stale);
  g_autofree char *longer = g_strdup_printf ("infinity=9%s", fresh);

  g_assert_cmpint (identify (NULL, good, NULL), ==, INF_WEB_CALLER_OWNER);
  g_assert_cmpint (identify (NULL, old, NULL), ==, INF_WEB_CALLER_ANONYMOUS);
  g_assert_cmpint (identify (NULL, longer, NULL), ==, INF_WEB_CALLER_ANONYMOUS);
  g_assert_cmpint (identify (NULL, "infinity=", NULL), ==, INF_WEB_CALLER_ANONYMOUS);
}

/* Cross-origin requests and DNS rebinding are refused. */
static void
test_rejects_foreign_origins_and_hosts (void)
{
  g_autoptr (InfWebKey) key = inf_web_key_new (SECRET);
  g_autofree char *own = g_strconcat (inf_web_key_get_host (key), ":7849", NULL);
  g_autofree char *own_origin = g_strconcat ("http://", own, NULL);
  const struct
  {
    const char *host, *origin;
    gboolean is_refused;
  } cases[] = {
    { "127.0.0.1:7849", NULL, FALSE },
    { "[::1]:7849", "http://[::1]:7849", FALSE },
    { "localhost:8000", "http://localhost:8000", FALSE }, /* a port forwarded with ssh -L */
    { own, own_origin, FALSE },
    { "", NULL, TRUE },
    { "[::1", NULL, TRUE },
    { "evil.example:7849", NULL, TRUE },
    { "evil.example:7849", "http://evil.example:7849", TRUE },
    { "127.0.0.1.evil.example", NULL, TRUE },
    { "infinity-other.localhost:7849", NULL, TRUE },
    { "127.0.0.1:7849", "http://evil.example", TRUE },
    { "127.0.0.1:7849", "http://127.0.0.1:9999", TRUE },
    { "127.0.0.1:7849", "null", TRUE },
    { "127.0.0.1:7849", "file://127.0.0.1:7849", TRUE },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      const InfHttpClaims claims = { .host = cases[i].host, .origin = cases[i].origin };
      g_test_message ("%s from %s", cases[i].host, cases[i].origin ? cases[i].origin : "no page");
      g_assert_cmpint (inf_http_access_refuse (key, &claims) != NULL, ==, cases[i].is_refused);
    }
}

static void
test_secret_is_saved_privately (void)
{
  g_autofree char *dir = g_dir_make_tmp ("infinity-web-key-XXXXXX", NULL);
  g_autofree char *path = g_build_filename (dir, "web-token", NULL);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfWebKey) first = inf_web_key_load (dir, &error);
  g_autoptr (InfWebKey) again = inf_web_key_load (dir, &error);
  g_autofree char *token = inf_web_key_make_token (first, NULL, NULL);
  g_autofree char *same = inf_web_key_make_token (again, NULL, NULL);
  struct stat status;

  g_assert_no_error (error);
  g_assert_cmpstr (token, ==, same);
  g_assert_cmpint (stat (path, &status), ==, 0);
  g_assert_cmpint (status.st_mode & 0777, ==, 0600);
  g_assert_true (g_file_set_contents (path, "short\n", -1, NULL));
  g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "*damaged file was moved*");
  g_autoptr (InfWebKey) replaced = inf_web_key_load (dir, &error);
  g_test_assert_expected_messages ();
  g_assert_nonnull (replaced);
  g_assert_true (inf_tree_remove (dir, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/web-key/distinguishes-tokens", test_distinguishes_tokens);
  g_test_add_func ("/web-key/node-token-is-bound-to-its-name",
                   test_node_token_is_bound_to_its_name);
  g_test_add_func ("/web-key/page-token-ends-with-its-key", test_page_token_ends_with_its_key);
  g_test_add_func ("/web-key/cookie-expires", test_cookie_expires);
  g_test_add_func ("/web-key/rejects-foreign-origins-and-hosts",
                   test_rejects_foreign_origins_and_hosts);
  g_test_add_func ("/web-key/secret-is-saved-privately", test_secret_is_saved_privately);
  return g_test_run ();
}
