#include "common/inf-environment.h"

#include <string.h>

/**
 * inf_environment_is_variable:
 *
 * Returns: whether the untrusted @text has the form NAME=VALUE, with a valid shell variable name
 */
gboolean
inf_environment_is_variable (const char *text)
{
  gsize length = strspn (text, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "_");

  return length > 0 && text[length] == '=' && !g_ascii_isdigit (*text);
}
