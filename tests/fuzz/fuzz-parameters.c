#include "common/inf-parameter-text.h"
#include "common/inf-text-file.h"
#include "libinfinity/spec/inf-array-parameters.h"
#include "libinfinity/spec/inf-row-file.h"
#include "libinfinity/spec/inf-sweep.h"

#include <stdint.h>

/* Reads the input as a table, as a sweep with one parameter on each line, and as a task's value. */

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

/* A host must decode exactly what the submitter has encoded. */
static void
check_value (const char *value)
{
  g_autofree char *decoded = g_strdup (value);
  InfParameters parameters;

  inf_parameter_text_split (decoded, &parameters);
  g_autofree char *encoded = inf_parameter_text_join (&parameters);
  g_assert_cmpstr (encoded, ==, value);
}

int
LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
  g_autofree char *text = size > 0 ? inf_text_file_decode ((const char *)data, size, NULL) : NULL;
  const char *const words[] = { "{name}", "{a}/{b c}", "{mass}", NULL };

  if (!text)
    return 0;
  g_autoptr (GPtrArray) rows = inf_row_file_parse ("t.csv", text, words, NULL);
  for (guint i = 0; rows && i < rows->len; i++)
    check_value (rows->pdata[i]);

  g_auto (GStrv) sweep = g_strsplit (text, "\n", -1);
  g_autofree char *combination = inf_sweep_dup_value (sweep, 1);
  if (combination)
    check_value (combination);
  g_free (inf_array_parameters_expand (text, text, 1));
  return 0;
}
