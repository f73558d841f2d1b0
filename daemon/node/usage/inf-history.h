#pragma once

#include "daemon/node/usage/inf-sample.h"
#include "libinfinity/views/inf-cause.h"

#include <glib.h>

/**
 * InfHistory:
 *
 * The usage history in `history.db`: one sample per minute for a week, past leases and remote
 * changes. It is only used for display.
 */
typedef struct _InfHistory InfHistory;

#define INF_HISTORY_MAX_LEASES 5000
#define INF_HISTORY_MAX_LISTED 1000

/**
 * InfPastLease:
 * @id: the lease id
 * @job: the submitter's job id
 * @submitter: the submitter's peer id
 * @submitter_name: the submitter's name at the time of the lease
 * @end_cause: (nullable): why this host ended the lease
 * @since_unix_us: when the lease was signed
 * @ended_unix_us: when the lease's last process exited
 * @price_ucredits: the lease's rate per second, in micro-credits
 * @earned_ucredits: the total earned, in micro-credits
 * @closed_ucredits: the part that an array's closed leases earned; the others survive a restart
 * @is_running: whether the lease is still running, so that the record is only kept in case of a
 *   crash; see inf_history_put_lease()
 */
typedef struct
{
  char *id;
  char *job;
  char *submitter;
  char *submitter_name;
  char *job_name; /* may be empty or NULL */
  char *program;
  InfCause *end_cause;
  guint slots;
  gint64 since_unix_us;
  gint64 ended_unix_us;
  guint64 price_ucredits;
  guint64 earned_ucredits;
  guint64 closed_ucredits;
  gboolean is_running;
} InfPastLease;

InfHistory *inf_history_open (const char *path, GError **error);
void inf_history_close (InfHistory *history);

gboolean inf_history_add_sample (InfHistory *history, const InfSample *sample, GError **error);
GArray *inf_history_list_samples (InfHistory *history, gint64 since_unix_us, GError **error);
gboolean inf_history_put_lease (InfHistory *history, const InfPastLease *lease, GError **error);
GPtrArray *inf_history_list_leases (InfHistory *history, guint offset, guint limit, GError **error);
InfPastLease *inf_history_find_lease (InfHistory *history, const char *id);
void inf_past_lease_free (InfPastLease *lease);
gboolean inf_history_add_change (InfHistory *history, const char *administrator,
                                 const char *administrator_id, const char *command, GError **error);
gboolean inf_history_remove_last_change (InfHistory *history, GError **error);
GPtrArray *inf_history_list_changes (InfHistory *history, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfHistory, inf_history_close)
