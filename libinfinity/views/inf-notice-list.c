#include "libinfinity/views/inf-notice-list.h"

/**
 * inf_notice_lists_add:
 * @lists: (element-type InfNoticeListView): from inf_record_list_new()
 * @kind: the name of the list for scripts
 * @names: (array length=n_names): in any encoding
 *
 * Adds a list, unless it is empty.
 */
void
inf_notice_lists_add (GPtrArray *lists, const char *kind, const char *const *names, guint n_names)
{
  g_auto (GStrv) valid = g_new0 (char *, n_names + 1);
  const InfNoticeListView list = { .kind = kind, .names = valid };

  if (n_names == 0)
    return;
  for (guint i = 0; i < n_names; i++)
    valid[i] = g_utf8_make_valid (names[i], -1);
  inf_record_list_add (lists, &inf_notice_list_view_type, &list);
}

void
inf_notice_lists_add_all (GPtrArray *lists, const GPtrArray *others)
{
  for (guint i = 0; i < others->len; i++)
    g_ptr_array_add (lists, inf_record_ref (others->pdata[i]));
}
