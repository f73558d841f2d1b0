#include "cli/inf-grid-graph.h"

#include "common/inf-quantity.h"
#include "cli/inf-text.h"
#include "common/record/inf-record-json.h"

#define LOSSY_PERMILLE 50

/* The measurements taken by one end of an edge; -1 means unknown. */
typedef struct
{
  gint64 rtt_us;
  gint32 loss_permille;
} Measurement;

/* An edge between two peers. @first and @second are their ids, in sorted order. */
typedef struct
{
  const char *first;
  const char *second;
  Measurement by_first;
  Measurement by_second;
  gboolean is_both_known;
} Edge;

struct _InfGridGraph
{
  GPtrArray *peers;      /* of InfPeerView, which own the ids of the edges */
  GPtrArray *edges;      /* of Edge, sorted by @first, then @second */
  GHashTable *edge_keys; /* "first second" -> Edge */
};

static const InfField edge_fields[] = {
  { "a", INF_STRING (Edge, first) },
  { "b", INF_STRING (Edge, second) },
  { "a-rtt-us", INF_INT64 (Edge, by_first.rtt_us) },
  { "a-loss-permille", INF_INT32 (Edge, by_first.loss_permille) },
  { "b-rtt-us", INF_INT64 (Edge, by_second.rtt_us) },
  { "b-loss-permille", INF_INT32 (Edge, by_second.loss_permille) },
  { "both-known", INF_BOOLEAN (Edge, is_both_known) },
};
static const InfRecordType edge_type
    = { "edge", INF_FIELDS (Edge, edge_fields), INF_RECORD_DICTIONARY };

static const InfField graph_fields[] = {
  { "peers", INF_LIST (InfGridGraph, peers, inf_peer_view_type) },
  { "edges", INF_LIST (InfGridGraph, edges, edge_type) },
};
static const InfRecordType graph_type
    = { "graph", INF_FIELDS (InfGridGraph, graph_fields), INF_RECORD_DICTIONARY };

static Edge *
ensure_edge (InfGridGraph *graph, const char *a, const char *b)
{
  gboolean is_ordered = g_strcmp0 (a, b) < 0;
  g_autofree char *key = g_strdup_printf ("%s %s", is_ordered ? a : b, is_ordered ? b : a);
  Edge *edge = g_hash_table_lookup (graph->edge_keys, key);

  if (edge)
    return edge;
  edge = g_new0 (Edge, 1);
  edge->first = is_ordered ? a : b;
  edge->second = is_ordered ? b : a;
  edge->by_first = edge->by_second = (Measurement){ -1, -1 };
  g_ptr_array_add (graph->edges, edge);
  g_hash_table_insert (graph->edge_keys, g_steal_pointer (&key), edge);
  return edge;
}

static void
add_measurement (InfGridGraph *graph, const char *by, const char *of, gint64 rtt_us,
                 gint32 loss_permille)
{
  const Measurement measurement = { rtt_us, loss_permille };

  if (g_str_equal (by, of))
    return;
  Edge *edge = ensure_edge (graph, by, of);
  if (g_str_equal (edge->first, by))
    edge->by_first = measurement;
  else
    edge->by_second = measurement;
  edge->is_both_known = edge->by_first.rtt_us >= 0 && edge->by_second.rtt_us >= 0;
}

/* Adds this node's own round-trip times and loss rates. They are newer and more complete than
 * the neighbor list that it announces to peers. */
static void
add_own_measurements (InfGridGraph *graph, const char *self)
{
  for (guint i = 0; i < graph->peers->len; i++)
    {
      const InfPeerView *peer = graph->peers->pdata[i];
      if (peer->rtt_us > 0)
        add_measurement (graph, self, peer->id, peer->rtt_us, peer->loss_permille);
    }
}

static int
compare_edges (gconstpointer a, gconstpointer b)
{
  const Edge *first = *(Edge *const *)a, *second = *(Edge *const *)b;
  int order = g_strcmp0 (first->first, second->first);

  return order ? order : g_strcmp0 (first->second, second->second);
}

/**
 * inf_grid_graph_new:
 * @peers: (transfer none) (element-type InfPeerView): all known peers
 *
 * Returns: (transfer full): the graph; its edges do not depend on the order of @peers
 */
InfGridGraph *
inf_grid_graph_new (GPtrArray *peers)
{
  const char *self = NULL;
  InfGridGraph *graph = g_new0 (InfGridGraph, 1);

  graph->peers = g_ptr_array_ref (peers);
  graph->edges = g_ptr_array_new_with_free_func (g_free);
  graph->edge_keys = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerView *peer = peers->pdata[i];
      for (guint j = 0; j < peer->neighbors->len; j++)
        {
          const InfNeighborView *neighbor = peer->neighbors->pdata[j];
          add_measurement (graph, peer->id, neighbor->id, neighbor->rtt_us,
                           neighbor->loss_permille);
        }
      if (peer->state == INF_PEER_STATUS_SELF)
        self = peer->id;
    }
  if (self)
    add_own_measurements (graph, self);
  g_ptr_array_sort (graph->edges, compare_edges);
  return graph;
}

void
inf_grid_graph_free (InfGridGraph *graph)
{
  if (!graph)
    return;
  g_ptr_array_unref (graph->peers);
  g_ptr_array_unref (graph->edges);
  g_hash_table_unref (graph->edge_keys);
  g_free (graph);
}

/* Appends @text as a quoted DOT string, escaping quotes and unprintable characters. */
static void
append_quoted (GString *out, const char *text)
{
  g_autofree char *safe = inf_text_make_safe (text);

  g_string_append_c (out, '"');
  for (const char *c = safe; *c; c++)
    {
      if (*c == '"' || *c == '\\')
        g_string_append_c (out, '\\');
      g_string_append_c (out, *c);
    }
  g_string_append_c (out, '"');
}

static void
append_dot_node (GString *out, const InfPeerView *peer)
{
  static const char *const styles[] = {
    [INF_PEER_STATUS_ALIVE] = "color=black",
    [INF_PEER_STATUS_SELF] = "penwidth=2",
    [INF_PEER_STATUS_RECLAIMED] = "color=blue",
    [INF_PEER_STATUS_SUSPECT] = "color=orange",
    [INF_PEER_STATUS_AWAY] = "style=dashed, color=blue",
    [INF_PEER_STATUS_DEAD] = "style=dashed, color=red",
    [INF_PEER_STATUS_LEFT] = "style=dashed, color=gray",
  };
  g_autofree char *label
      = g_strdup_printf ("%s (%s) %u/%u", peer->name, inf_peer_status_names[peer->state],
                         peer->slots_free, peer->slots_total);

  g_string_append (out, "  ");
  append_quoted (out, peer->id);
  g_string_append (out, " [label=");
  append_quoted (out, label);
  g_string_append_printf (out, ", %s];\n", styles[peer->state]);
}

static char *
format_measurement (const Measurement *measurement)
{
  if (measurement->rtt_us < 0)
    return g_strdup ("unknown");
  g_autofree char *rtt = inf_quantity_format_duration (measurement->rtt_us);
  if (measurement->loss_permille < 0)
    return g_steal_pointer (&rtt);
  return g_strdup_printf ("%s, %.1f%% lost", rtt, measurement->loss_permille / 10.0);
}

/* Appends an edge, labeling each end with the measurements taken there. */
static void
append_dot_edge (GString *out, const Edge *edge)
{
  gint32 loss = MAX (edge->by_first.loss_permille, edge->by_second.loss_permille);
  g_autofree char *by_first = format_measurement (&edge->by_first);
  g_autofree char *by_second = format_measurement (&edge->by_second);

  g_string_append (out, "  ");
  append_quoted (out, edge->first);
  g_string_append (out, " -- ");
  append_quoted (out, edge->second);
  g_string_append (out, " [taillabel=");
  append_quoted (out, by_first);
  g_string_append (out, ", headlabel=");
  append_quoted (out, by_second);
  g_string_append_printf (out, ", style=%s, color=%s];\n", edge->is_both_known ? "solid" : "dashed",
                          loss >= LOSSY_PERMILLE ? "red" : "gray");
}

/* Appends the nodes that appear as neighbors but are no longer in the peer list. */
static void
append_dot_strangers (GString *out, const InfGridGraph *graph)
{
  g_autoptr (GHashTable) known = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; i < graph->peers->len; i++)
    g_hash_table_add (known, g_strdup (((InfPeerView *)graph->peers->pdata[i])->id));
  for (guint i = 0; i < graph->edges->len; i++)
    {
      const Edge *edge = g_ptr_array_index (graph->edges, i);
      const char *ends[] = { edge->first, edge->second };
      for (guint j = 0; j < G_N_ELEMENTS (ends); j++)
        {
          if (!g_hash_table_add (known, g_strdup (ends[j])))
            continue;
          g_autofree char *label = g_strdup_printf ("%.10s (unknown)", ends[j]);
          g_string_append (out, "  ");
          append_quoted (out, ends[j]);
          g_string_append (out, " [label=");
          append_quoted (out, label);
          g_string_append (out, ", style=dotted];\n");
        }
    }
}

/**
 * inf_grid_graph_to_dot:
 *
 * Returns: (transfer full): the graph in Graphviz's DOT language
 */
char *
inf_grid_graph_to_dot (const InfGridGraph *graph)
{
  GString *out = g_string_new ("graph grid {\n"
                               "  layout=neato;\n"
                               "  overlap=false;\n"
                               "  node [shape=box];\n"
                               "  edge [fontsize=8];\n");

  for (guint i = 0; i < graph->peers->len; i++)
    append_dot_node (out, graph->peers->pdata[i]);
  append_dot_strangers (out, graph);
  for (guint i = 0; i < graph->edges->len; i++)
    append_dot_edge (out, g_ptr_array_index (graph->edges, i));
  g_string_append (out, "}\n");
  return g_string_free (out, FALSE);
}

/* Returns: (transfer full): a JSON object with the arrays "peers" and "edges" */
char *
inf_grid_graph_to_json (const InfGridGraph *graph)
{
  g_autoptr (GVariant) value = g_variant_ref_sink (inf_record_to_variant (&graph_type, graph));

  return inf_record_json_write (&graph_type, value);
}
