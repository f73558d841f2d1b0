#include "common/inf-text-file.h"

#include "common/inf-error.h"

#define BYTES(literal) literal, sizeof literal - 1

typedef struct
{
  const char *data;
  gsize size_bytes;
  const char *expected;
} Case;

static void
test_all_forms_give_the_same_text (void)
{
  static const Case cases[] = {
    { BYTES (""), "" },
    { BYTES ("\xef\xbb\xbf"), "" },
    { BYTES ("\xff\xfe"), "" },
    { BYTES ("x\n\ny"), "x\n\ny" },
    { BYTES ("x\r\n\r\ny\r\n"), "x\n\ny\n" },
    { BYTES ("x\r\ry\r"), "x\n\ny\n" },
    { BYTES ("\xef\xbb\xbfx\r\né"), "x\né" },
    { BYTES ("\xff\xfex\0\r\0\n\0\xe9\0"), "x\né" },
    { BYTES ("\xfe\xff\0x\0\r\0\n\0\xe9"), "x\né" },
    { BYTES ("\xff\xfe\xac\x20\xac\x20\xac\x20\x3d\xd8\x00\xde"), "€€€\U0001f600" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *text = inf_text_file_decode (cases[i].data, cases[i].size_bytes, NULL);

      g_assert_cmpstr (text, ==, cases[i].expected);
    }
}

static void
test_other_bytes_name_their_line (void)
{
  static const Case cases[] = {
    { BYTES ("x\r\ny\r\xe9\n"), "line 3 " },
    { BYTES ("x\0\n\0"), "line 1 " },
    { BYTES ("\xff\xfex\0\n\0y"), "line 2 " },
    { BYTES ("\xff\xfex\0\n\0\x00\xdey\0"), "line 2 " },
    { BYTES ("\xff\xfe\0\0x\0\0\0"), "line 1 " },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GError) error = NULL;

      g_assert_null (inf_text_file_decode (cases[i].data, cases[i].size_bytes, &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
      g_assert_true (g_str_has_prefix (error->message, cases[i].expected));
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/text-file/all-forms-give-the-same-text", test_all_forms_give_the_same_text);
  g_test_add_func ("/text-file/other-bytes-name-their-line", test_other_bytes_name_their_line);
  return g_test_run ();
}
