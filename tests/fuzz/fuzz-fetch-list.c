#include "tasks/fetch/inf-file-names.h"

#include <glib.h>

/* Each valid URL of a list is handed out exactly once, and has a safe file name. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  InfFetchList list = { .urls = NULL };
  gsize n_taken = 0, n_malformed = 0;

  inf_fetch_list_add_lines (&list, (const char *)data, size_bytes);
  inf_file_names_assign (&list);
  for (gsize i = 0; i < list.n_urls; i++)
    n_malformed += list.urls[i].is_malformed;
  inf_fetch_list_partition (&list, 2, size_bytes % 2, 1);
  for (int rank = 0; rank < 2; rank++)
    for (const InfFetchUrl *url; (url = inf_fetch_list_take (&list, rank)); n_taken++)
      {
        g_assert_true (inf_fetch_is_url (url->text, url->length));
        g_assert_true (g_utf8_validate (url->file_name, -1, NULL));
        g_assert_null (strchr (url->file_name, '/'));
        g_assert_null (strchr (".-", url->file_name[0]));
        inf_fetch_list_release (&list, url->site);
      }
  g_assert_cmpuint (n_taken + n_malformed, ==, list.n_urls);
  inf_fetch_list_clear (&list);
  return 0;
}
