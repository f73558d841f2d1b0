#include "cli/inf-progress.h"

#include "cli/inf-text.h"

#include <string.h>

static void
test_draws_a_bar (void)
{
  g_autofree char *bar = inf_progress_render_bar ("copying", 0.5, "1 MB of 2 MB", 200);
  g_autofree char *plain = inf_progress_render_bar ("hashing", INF_PROGRESS_UNKNOWN, "", 200);

  g_assert_cmpstr (bar, ==, "copying [##########..........]  50%  1 MB of 2 MB");
  g_assert_cmpstr (plain, ==, "hashing");

  g_autofree char *narrow = inf_progress_render_bar (
      "Sending files", 0.5, "to 8 hosts: 215.5 MiB of 431 MiB, 23.8 MiB/s", 79);
  g_assert_cmpstr (narrow, ==,
                   "Sending files [#####.....]  50%  to 8 hosts: 215.5 MiB of 431 MiB, 23.8 MiB/s");
}

static void
test_fits_any_width_and_any_words (void)
{
  for (gsize width = 1; width < 90; width++)
    {
      g_autofree char *bar
          = inf_progress_render_bar ("running", 7, "\x1b[2J日本語日本語日本語", width);
      g_assert_cmpuint (inf_text_get_width (bar), <=, width);
      g_assert_null (strchr (bar, '\x1b'));
    }
}

static void
test_lines_change_with_each_tenth (void)
{
  const struct
  {
    double progress;
    const char *line;
  } cases[] = { { -1, "running" },        { 0.05, "running" },    { 0.1, "running 10%" },
                { 0.199, "running 10%" }, { 0.3, "running 30%" }, { 1, "running 100%" } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *line = inf_progress_render_line ("running", cases[i].progress);
      g_assert_cmpstr (line, ==, cases[i].line);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/progress/draws-a-bar", test_draws_a_bar);
  g_test_add_func ("/progress/fits-any-width-and-any-words", test_fits_any_width_and_any_words);
  g_test_add_func ("/progress/lines-change-with-each-tenth", test_lines_change_with_each_tenth);
  return g_test_run ();
}
