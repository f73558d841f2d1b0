#include "client-app/reports/inf-ping-matrix.h"

#include "common/inf-json.h"

#define MAX_NAME_CHARS 64
/* Valid range of times (seconds) and sizes (bytes). It keeps their quotients finite. */
#define MIN_NUMBER 1e-9
#define MAX_NUMBER 1e9

static JsonArray *
get_array (JsonObject *object, const char *name)
{
  JsonNode *node = json_object_get_member (object, name);

  return node && JSON_NODE_HOLDS_ARRAY (node) ? json_node_get_array (node) : NULL;
}

static JsonArray *
get_array_of_pair (JsonArray *pairs, guint index, const char *name)
{
  JsonNode *pair = json_array_get_element (pairs, index);

  return JSON_NODE_HOLDS_OBJECT (pair) ? get_array (json_node_get_object (pair), name) : NULL;
}

/* Returns a negative value if the element is missing, not a number, or too large. */
static double
get_number (JsonArray *array, guint index)
{
  if (!array || index >= json_array_get_length (array))
    return -1;
  JsonNode *node = json_array_get_element (array, index);
  GType type = json_node_get_value_type (node);
  double number = type == G_TYPE_INT64 || type == G_TYPE_DOUBLE ? json_node_get_double (node) : -1;
  return number <= MAX_NUMBER ? number : -1;
}

/* Returns an array that maps each rank to its host index (guint), or %NULL on invalid input. */
static GArray *
read_hosts (InfPingMatrix *self, JsonArray *names)
{
  g_autoptr (GArray) by_rank = g_array_new (FALSE, FALSE, sizeof (guint));

  for (guint rank = 0; rank < json_array_get_length (names); rank++)
    {
      g_autofree char *name
          = inf_json_dup_text (json_array_get_element (names, rank), MAX_NAME_CHARS);
      guint host;

      if (!name)
        return NULL;
      if (!g_ptr_array_find_with_equal_func (self->hosts, name, g_str_equal, &host))
        {
          host = self->hosts->len;
          self->is_truncated = host == INF_PING_MATRIX_MAX_HOSTS;
          if (!self->is_truncated)
            g_ptr_array_add (self->hosts, g_steal_pointer (&name));
        }
      g_array_append_val (by_rank, host);
    }
  return g_steal_pointer (&by_rank);
}

/* Returns whether every pair has a time for the message size at @index. */
static gboolean
read_times (JsonArray *pairs, JsonArray *sizes, guint index, GArray *hosts, InfPingTimes *ret)
{
  InfPingTimes times = { .size_bytes = (guint64)MAX (get_number (sizes, index), 0) };

  if (times.size_bytes == 0)
    return FALSE;
  for (guint i = 0; i < json_array_get_length (pairs); i++)
    {
      JsonArray *ranks = get_array_of_pair (pairs, i, "ranks");
      double first = get_number (ranks, 0), second = get_number (ranks, 1);
      double time_s = get_number (get_array_of_pair (pairs, i, "round_trip_s"), index);

      if (MIN (first, second) < 0 || MAX (first, second) >= hosts->len || time_s < MIN_NUMBER)
        return FALSE;
      guint a = g_array_index (hosts, guint, (guint)first);
      guint b = g_array_index (hosts, guint, (guint)second);
      if (MAX (a, b) < INF_PING_MATRIX_MAX_HOSTS && time_s > times.round_trip_s[a][b])
        times.round_trip_s[a][b] = times.round_trip_s[b][a] = time_s;
    }
  for (guint a = 0; a < INF_PING_MATRIX_MAX_HOSTS; a++)
    for (guint b = 0; b < a; b++)
      {
        double time_s = times.round_trip_s[a][b];
        if (time_s > 0 && (times.best_s == 0 || time_s < times.best_s))
          times.best_s = time_s;
      }
  *ret = times;
  return TRUE;
}

/**
 * inf_ping_matrix_parse:
 * @text: (array length=size_bytes): the contents of an untrusted `ping.json`
 *
 * Returns: (transfer full) (nullable): %NULL if the format is invalid or there are no pairs
 */
InfPingMatrix *
inf_ping_matrix_parse (const char *text, gsize size_bytes)
{
  g_autoptr (JsonObject) report = inf_json_parse_object (text, size_bytes);

  if (!report)
    return NULL;
  JsonArray *names = get_array (report, "hosts"), *pairs = get_array (report, "pairs");
  JsonArray *sizes = get_array (report, "sizes_bytes");
  if (!names || !pairs || json_array_get_length (pairs) == 0)
    return NULL;

  g_autoptr (InfPingMatrix) matrix = g_new0 (InfPingMatrix, 1);
  matrix->hosts = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GArray) hosts = read_hosts (matrix, names);
  if (!hosts || !read_times (pairs, sizes, 0, hosts, &matrix->shortest))
    return NULL;
  for (guint index = 0; read_times (pairs, sizes, index, hosts, &matrix->longest); index++)
    ;
  return g_steal_pointer (&matrix);
}

void
inf_ping_matrix_free (InfPingMatrix *matrix)
{
  g_ptr_array_unref (matrix->hosts);
  g_free (matrix);
}
