#include "tasks/fetch/inf-fetch-list.h"

#include <glib.h>

/* If a URL list is accepted, each of its URLs is handed out exactly once. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  InfFetchList list = { .urls = NULL };
  InfTaskError error = { .status = INF_TASK_OK };
  gsize n_taken = 0;

  inf_fetch_list_add_lines (&list, "list", (const char *)data, size_bytes, &error);
  inf_fetch_list_partition (&list, 2, size_bytes % 2, 1);
  for (int rank = 0; rank < 2; rank++)
    for (const InfFetchUrl *url; (url = inf_fetch_list_take (&list, rank)); n_taken++)
      {
        g_assert_true (inf_fetch_is_url (url->text, url->length));
        inf_fetch_list_release (&list, url->site);
      }
  g_assert_cmpuint (n_taken, ==, list.n_urls);
  inf_fetch_list_clear (&list);
  return 0;
}
