#include "tasks/inf-option-number.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

/**
 * inf_option_parse_number:
 *
 * Parses @text as an integer from @minimum to @maximum. On failure, sets %INF_BUILTIN_USAGE with a
 * message that names @option.
 */
bool
inf_option_parse_number (const char *option, const char *text, uint64_t minimum, uint64_t maximum,
                         uint64_t *ret_value, InfBuiltinError *error)
{
  char *end;
  uint64_t value;

  errno = 0;
  value = strtoull (text, &end, 10);
  if (errno || *text < '0' || *text > '9' || *end || value < minimum || value > maximum)
    return inf_builtin_error_set (error, INF_BUILTIN_USAGE,
                                  "%s: expected a whole number from %" PRIu64 " to %" PRIu64
                                  ", found '%.40s'",
                                  option, minimum, maximum, text);
  *ret_value = value;
  return true;
}
