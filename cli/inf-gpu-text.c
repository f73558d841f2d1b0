/* The owner's GPUs, as the commands show them. */

#include "cli/inf-gpu-text.h"

#include "cli/inf-terminal.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "common/inf-version.h"
#include "libinfinity/views/host/inf-host-views.h"

#include <sys/utsname.h>

/* Returns: (transfer full) (element-type InfGpuView): the cards that the owner has enabled */
static GPtrArray *
decode_enabled (GVariant *cards)
{
  GPtrArray *views = cards ? inf_record_list_from_variant (&inf_gpu_view_type, cards, NULL) : NULL;

  if (!views)
    return inf_record_list_new ();
  for (guint i = views->len; i > 0; i--)
    {
      const InfGpuView *view = views->pdata[i - 1];

      if (view->state == INF_GPU_OFF)
        g_ptr_array_remove_index (views, i - 1);
    }
  return views;
}

static char *
format_card (const InfGpuView *view)
{
  static const char *const states[] = { [INF_GPU_FREE] = "free",
                                        [INF_GPU_TAKEN] = "in use by a job",
                                        [INF_GPU_SCREEN] = "drives a screen, so it is shared only "
                                                           "after ten idle minutes" };

  if (view->state == INF_GPU_UNAVAILABLE)
    return g_strdup_printf ("%s: not offered: %s", view->address, view->problem);
  g_autofree char *memory = inf_quantity_format_size (view->memory_bytes);
  return g_strdup_printf ("%s: %s, %s, %s: %s", view->address, view->model, memory, view->details,
                          states[view->state]);
}

/* Returns: (transfer full): the enabled cards in one line, which is empty if there are none */
char *
inf_gpu_text_format_cards (InfDBusHost1 *host)
{
  g_autoptr (GPtrArray) views = decode_enabled (inf_dbus_host1_get_gpus (host));
  GString *text = g_string_new (NULL);

  for (guint i = 0; i < views->len; i++)
    {
      g_autofree char *card = format_card (views->pdata[i]);

      g_string_append_printf (text, "%s%s", i > 0 ? "; " : "", card);
    }
  return g_string_free (text, FALSE);
}

void
inf_gpu_text_print_status (InfDBusHost1 *host)
{
  g_autoptr (GPtrArray) views = decode_enabled (inf_dbus_host1_get_gpus (host));

  for (guint i = 0; i < views->len; i++)
    {
      g_autofree char *card = format_card (views->pdata[i]);

      inf_terminal_message ("GPU %s.", card);
    }
}

/**
 * inf_gpu_text_run_test:
 * @needs_all: whether each enabled card must work; otherwise one is enough
 *
 * Tests the enabled cards, and prints the results in a form for a bug report.
 */
gboolean
inf_gpu_text_run_test (InfDBusHost1 *host, gboolean needs_all, GError **error)
{
  g_autoptr (GVariant) cards = NULL;
  struct utsname system;
  guint n_offered = 0;

  inf_terminal_message ("GPU sharing is experimental: not yet run on a real card.");
  inf_terminal_message_wrapped (
      "Jobs that get a card reach NVIDIA's kernel driver, which has a record of vulnerabilities. "
      "Their use of video memory has no limit.");
  g_dbus_proxy_set_default_timeout (G_DBUS_PROXY (host), G_MAXINT);
  if (!inf_dbus_host1_call_test_gpus_sync (host, &cards, NULL, error))
    return FALSE;
  g_autoptr (GPtrArray) views = decode_enabled (cards);
  g_autofree char *os = g_get_os_info (G_OS_INFO_KEY_PRETTY_NAME);
  uname (&system);
  g_autoptr (GString) report = g_string_new (NULL);
  g_string_printf (report, "GPU self-test of Infinity %s on %s, Linux %s, %s\n", inf_version_get (),
                   os ?: "an unknown system", system.release, system.machine);
  for (guint i = 0; i < views->len; i++)
    {
      const InfGpuView *view = views->pdata[i];
      g_autofree char *card = format_card (view);

      g_string_append_printf (report, "%s\n", card);
      if (view->state != INF_GPU_UNAVAILABLE)
        n_offered++;
    }
  inf_terminal_print (report->str);
  inf_terminal_flush ();
  if (views->len == 0)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "no GPU was found on this machine");
  if (n_offered == 0 || (needs_all && n_offered < views->len))
    return inf_error_set (error, INF_ERROR_FAILED,
                          "the setting is saved, but %s offered" INF_HINT
                          "run this command again to repeat the test",
                          n_offered == 0 ? "no GPU is" : "some GPUs are not");
  return TRUE;
}
