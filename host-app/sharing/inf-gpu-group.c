#include "host-app/sharing/inf-gpu-group.h"

#include "common/inf-hint.h"
#include "common/inf-version.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/host/inf-host-views.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <sys/utsname.h>

/**
 * InfGpuGroup:
 *
 * A switch for each of this machine's cards, and the results of their self-tests. It is hidden
 * while no card is known.
 */
struct _InfGpuGroup
{
  AdwPreferencesGroup parent_instance;

  InfHostModel *model;
  InfPolicyEditor *editor;
  GPtrArray *cards; /* of InfGpuView */
  GPtrArray *rows;  /* of AdwActionRow, one for each card; reused, so that they keep the focus */
  GtkLabel *report;
  guint n_tests; /* calls of TestGpus that have not returned */
  gboolean is_syncing;
};

G_DEFINE_FINAL_TYPE (InfGpuGroup, inf_gpu_group, ADW_TYPE_PREFERENCES_GROUP)

static InfDBusHost1 *
get_host (InfGpuGroup *self)
{
  return self->model ? inf_service_get_host (inf_host_model_get_service (self->model)) : NULL;
}

static GtkSwitch *
get_switch (InfGpuGroup *self, guint index)
{
  return GTK_SWITCH (adw_action_row_get_activatable_widget (self->rows->pdata[index]));
}

static gboolean
is_shared (InfGpuGroup *self, const InfGpuView *card)
{
  g_autoptr (GVariant) value = NULL;

  g_object_get (self->editor, "gpus", &value, NULL);
  const char *setting = value ? g_variant_get_string (value, NULL) : "";
  g_auto (GStrv) addresses = g_strsplit (setting, ",", -1);
  return g_str_equal (setting, "all")
         || g_strv_contains ((const char *const *)addresses, card->address);
}

static gboolean
is_being_tested (InfGpuGroup *self, const InfGpuView *card)
{
  return card->state == INF_GPU_OFF || (self->n_tests > 0 && card->state == INF_GPU_UNAVAILABLE);
}

static const char *
describe_state (InfGpuGroup *self, const InfGpuView *card)
{
  static const char *const states[] = {
    [INF_GPU_UNAVAILABLE] = N_ ("Not offered; the reason is below"),
    [INF_GPU_FREE] = N_ ("Passed its self-test, and is ready for jobs"),
    [INF_GPU_TAKEN] = N_ ("In use by a job"),
    [INF_GPU_SCREEN] = N_ ("Drives a screen, so it is shared only after ten idle minutes"),
  };

  if (!is_shared (self, card))
    return _ ("Not shared");
  return is_being_tested (self, card) ? _ ("Testing…") : _ (states[card->state]);
}

static char *
format_result (const InfGpuView *card)
{
  g_autofree char *memory = inf_ui_format_size (card->memory_bytes);
  g_autofree char *problem = inf_hint_remove (card->problem);

  if (card->state == INF_GPU_UNAVAILABLE)
    return g_strdup_printf ("%s: %s", card->address, problem);
  return g_strdup_printf ("%s: %s, %s, %s", card->address, card->model, memory, card->details);
}

/* The report is for bug reports, so it names the system and is not translated. */
static void
show_report (InfGpuGroup *self)
{
  g_autofree char *os = g_get_os_info (G_OS_INFO_KEY_PRETTY_NAME);
  g_autoptr (GString) text = g_string_new (NULL);
  struct utsname system;

  for (guint i = 0; i < self->cards->len; i++)
    {
      const InfGpuView *card = self->cards->pdata[i];
      g_autofree char *result = format_result (card);

      if (is_shared (self, card) && !is_being_tested (self, card))
        g_string_append_printf (text, "%s\n", result);
    }
  gtk_widget_set_visible (GTK_WIDGET (self->report), text->len > 0);
  uname (&system);
  g_string_append_printf (text, "Infinity %s, %s, Linux %s, %s", inf_version_get (), os ?: "?",
                          system.release, system.machine);
  /* Setting the same text would drop the selection. */
  if (!g_str_equal (text->str, gtk_label_get_text (self->report)))
    gtk_label_set_text (self->report, text->str);
}

static void on_switched (InfGpuGroup *self);

static void
add_row (InfGpuGroup *self)
{
  GtkWidget *row = g_object_new (ADW_TYPE_ACTION_ROW, "use-markup", FALSE, NULL);
  GtkWidget *toggle = g_object_new (GTK_TYPE_SWITCH, "valign", GTK_ALIGN_CENTER, NULL);

  adw_action_row_add_suffix (ADW_ACTION_ROW (row), toggle);
  adw_action_row_set_activatable_widget (ADW_ACTION_ROW (row), toggle);
  g_signal_connect_swapped (toggle, "notify::active", G_CALLBACK (on_switched), self);
  adw_preferences_group_add (ADW_PREFERENCES_GROUP (self), row);
  g_ptr_array_add (self->rows, row);
}

static void
show_card (InfGpuGroup *self, guint index)
{
  const InfGpuView *card = self->cards->pdata[index];
  /* Only the self-test tells the model. */
  g_autofree char *title
      = g_strdup_printf ("%s (%s)", *card->model ? card->model : _ ("NVIDIA Card"), card->address);

  g_object_set (self->rows->pdata[index], "title", title, "subtitle", describe_state (self, card),
                NULL);
  self->is_syncing = TRUE;
  gtk_switch_set_active (get_switch (self, index), is_shared (self, card));
  self->is_syncing = FALSE;
}

static void
update (InfGpuGroup *self)
{
  InfDBusHost1 *host = get_host (self);
  GVariant *value = host ? inf_dbus_host1_get_gpus (host) : NULL;
  GPtrArray *cards = value ? inf_reply_decode_list (&inf_gpu_view_type, value) : NULL;

  if (!cards)
    return;
  g_ptr_array_unref (self->cards);
  self->cards = cards;
  while (self->rows->len > cards->len)
    adw_preferences_group_remove (ADW_PREFERENCES_GROUP (self),
                                  g_ptr_array_steal_index (self->rows, self->rows->len - 1));
  while (self->rows->len < cards->len)
    add_row (self);
  for (guint i = 0; i < cards->len; i++)
    show_card (self, i);
  show_report (self);
  gtk_widget_set_visible (GTK_WIDGET (self), cards->len > 0);
}

/* The results arrive in the property Gpus. */
static void
on_tested (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfGpuGroup) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (source), result, &error);

  self->n_tests--;
  /* Without a card, nobody has asked for the test. */
  if (!reply && get_host (self) && self->cards->len > 0)
    inf_host_model_report_error (self->model, error);
  update (self);
}

static void
start_test (InfGpuGroup *self)
{
  InfDBusHost1 *host = get_host (self);

  if (!host)
    return;
  self->n_tests++;
  /* A test can take longer than the proxy's timeout. */
  g_dbus_proxy_call (G_DBUS_PROXY (host), "TestGpus", NULL, G_DBUS_CALL_FLAGS_NONE, G_MAXINT, NULL,
                     on_tested, g_object_ref (self));
  update (self);
}

static void
on_switched (InfGpuGroup *self)
{
  g_autoptr (GString) addresses = g_string_new (NULL);

  if (self->is_syncing)
    return;
  for (guint i = 0; i < self->cards->len; i++)
    {
      const InfGpuView *card = self->cards->pdata[i];

      if (gtk_switch_get_active (get_switch (self, i)))
        g_string_append_printf (addresses, "%s%s", addresses->len > 0 ? "," : "", card->address);
    }
  g_object_set (self->editor, "gpus", g_variant_new_string (addresses->str), NULL);
  /* The test covers only the cards in the saved setting. */
  inf_policy_editor_flush (self->editor);
  if (addresses->len > 0)
    start_test (self);
}

static void
on_service_changed (InfGpuGroup *self)
{
  InfDBusHost1 *host = get_host (self);

  if (!host)
    return;
  g_signal_handlers_disconnect_by_data (host, self);
  g_signal_connect_object (host, "notify::gpus", G_CALLBACK (update), self, G_CONNECT_SWAPPED);
  update (self);
  /* A new infinityd has forgotten the cards that are not shared. */
  if (gtk_widget_get_mapped (gtk_widget_get_parent (GTK_WIDGET (self))))
    inf_gpu_group_find_cards (self);
}

static void
inf_gpu_group_dispose (GObject *object)
{
  g_clear_object (&INF_GPU_GROUP (object)->model);
  g_clear_object (&INF_GPU_GROUP (object)->editor);
  G_OBJECT_CLASS (inf_gpu_group_parent_class)->dispose (object);
}

static void
inf_gpu_group_finalize (GObject *object)
{
  g_ptr_array_unref (INF_GPU_GROUP (object)->cards);
  g_ptr_array_unref (INF_GPU_GROUP (object)->rows);
  G_OBJECT_CLASS (inf_gpu_group_parent_class)->finalize (object);
}

static void
inf_gpu_group_class_init (InfGpuGroupClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_gpu_group_dispose;
  G_OBJECT_CLASS (klass)->finalize = inf_gpu_group_finalize;
}

static void
inf_gpu_group_init (InfGpuGroup *self)
{
  self->cards = inf_record_list_new ();
  self->rows = g_ptr_array_new ();
  self->report = g_object_new (GTK_TYPE_LABEL, "selectable", TRUE, "wrap", TRUE, "wrap-mode",
                               PANGO_WRAP_WORD_CHAR, "xalign", 0.0, "margin-top", 12, NULL);
  gtk_widget_add_css_class (GTK_WIDGET (self->report), "monospace");
  gtk_widget_add_css_class (GTK_WIDGET (self->report), "caption");
  adw_preferences_group_add (ADW_PREFERENCES_GROUP (self), GTK_WIDGET (self->report));
  gtk_widget_set_visible (GTK_WIDGET (self), FALSE);
}

/* Call this once. */
void
inf_gpu_group_set_model (InfGpuGroup *self, InfHostModel *model, InfPolicyEditor *editor)
{
  self->model = g_object_ref (model);
  self->editor = g_object_ref (editor);
  g_signal_connect_object (editor, "notify::gpus", G_CALLBACK (update), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (inf_host_model_get_service (model), "notify::state",
                           G_CALLBACK (on_service_changed), self, G_CONNECT_SWAPPED);
  on_service_changed (self);
}

/* infinityd looks for cards only when asked to. It leaves alone those that are not shared. */
void
inf_gpu_group_find_cards (InfGpuGroup *self)
{
  if (self->cards->len == 0 && self->n_tests == 0)
    start_test (self);
}
