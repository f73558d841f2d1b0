#pragma once

#include <glib.h>

/**
 * InfLockout:
 * @failures: the number of consecutive wrong passphrases
 * @last_unix_us: when the last wrong passphrase was entered
 *
 * Rate limiting for passphrase attempts. It only slows attackers who go through the daemon. An
 * attacker with a copy of the identity file is limited only by Argon2id.
 */
typedef struct
{
  guint failures;
  gint64 last_unix_us;
} InfLockout;

gint64 inf_lockout_get_retry_unix_us (const InfLockout *lockout, gint64 now_unix_us);
gboolean inf_lockout_check (InfLockout *lockout, gint64 now_unix_us, GError **error);
void inf_lockout_fail (InfLockout *lockout, gint64 now_unix_us);

gboolean inf_lockout_load (InfLockout *lockout, const char *state_dir, GError **error);
gboolean inf_lockout_save (const InfLockout *lockout, const char *state_dir, GError **error);
