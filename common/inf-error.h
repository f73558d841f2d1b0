#pragma once

#include <glib.h>

/**
 * InfError:
 * @INF_ERROR_FAILED: a failure that no other code describes
 * @INF_ERROR_INVALID: malformed data or arguments
 * @INF_ERROR_NOT_FOUND: the object does not exist
 * @INF_ERROR_EXISTS: the object already exists
 * @INF_ERROR_DENIED: the caller is not authorized (no certificate, revoked, or not its lease)
 * @INF_ERROR_REFUSED: a valid request was declined; the message gives the reason
 * @INF_ERROR_UNREACHABLE: the peer or the local daemon cannot be reached
 * @INF_ERROR_TIMED_OUT: there was no response before the timeout
 * @INF_ERROR_CANCELLED: the caller or the owner cancelled the operation
 * @INF_ERROR_TOO_LARGE: a size or count limit was exceeded
 * @INF_ERROR_EXPIRED: the object is no longer valid
 * @INF_ERROR_NO_HOSTS: there are not enough matching hosts
 * @INF_ERROR_NO_CREDITS: the balance is too low
 * @INF_ERROR_CORRUPT: a hash or signature does not match
 * @INF_ERROR_UNSUPPORTED: this machine or version does not support the operation
 * @INF_ERROR_BAD_DATA: a job's input is not what its program expects
 * @INF_ERROR_JOB_FAILED: the job ran and failed
 * @INF_ERROR_NEEDS_APPROVAL: the operation may lose data, so the user must confirm it
 * @INF_ERROR_DECLINED: the host has ended the lease, or does not allow remote administration
 * @INF_ERROR_BUSY: the request could be granted once other jobs end, or the owner allows it
 *
 * The project's only error domain. A code distinguishes cases that a caller can act on. Details
 * belong in the message, which says what failed, why, and what to do.
 */
typedef enum
{
  INF_ERROR_FAILED,
  INF_ERROR_INVALID,
  INF_ERROR_NOT_FOUND,
  INF_ERROR_EXISTS,
  INF_ERROR_DENIED,
  INF_ERROR_REFUSED,
  INF_ERROR_UNREACHABLE,
  INF_ERROR_TIMED_OUT,
  INF_ERROR_CANCELLED,
  INF_ERROR_TOO_LARGE,
  INF_ERROR_EXPIRED,
  INF_ERROR_NO_HOSTS,
  INF_ERROR_NO_CREDITS,
  INF_ERROR_CORRUPT,
  INF_ERROR_UNSUPPORTED,
  INF_ERROR_BAD_DATA,
  INF_ERROR_JOB_FAILED,
  INF_ERROR_NEEDS_APPROVAL,
  INF_ERROR_DECLINED,
  INF_ERROR_BUSY,
} InfError;

#define INF_N_ERRORS (INF_ERROR_BUSY + 1)
#define INF_ERROR (inf_error_quark ())

GQuark inf_error_quark (void);

void inf_error_set_message (GError **error, InfError code, const char *format, ...)
    G_GNUC_PRINTF (3, 4);
void inf_error_set_from_errno (GError **error, InfError code, const char *format, ...)
    G_GNUC_PRINTF (3, 4);

/* These set an #INF_ERROR and evaluate to %FALSE, for use in a return statement. They are macros so
 * that the compiler knows the value, and doesn't warn about unset outputs on the error path. */
#define inf_error_set(error, code, ...)                                                            \
  G_GNUC_EXTENSION ({                                                                              \
    inf_error_set_message (error, code, __VA_ARGS__);                                              \
    FALSE;                                                                                         \
  })
#define inf_error_set_errno(error, code, ...)                                                      \
  G_GNUC_EXTENSION ({                                                                              \
    inf_error_set_from_errno (error, code, __VA_ARGS__);                                           \
    FALSE;                                                                                         \
  })

InfError inf_error_code_for_read (int error_number);
InfError inf_error_code_for_write (int error_number);
const char *inf_error_code_name (InfError code);
gboolean inf_error_code_parse (const char *name, InfError *ret_code);

gboolean inf_error_is_not_found (const GError *error);
gboolean inf_error_is_refused (const GError *error);
gboolean inf_error_is_unreachable (const GError *error);
gboolean inf_error_is_cancelled (const GError *error);
gboolean inf_error_is_malformed (const GError *error);
