#include "tasks/inf-builtin-error.h"

#include <stdarg.h>
#include <stdio.h>

/**
 * inf_builtin_error_set:
 * @format: one line without a newline
 *
 * Sets @error, unless it is set already: the first failure is the one to report.
 *
 * Returns: false, so that a caller can set an error and fail in one statement
 */
bool
inf_builtin_error_set (InfBuiltinError *error, InfBuiltinStatus status, const char *format, ...)
{
  va_list arguments;

  if (error->status != INF_BUILTIN_OK)
    return false;
  error->status = status;
  va_start (arguments, format);
  vsnprintf (error->message, sizeof error->message, format, arguments);
  va_end (arguments);
  return false;
}
