#include "cli/inf-hosted-text.h"

#include "cli/inf-terminal.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/host/inf-host-text.h"

/* Tells an owner the state of this host, which jobs are on it, and why they are suspended. */

/* Returns: (transfer full): a host's state, such as "owner is busy; 1 job is suspended" */
char *
inf_hosted_text_format_sharing (const InfSharingView *view)
{
  g_autofree char *title = inf_host_text_format_title (view);
  g_autofree char *suspended = inf_host_text_format_suspended (view);
  g_autofree char *until = inf_quantity_format_time (view->until_unix_us);
  GString *text = g_string_ascii_down (g_string_new (title));

  if (view->until_unix_us > 0)
    g_string_append_printf (text, " until %s", until);
  if (suspended)
    g_string_append_printf (text, "; %s", suspended);
  return g_string_free (text, FALSE);
}

/* Returns: (transfer full): the state of an #InfLeaseView, such as "suspended (on battery)" */
char *
inf_hosted_text_format_state (gconstpointer record)
{
  const InfLeaseView *lease = record;
  const char *state = inf_lease_view_get_state_name (lease);
  const char *reason = inf_host_text_get_suspension (lease->suspension);

  if (lease->suspended_slots == 0)
    return g_strdup (state);
  if (inf_lease_view_is_suspended (lease))
    return g_strdup_printf ("%s (%s)", state, reason);
  return g_strdup_printf ("%s, %u of %u slots suspended (%s)", state, lease->suspended_slots,
                          lease->slots, reason);
}

static void
print_job (const InfLeaseView *lease)
{
  const char *name = *lease->job_name ? lease->job_name : lease->program;
  g_autofree char *state = lease->suspended_slots > 0 ? inf_hosted_text_format_state (lease)
                           : *lease->end_reason       ? g_strdup ("stopping")
                                                      : g_strdup ("still running");

  inf_terminal_message ("%s '%s' of %s (lease %.10s, %u slot%s): %s.",
                        lease->is_array ? "Array" : "Job", name, lease->submitter_name, lease->id,
                        lease->slots, lease->slots == 1 ? "" : "s", state);
}

/* Prints a line for each job that holds slots. This only adds to a command that has succeeded, so a
 * failure is a message too. */
void
inf_hosted_text_print_jobs (InfDBusHost1 *host, gboolean is_suspended_only)
{
  g_autoptr (GVariant) leases = NULL;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_host1_call_list_leases_sync (host, &leases, NULL, &error))
    {
      inf_terminal_message ("Cannot list the jobs on this host: %s", error->message);
      return;
    }
  for (gsize i = 0; i < g_variant_n_children (leases); i++)
    {
      g_autoptr (GVariant) value = g_variant_get_child_value (leases, i);
      g_autoptr (InfLeaseView) lease = inf_reply_decode (&inf_lease_view_type, value);

      if (!lease || lease->state >= INF_HOST_LEASE_STOPPED)
        continue;
      /* An array is listed for a while after a batch, in case another one follows. */
      if (lease->is_array && !(lease->hosts && lease->hosts[0]))
        continue;
      if (lease->suspended_slots > 0 || !is_suspended_only)
        print_job (lease);
    }
}
