#include "client-app/results/inf-result-words.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* Results in words, without a display. */

/* @mark: as Results1.Verify says it; what it never said counts for unchecked */
InfOutputMark
inf_result_words_parse_mark (const char *mark)
{
  if (g_str_equal (mark, "verified"))
    return INF_OUTPUT_VERIFIED;
  if (g_str_equal (mark, "changed"))
    return INF_OUTPUT_CHANGED;
  if (g_str_equal (mark, "missing"))
    return INF_OUTPUT_MISSING;
  return INF_OUTPUT_UNCHECKED;
}

/* Returns: (nullable): an icon's name */
const char *
inf_result_words_mark_icon (InfOutputMark mark)
{
  switch (mark)
    {
    case INF_OUTPUT_VERIFIED:
      return "emblem-ok-symbolic";
    case INF_OUTPUT_CHANGED:
    case INF_OUTPUT_MISSING:
      return "dialog-warning-symbolic";
    case INF_OUTPUT_UNCHECKED:
    case INF_OUTPUT_CHECKING:
    default:
      return NULL;
    }
}

/* Returns: (nullable): how its icon is colored */
const char *
inf_result_words_mark_class (InfOutputMark mark)
{
  switch (mark)
    {
    case INF_OUTPUT_VERIFIED:
      return "success";
    case INF_OUTPUT_CHANGED:
      return "error";
    case INF_OUTPUT_MISSING:
      return "warning";
    case INF_OUTPUT_UNCHECKED:
    case INF_OUTPUT_CHECKING:
    default:
      return NULL;
    }
}

/* Returns: (transfer full): what a mark means */
char *
inf_result_words_mark (InfOutputMark mark)
{
  switch (mark)
    {
    case INF_OUTPUT_CHECKING:
      return g_strdup (_ ("Verifying…"));
    case INF_OUTPUT_VERIFIED:
      return g_strdup (_ ("Verified"));
    case INF_OUTPUT_CHANGED:
      return g_strdup (_ ("Checksum mismatch"));
    case INF_OUTPUT_MISSING:
      return g_strdup (_ ("Missing"));
    case INF_OUTPUT_UNCHECKED:
    default:
      return g_strdup (_ ("Not verified"));
    }
}

/* Returns: (transfer full): "3 files, 1.5 MiB" */
char *
inf_result_words_files (guint n_files, guint64 size_bytes)
{
  g_autofree char *size = inf_ui_format_size (size_bytes);

  if (!n_files)
    return g_strdup (_ ("No files"));
  /* Translators: number of files, total size */
  return g_strdup_printf (ngettext ("%u file, %s", "%u files, %s", n_files), n_files, size);
}

/* @first: (nullable): one of the @n_missing files that did not come here, and why
 *
 * Returns: (transfer full): why a result is not complete */
char *
inf_result_words_incomplete (guint64 n_missing, const char *first)
{
  guint n = (guint)MIN (n_missing, G_MAXUINT);

  if (!n)
    return g_strdup (_ ("The job did not finish, so its output may be incomplete."));
  /* Translators: %s is a file name and the reason for the failure */
  return g_strdup_printf (ngettext ("%u output file could not be downloaded. %s",
                                    "%u output files could not be downloaded. %s", n),
                          n, first ? first : "");
}

/**
 * inf_result_words_export:
 * @report: `a{sv}`, the reply to `Results1.Export`
 *
 * Returns: (transfer full) (nullable): the files that were replaced or left out, a paragraph for
 *   each reason; %NULL if there are none
 */
char *
inf_result_words_export (GVariant *report)
{
  static const struct
  {
    const char *key;
    const char *heading;
  } lists[] = {
    { "conflicts", N_ ("Different files with these names already exist:") },
    { "protected", N_ ("These programs or scripts already exist and were not replaced:") },
    { "blocked", N_ ("These files conflict with an existing link, folder, or file:") },
    { "failed", N_ ("These files could not be written:") },
    { "withheld", N_ ("For safety, hidden files, links, and names such as “-rf” are not saved to "
                      "an existing folder. These files remain in the result:") },
    { "not-executable", N_ ("These files were saved without execute permission:") },
    { "replaced", N_ ("The job modified these input files. The originals are in the result’s "
                      "“replaced-inputs” folder:") },
  };
  const guint max_listed = 5;
  g_autoptr (GString) text = g_string_new (NULL);

  for (guint i = 0; i < G_N_ELEMENTS (lists); i++)
    {
      g_autofree const char **paths = NULL;

      if (!g_variant_lookup (report, lists[i].key, "^a&s", &paths) || !paths[0])
        continue;
      guint n_paths = g_strv_length ((char **)paths);
      g_string_append_printf (text, "%s%s", text->len > 0 ? "\n\n" : "", _ (lists[i].heading));
      for (guint k = 0; k < MIN (n_paths, max_listed); k++)
        g_string_append_printf (text, "\n%s", paths[k]);
      if (n_paths <= max_listed)
        continue;
      g_string_append_c (text, '\n');
      g_string_append_printf (text, ngettext ("and %u more", "and %u more", n_paths - max_listed),
                              n_paths - max_listed);
    }
  return text->len > 0 ? g_strdup (text->str) : NULL;
}

/**
 * inf_result_words_verdict:
 * @marks: (array length=n_marks): what is known of each output
 * @n_marks: how many there are
 *
 * Returns: (transfer full): what is known of all of them together, in a sentence
 */
char *
inf_result_words_verdict (const InfOutputMark *marks, guint n_marks)
{
  guint n_of[INF_OUTPUT_MISSING + 1] = { 0 };
  guint n_wrong;

  for (guint i = 0; i < n_marks; i++)
    n_of[marks[i]]++;
  n_wrong = n_of[INF_OUTPUT_CHANGED] + n_of[INF_OUTPUT_MISSING];
  if (n_of[INF_OUTPUT_CHECKING])
    return g_strdup (_ ("Verifying checksums…"));
  if (n_wrong)
    return g_strdup_printf (ngettext ("%u file is missing or has been modified",
                                      "%u files are missing or have been modified", n_wrong),
                            n_wrong);
  if (!n_marks)
    return g_strdup (_ ("The job produced no output files"));
  if (n_of[INF_OUTPUT_UNCHECKED])
    return g_strdup (_ ("Checksums not verified yet"));
  return g_strdup (_ ("All checksums match"));
}

/* Returns: (transfer full): "just now", "3 hours ago", a date when it is longer than a week, "" for
 * 0 */
char *
inf_result_words_when (gint64 unix_us, gint64 now_unix_us)
{
  gint64 ago_us = MAX (now_unix_us - unix_us, 0);
  g_autoptr (GDateTime) when = NULL;

  if (unix_us <= 0)
    return g_strdup ("");
  if (ago_us < 7 * G_TIME_SPAN_DAY)
    return inf_ui_format_age (ago_us / 1000);
  when = g_date_time_new_from_unix_local (unix_us / G_USEC_PER_SEC);
  return when ? g_date_time_format (when, "%x") : g_strdup ("");
}

/**
 * inf_result_words_archive_name:
 * @name: of a result; the person's own words
 * @ending: such as ".zip"
 *
 * Returns: (transfer full): a file name to suggest
 */
char *
inf_result_words_archive_name (const char *name, const char *ending)
{
  g_autofree char *plain = g_strdup (name);

  g_strdelimit (plain, "/\\", '-');
  return g_strconcat (*plain == '.' ? "result" : "", plain, ending, NULL);
}
