#include "libinfinity/views/inf-notice-list-view.h"

#include "common/inf-display.h"
#include "libinfinity/views/inf-cause-code.h"

static const InfField notice_list_fields[] = {
  { "kind", INF_STRING (InfNoticeListView, kind),
    .help = "Which message it is, such as withheld-hidden or changed" },
  { "names", INF_STRV (InfNoticeListView, names), .max = G_MAXINT32,
    .help = "All that the message counts" },
};
const InfRecordType inf_notice_list_view_type
    = { "list of a notice", INF_FIELDS (InfNoticeListView, notice_list_fields) };

static const char *
get_kind (const InfCause *notice)
{
  const InfCauseRow *row = &inf_cause_rows[notice->code];

  if (notice->code == INF_CAUSE_STORED_LIST)
    return notice->other;
  return row->list_kind ?: row->name;
}

/* Adds the paths of @notice. A link is listed with its target. */
static void
add_names (GStrvBuilder *names, const InfCause *notice)
{
  guint n_links = 0;

  for (; notice->paths[n_links] && notice->targets[n_links]; n_links++)
    {
      g_autofree char *target = inf_display_path (notice->targets[n_links]);
      g_autofree char *name = g_strdup_printf ("%s (to %s)", notice->paths[n_links], target);

      g_strv_builder_add (names, name);
    }
  g_strv_builder_addv (names, (const char **)notice->paths + n_links);
}

static char **
list_names (const GPtrArray *notices, const char *kind)
{
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();

  for (guint i = 0; i < notices->len; i++)
    if (g_str_equal (get_kind (notices->pdata[i]), kind))
      add_names (names, notices->pdata[i]);
  return g_strv_builder_end (names);
}

/* @notices: not abridged
 * Returns: (transfer full) (element-type InfNoticeListView): one list for each kind with paths */
GPtrArray *
inf_notice_list_views_new (const GPtrArray *notices)
{
  g_autoptr (GHashTable) kinds = g_hash_table_new (g_str_hash, g_str_equal);
  GPtrArray *lists = inf_record_list_new ();

  for (guint i = 0; i < notices->len; i++)
    {
      const InfCause *notice = notices->pdata[i];
      const char *kind = get_kind (notice);

      if (!notice->paths[0] || g_hash_table_contains (kinds, kind))
        continue;
      g_hash_table_add (kinds, (char *)kind);
      g_auto (GStrv) names = list_names (notices, kind);
      inf_record_list_add (lists, &inf_notice_list_view_type, &(InfNoticeListView){ kind, names });
    }
  return lists;
}

/* @lists: (element-type InfNoticeListView): what an earlier release has stored */
void
inf_notices_add_stored_lists (GPtrArray *notices, const GPtrArray *lists)
{
  for (guint i = 0; i < lists->len; i++)
    {
      const InfNoticeListView *list = lists->pdata[i];

      inf_notices_add (
          notices, &(InfCause){ INF_CAUSE_STORED_LIST, .other = list->kind, .paths = list->names });
    }
}
