#include "cli/inf-idle-warning.h"

#include "cli/inf-terminal.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/host/inf-host-views.h"

#include <string.h>

#define POLL_US (100 * G_TIME_SPAN_MILLISECOND)
#define MAX_POLLS 150

/**
 * inf_idle_warning_print:
 * @policy: (nullable): some or all of the host's settings
 *
 * Prints a warning if @policy requires an idle machine and the node cannot detect input. Waits for
 * the node's first reading, normally for milliseconds and at most for 15 s.
 */
void
inf_idle_warning_print (InfDBusHost1 *host, GVariant *policy)
{
  guint minutes;

  if (!policy || !g_variant_lookup (policy, "idle-minutes", "u", &minutes) || minutes == 0)
    return;
  for (guint i = 0; i < MAX_POLLS; i++, g_usleep (POLL_US))
    {
      g_autoptr (GVariant) reply = NULL;

      if (!inf_dbus_host1_call_get_sensors_sync (host, &reply, NULL, NULL))
        return;
      g_autoptr (InfSensorsView) sensors = inf_reply_decode (&inf_sensors_view_type, reply);
      if (sensors && sensors->idle_s < 0)
        inf_terminal_message (
            "This node accepts no jobs while it cannot detect whether the machine is idle. To use "
            "--hours or --busy-percent instead, run 'infinity host set --idle-minutes 0'.");
      if (!sensors || !g_str_equal (sensors->idle_source, INF_IDLE_SOURCE_PENDING))
        return;
    }
}

static gboolean
file_contains (const char *path, const char *word)
{
  g_autofree char *text = NULL;

  return g_file_get_contents (path, &text, NULL, NULL) && strstr (text, word);
}

/* The processor's flag exists only on x86. The other files cover WSL, Xen and QEMU elsewhere. */
static gboolean
is_guest (void)
{
  return file_contains ("/proc/cpuinfo", " hypervisor")
         || file_contains ("/proc/sys/kernel/osrelease", "icrosoft")
         || file_contains ("/sys/hypervisor/type", "xen")
         || file_contains ("/sys/class/dmi/id/product_name", "Virtual");
}

/* Prints a note if @policy requires an idle machine, and this is a virtual one. */
void
inf_idle_warning_print_if_guest (GVariant *policy)
{
  guint minutes = 0;

  g_variant_lookup (policy, "idle-minutes", "u", &minutes);
  if (minutes > 0 && is_guest ())
    inf_terminal_message ("This is a virtual machine or WSL, so --idle-minutes notices only input "
                          "inside it, not on the computer that runs it. Consider --hours instead.");
}
