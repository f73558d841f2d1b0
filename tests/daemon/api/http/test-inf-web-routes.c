#include "daemon/api/http/inf-web-private.h"

#include <json-glib/json-glib.h>

/* Returns the OpenAPI entry for a route (transfer none). OpenAPI has no {+name} syntax. */
static JsonObject *
find_operation (JsonObject *paths, const InfHttpRoute *route)
{
  g_autofree char *key = g_ascii_strdown (route->method, -1);
  g_autoptr (GString) path = g_string_new (route->path);

  g_string_replace (path, "{+", "{", 0);
  return json_object_has_member (paths, path->str)
                 && json_object_has_member (json_object_get_object_member (paths, path->str), key)
             ? json_object_get_object_member (json_object_get_object_member (paths, path->str), key)
             : NULL;
}

static guint
count_operations (JsonObject *paths)
{
  g_autoptr (GList) operations = json_object_get_values (paths);
  guint n_operations = 0;

  for (const GList *link = operations; link; link = link->next)
    n_operations += json_object_get_size (json_node_get_object (link->data));
  return n_operations;
}

/* Returns the root object of openapi.json, which @parser owns. */
static JsonObject *
load_description (JsonParser *parser)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) text = g_resources_lookup_data ("/org/infinitygrid/http/openapi.json",
                                                     G_RESOURCE_LOOKUP_FLAGS_NONE, &error);
  gsize size_bytes;

  g_assert_no_error (error);
  const char *json = g_bytes_get_data (text, &size_bytes);
  json_parser_load_from_data (parser, json, (gssize)size_bytes, &error);
  g_assert_no_error (error);
  return json_node_get_object (json_parser_get_root (parser));
}

/* openapi.json describes exactly the existing routes, and marks the public ones correctly. */
static void
test_all_are_described (void)
{
  g_autoptr (JsonParser) parser = json_parser_new ();
  JsonObject *paths = json_object_get_object_member (load_description (parser), "paths");
  guint n_routes = 0;

  for (const InfHttpRoute *route = inf_web_routes; route->path; route++, n_routes++)
    {
      g_test_message ("%s %s", route->method, route->path);
      JsonObject *operation = find_operation (paths, route);
      g_assert_nonnull (operation);
      g_assert_cmpint (json_object_has_member (operation, "security"), ==,
                       route->caller != INF_WEB_CALLER_OWNER);
    }
  g_assert_cmpuint (n_routes, ==, count_operations (paths));
}

/* Code generators name their functions after the operation ids. */
static void
test_operation_ids_are_unique (void)
{
  g_autoptr (JsonParser) parser = json_parser_new ();
  JsonObject *paths = json_object_get_object_member (load_description (parser), "paths");
  g_autoptr (GHashTable) ids = g_hash_table_new (g_str_hash, g_str_equal);

  for (const InfHttpRoute *route = inf_web_routes; route->path; route++)
    {
      const char *id = json_object_get_string_member_with_default (find_operation (paths, route),
                                                                   "operationId", "");
      g_test_message ("%s %s: %s", route->method, route->path, id);
      g_assert_true (g_regex_match_simple ("^[a-z][A-Za-z]+$", id, 0, 0));
      g_assert_true (g_hash_table_add (ids, (gpointer)id));
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/web-routes/all-are-described", test_all_are_described);
  g_test_add_func ("/web-routes/operation-ids-are-unique", test_operation_ids_are_unique);
  return g_test_run ();
}
