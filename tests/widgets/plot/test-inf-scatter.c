#include "widgets/plot/inf-scatter.h"

#include <math.h>

static const double rates[] = { 0.001, 0.01, 0.1, 0, 1 };
static const double losses[] = { 3, 2, 1, 5, NAN };

static InfScatter *
plot (gboolean is_logarithmic)
{
  return inf_scatter_new (&(InfScatterColumn){ "rate", rates, is_logarithmic },
                          &(InfScatterColumn){ "loss", losses }, G_N_ELEMENTS (rates));
}

/* Returns: the leftmost pixel that finds @row, or -1 */
static int
locate (const InfScatter *scatter, guint row)
{
  PangoFontDescription *font = pango_font_description_from_string ("Sans 9");
  const InfScatterStyle style = { .width = 400, .height = 200, .font = font };
  int left = -1;

  for (int x = 0; left < 0 && x < style.width; x += 4)
    for (int y = 0; y < style.height; y += 8)
      {
        guint found;

        if (inf_scatter_find_row (scatter, &style, x, y, &found) && found == row)
          left = x;
      }
  pango_font_description_free (font);
  return left;
}

static void
test_logarithmic_axis (void)
{
  InfScatter *linear = plot (FALSE), *logarithmic = plot (TRUE);

  g_assert_cmpuint (inf_scatter_count_omitted (linear), ==, 0);
  g_assert_cmpuint (inf_scatter_count_omitted (logarithmic), ==, 1);
  g_assert_cmpint (locate (linear, 3), >, 0);
  g_assert_cmpint (locate (logarithmic, 3), ==, -1);

  int first_step = locate (logarithmic, 1) - locate (logarithmic, 0);
  int second_step = locate (logarithmic, 2) - locate (logarithmic, 1);
  g_assert_cmpint (first_step, >, 80);
  g_assert_cmpint (ABS (first_step - second_step), <=, 8);
  inf_scatter_free (linear);
  inf_scatter_free (logarithmic);
}

static void
test_pictures_of_any_numbers (void)
{
  static const double extremes[] = { 5e-324, 1.7e308, -1.7e308, 0, INFINITY, NAN, 1 };
  PangoFontDescription *font = pango_font_description_from_string ("Sans 9");
  double values[3000];

  for (guint kind = 0; kind < 2 * G_N_ELEMENTS (extremes); kind++)
    {
      const InfScatterColumn column = { "x", values, kind % 2 };

      for (guint i = 0; i < G_N_ELEMENTS (values); i++)
        values[i] = extremes[i % 2 ? kind / 2 : (kind / 2 + 1) % G_N_ELEMENTS (extremes)];
      InfScatter *scatter = inf_scatter_new (&column, &column, G_N_ELEMENTS (values));
      g_autoptr (GBytes) png = inf_scatter_render_png (scatter, font);
      g_assert_cmpmem (g_bytes_get_data (png, NULL), 4, "\x89PNG", 4);
      inf_scatter_free (scatter);
    }
  pango_font_description_free (font);
}

/* LeakSanitizer calls this. It cannot follow the offsets that Fontconfig stores as pointers. */
__attribute__ ((visibility ("default"))) const char *__lsan_default_suppressions (void);

const char *
__lsan_default_suppressions (void)
{
  return "leak:libfontconfig";
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/scatter/logarithmic-axis", test_logarithmic_axis);
  g_test_add_func ("/scatter/pictures-of-any-numbers", test_pictures_of_any_numbers);
  return g_test_run ();
}
