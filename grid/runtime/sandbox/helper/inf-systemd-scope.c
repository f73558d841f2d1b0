#include "grid/runtime/sandbox/helper/inf-systemd-scope.h"

#include "common/inf-error.h"

#include <string.h>
#include <systemd/sd-bus.h>

/* A job's position in the user's systemd unit tree:
 *
 *   user@1000.service
 *     ├─ app.slice, session.slice     the owner's programs, including infinityd
 *     └─ infinity.slice               gets only idle CPU time
 *          └─ NAME.scope              one sandbox
 *
 * See org.freedesktop.systemd1(5) for the methods and properties. */

#define MANAGER                                                                                    \
  "org.freedesktop.systemd1", "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager"
/* PID 0 tells systemd to use the calling process. In a container, getpid() differs from the pid
 * that systemd sees. */
#define CALLER ((guint32)0)
#define IDLE_SLICE "infinity.slice"
#define WEIGHT_IDLE G_GUINT64_CONSTANT (0)
#define TIMEOUT_US (5 * G_USEC_PER_SEC)

/* The state of a systemd start job. */
typedef struct
{
  const char *path;
  char *result; /* systemd's result, such as "done"; NULL until finished */
} Started;

static int
on_job_removed (sd_bus_message *message, void *user_data, sd_bus_error *error)
{
  Started *started = user_data;
  const char *path, *unit, *result;
  guint32 id;

  if (sd_bus_message_read (message, "uoss", &id, &path, &unit, &result) >= 0 && started->path
      && g_str_equal (path, started->path))
    started->result = g_strdup (result);
  return 0;
}

static int
wait_for_start (sd_bus *bus, Started *started)
{
  gint64 deadline_us = g_get_monotonic_time () + TIMEOUT_US;

  while (!started->result)
    {
      int n = sd_bus_process (bus, NULL);
      gint64 left_us = deadline_us - g_get_monotonic_time ();

      if (n < 0)
        return n;
      if (left_us <= 0)
        return -ETIMEDOUT;
      if (n == 0)
        sd_bus_wait (bus, (guint64)left_us);
    }
  return g_str_equal (started->result, "done") ? 0 : -ECANCELED;
}

static int
append_properties (sd_bus_message *call, const InfSandboxLimits *limits, gboolean has_oom_policy)
{
  int result = sd_bus_message_append (
      call, "(sv)(sv)(sv)(sv)", "Description", "s", "Infinity job", "Slice", "s",
      limits->lowest_priority ? IDLE_SLICE : "app.slice", "PIDs", "au", 1, CALLER, "TasksMax", "t",
      (guint64)limits->n_processes);

  /* Keep systemd from stopping the scope after an OOM kill. The sandbox ends the job itself, so
   * that it can report the reason. */
  if (result >= 0 && has_oom_policy)
    result = sd_bus_message_append (call, "(sv)", "OOMPolicy", "s", "continue");
  if (result >= 0)
    result = sd_bus_message_append (call, "(sv)(sv)", "MemoryMax", "t", limits->memory_bytes,
                                    "MemorySwapMax", "t", G_GUINT64_CONSTANT (0));
  if (result >= 0 && limits->n_cpus > 0)
    result = sd_bus_message_append (call, "(sv)", "CPUQuotaPerSecUSec", "t",
                                    (guint64)limits->n_cpus * G_USEC_PER_SEC);
  return result;
}

static int
start_scope (sd_bus *bus, const char *unit, const InfSandboxLimits *limits, gboolean has_oom_policy,
             sd_bus_error *ret_error)
{
  sd_bus_message *call = NULL, *reply = NULL;
  Started started = { 0 };
  sd_bus_slot *slot = NULL;
  int result = sd_bus_match_signal (bus, &slot, MANAGER, "JobRemoved", on_job_removed, &started);

  if (result >= 0)
    result = sd_bus_message_new_method_call (bus, &call, MANAGER, "StartTransientUnit");
  if (result >= 0)
    result = sd_bus_message_append (call, "ss", unit, "fail");
  if (result >= 0)
    result = sd_bus_message_open_container (call, 'a', "(sv)");
  if (result >= 0)
    result = append_properties (call, limits, has_oom_policy);
  if (result >= 0)
    result = sd_bus_message_close_container (call);
  if (result >= 0)
    result = sd_bus_message_append (call, "a(sa(sv))", 0);
  if (result >= 0)
    result = sd_bus_call (bus, call, 0, ret_error, &reply);
  if (result >= 0)
    result = sd_bus_message_read (reply, "o", &started.path);
  if (result >= 0)
    result = wait_for_start (bus, &started);
  g_free (started.result);
  sd_bus_slot_unref (slot);
  sd_bus_message_unref (call);
  sd_bus_message_unref (reply);
  return result;
}

/* Gives all jobs the lowest CPU weight. Weights apply only among sibling cgroups, so the weight
 * is set on the slice that contains the jobs. */
static int
set_idle_weight (sd_bus *bus, sd_bus_error *ret_error)
{
  return sd_bus_call_method (bus, MANAGER, "SetUnitProperties", ret_error, NULL, "sba(sv)",
                             IDLE_SLICE, TRUE, 1, "CPUWeight", "t", WEIGHT_IDLE);
}

/**
 * inf_systemd_scope_enter:
 * @name: must be unique among the user's units
 * @limits: the CPU, memory and process limits
 * @error: #INF_ERROR_UNSUPPORTED if the systemd user instance is unavailable
 *
 * Moves this process and its future children into a new scope of the systemd user instance. This
 * makes two calls, each of which blocks for a few milliseconds and at most 5 s. systemd removes the
 * scope when its last process exits.
 */
gboolean
inf_systemd_scope_enter (const char *name, const InfSandboxLimits *limits, GError **error)
{
  g_autofree char *unit = g_strconcat (name, ".scope", NULL);
  sd_bus_error reason = SD_BUS_ERROR_NULL;
  sd_bus *bus = NULL;
  int result = sd_bus_open_user (&bus);

  if (result >= 0)
    result = sd_bus_set_method_call_timeout (bus, TIMEOUT_US);
  if (result >= 0)
    {
      result = start_scope (bus, unit, limits, TRUE, &reason);
      /* Scopes support OOMPolicy only since systemd 253. */
      if (sd_bus_error_has_name (&reason, SD_BUS_ERROR_PROPERTY_READ_ONLY)
          || sd_bus_error_has_name (&reason, SD_BUS_ERROR_UNKNOWN_PROPERTY))
        {
          sd_bus_error_free (&reason);
          result = start_scope (bus, unit, limits, FALSE, &reason);
        }
    }
  if (result >= 0 && limits->lowest_priority)
    result = set_idle_weight (bus, &reason);
  if (result < 0)
    g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED, "cannot create a systemd scope: %s",
                 reason.message ? reason.message : g_strerror (-result));
  sd_bus_error_free (&reason);
  sd_bus_flush_close_unref (bus);
  return result >= 0;
}
