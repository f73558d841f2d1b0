#include "tasks/fetch/inf-http-head.h"

#include <glib.h>
#include <stdlib.h>

static void
check (const char *text, const char *expected)
{
  InfHttpHead head = { .text = NULL };
  char *written = NULL;
  size_t size_bytes;
  FILE *file = open_memstream (&written, &size_bytes);

  for (const char *next; *text; text = next)
    {
      next = strchr (text, '\n') + 1;
      g_assert_true (inf_http_head_add_line (&head, text, (gsize)(next - text)));
    }
  inf_http_head_write_json (&head, file);
  fclose (file);
  g_assert_cmpstr (written, ==, expected);
  free (written);
  inf_http_head_clear (&head);
}

static void
test_json (void)
{
  check ("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nSet-Cookie: a:b\r\nSET-cookie:c \r\n"
         " folded: no header\r\nnonsense\r\nX: \"\xfc\"\r\n\r\nTrailer: later\r\n",
         "[[\"set-cookie\", \"a:b\"], [\"set-cookie\", \"c\"], [\"x\", \"\\\"ü\\\"\"]]");
  check ("", "[]");
}

static void
test_is_bounded (void)
{
  InfHttpHead head = { .text = NULL };
  gsize n = 0;

  while (inf_http_head_add_line (&head, "X: 1234\r\n", 9))
    n += 9;
  g_assert_cmpuint (n, <=, INF_HTTP_HEAD_MAX_BYTES);
  g_assert_cmpuint (n, >, INF_HTTP_HEAD_MAX_BYTES - 9);
  inf_http_head_clear (&head);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/http-head/json", test_json);
  g_test_add_func ("/http-head/is-bounded", test_is_bounded);
  return g_test_run ();
}
