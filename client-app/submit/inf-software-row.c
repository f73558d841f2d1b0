#include "client-app/submit/inf-software-row.h"

#include "common/inf-display.h"
#include "common/inf-hint.h"
#include "libinfinity/client/inf-copy-op.h"
#include "libinfinity/client/inf-reply.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* Finding software reads many files, so wait until the user has stopped typing. */
#define EDIT_DELAY_MS 400
#define MAX_PART_ROWS 50

/**
 * InfSoftwareRow:
 *
 * Shows what software a job would send and how large it is, from Jobs1.Preview. It expands to the
 * parts of the software and the variables that are passed on.
 *
 * Emits "changed" when a preview is requested, and when the reply arrives.
 */
struct _InfSoftwareRow
{
  AdwExpanderRow parent_instance;

  InfService *service;
  GVariant *request; /* the keys of the job that affect its software, or NULL */
  guint timeout_id;
  InfCopyOp *preview;   /* NULL unless the reply for `request` is pending */
  InfPreviewView *view; /* that reply, or NULL */
  char *problem;        /* its error or its warnings, or NULL */
  GPtrArray *rows;
};

G_DEFINE_FINAL_TYPE (InfSoftwareRow, inf_software_row, ADW_TYPE_EXPANDER_ROW)

static const char *const kind_labels[] = {
  [INF_SOFTWARE_PART_CONDA] = N_ ("Conda environment"),
  [INF_SOFTWARE_PART_VENV] = N_ ("Virtual environment"),
  [INF_SOFTWARE_PART_DIRECTORY] = N_ ("Folder"),
  [INF_SOFTWARE_PART_FILE] = N_ ("File"),
  [INF_SOFTWARE_PART_IMAGE] = N_ ("Container image"),
};

static void
show_status (InfSoftwareRow *self, const char *text, gboolean is_error)
{
  adw_expander_row_set_subtitle (ADW_EXPANDER_ROW (self), text);
  (is_error ? gtk_widget_add_css_class : gtk_widget_remove_css_class) (GTK_WIDGET (self), "error");
}

static void
add_row (InfSoftwareRow *self, const char *title, const char *subtitle)
{
  GtkWidget *row = g_object_new (ADW_TYPE_ACTION_ROW, "use-markup", FALSE, NULL);

  g_object_set (row, "title", title, "subtitle", subtitle, NULL);
  adw_expander_row_add_row (ADW_EXPANDER_ROW (self), row);
  g_ptr_array_add (self->rows, row);
}

/* Adds a row for each part, and one for all packages. Appends their short form to @summary. */
static void
add_parts (InfSoftwareRow *self, const GPtrArray *parts, GString *summary)
{
  g_autoptr (GString) packages = g_string_new (NULL);
  g_autoptr (GString) others = g_string_new (NULL);
  guint n_packages = 0;

  for (guint i = 0; i < parts->len; i++)
    {
      const InfSoftwarePartView *part = parts->pdata[i];
      g_autofree char *name = inf_display_path (part->name);

      if (part->kind == INF_SOFTWARE_PART_PACKAGE)
        g_string_append_printf (packages, "%s%s", n_packages++ > 0 ? ", " : "", name);
      else if (self->rows->len >= MAX_PART_ROWS)
        g_string_append_printf (others, "%s%s", others->len > 0 ? "\n" : "", name);
      else
        {
          g_autofree char *size = inf_ui_format_size (part->size_bytes);
          g_autofree char *detail = g_strdup_printf ("%s · %s", _ (kind_labels[part->kind]), size);
          g_autofree char *base = g_path_get_basename (name);

          add_row (self, name, detail);
          if (part->kind != INF_SOFTWARE_PART_FILE && part->kind != INF_SOFTWARE_PART_DIRECTORY)
            g_string_append_printf (summary, "%s · ", base);
        }
    }
  if (others->len > 0)
    add_row (self, _ ("Other Files"), others->str);
  if (n_packages == 0)
    return;
  g_autofree char *count
      = g_strdup_printf (ngettext ("%u package", "%u packages", n_packages), n_packages);
  add_row (self, count, packages->str);
  g_string_append_printf (summary, "%s · ", count);
}

static void
show_preview (InfSoftwareRow *self, const InfPreviewView *preview)
{
  g_autoptr (GString) summary = g_string_new (NULL);
  g_autofree char *size = inf_ui_format_size (preview->software.size_bytes);
  g_autofree char *variables = g_strjoinv ("\n", preview->variables);

  if (!preview->has_software)
    {
      show_status (self, _ ("None; the job uses the nodes’ software"), FALSE);
      return;
    }
  add_parts (self, preview->parts, summary);
  if (*variables)
    add_row (self, _ ("Environment Variables"), variables);
  g_string_append (summary, size);
  g_autofree char *notices = inf_notices_explain (preview->software.notices, INF_TOPIC_SOFTWARE,
                                                  INF_CAUSE_STYLE_SENTENCE);
  if (*notices)
    {
      self->problem = g_steal_pointer (&notices);
      g_string_append_printf (summary, "\n%s", self->problem);
    }
  show_status (self, summary->str, FALSE);
  adw_expander_row_set_enable_expansion (ADW_EXPANDER_ROW (self), TRUE);
  /* Enabling the expansion also expands the row. */
  adw_expander_row_set_expanded (ADW_EXPANDER_ROW (self), FALSE);
}

static void
on_progress (InfCopyOp *preview, InfSoftwareRow *self)
{
  g_autofree char *done = inf_ui_format_size (inf_copy_op_get_done_bytes (preview));
  g_autofree char *total = inf_ui_format_size (inf_copy_op_get_total_bytes (preview));
  /* Translators: both are sizes */
  g_autofree char *text = g_strdup_printf (_ ("Reading %s of %s…"), done, total);

  if (preview == self->preview && inf_copy_op_get_total_bytes (preview) > 0)
    show_status (self, text, FALSE);
}

static void
on_previewed (InfCopyOp *preview, GVariant *reply, GError *error, gpointer user_data)
{
  g_autoptr (InfSoftwareRow) self = user_data;

  if (preview != self->preview)
    return;
  g_clear_object (&self->preview);
  g_autoptr (GVariant) dict = reply ? g_variant_get_child_value (reply, 0) : NULL;
  if (!reply)
    {
      self->problem = inf_hint_remove (error->message);
      show_status (self, self->problem, TRUE);
    }
  else
    {
      self->view = inf_reply_decode (&inf_preview_view_type, dict);
      if (self->view)
        show_preview (self, self->view);
    }
  g_signal_emit_by_name (self, "changed");
}

static gboolean
start_preview (gpointer user_data)
{
  InfSoftwareRow *self = user_data;

  self->timeout_id = 0;
  if (!inf_service_get_jobs (self->service))
    return G_SOURCE_REMOVE;
  self->preview = inf_copy_op_new (self->service);
  g_signal_connect_object (self->preview, "changed", G_CALLBACK (on_progress), self, 0);
  inf_copy_op_begin (self->preview, inf_service_get_jobs (self->service), "Preview",
                     g_variant_new ("(@a{sv}s)", self->request, inf_copy_op_get_id (self->preview)),
                     on_previewed, g_object_ref (self));
  return G_SOURCE_REMOVE;
}

static void
cancel_preview (InfSoftwareRow *self)
{
  g_clear_handle_id (&self->timeout_id, g_source_remove);
  if (self->preview)
    inf_copy_op_cancel (self->preview);
  g_clear_object (&self->preview);
  g_clear_pointer (&self->view, inf_record_unref);
  g_clear_pointer (&self->problem, g_free);
  g_clear_pointer (&self->request, g_variant_unref);
}

static void
inf_software_row_dispose (GObject *object)
{
  InfSoftwareRow *self = INF_SOFTWARE_ROW (object);

  cancel_preview (self);
  g_clear_object (&self->service);
  g_clear_pointer (&self->rows, g_ptr_array_unref);
  G_OBJECT_CLASS (inf_software_row_parent_class)->dispose (object);
}

static void
inf_software_row_class_init (InfSoftwareRowClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_software_row_dispose;
  g_signal_new ("changed", INF_TYPE_SOFTWARE_ROW, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
clear (InfSoftwareRow *self)
{
  for (guint i = 0; i < self->rows->len; i++)
    adw_expander_row_remove (ADW_EXPANDER_ROW (self), self->rows->pdata[i]);
  g_ptr_array_set_size (self->rows, 0);
  adw_expander_row_set_enable_expansion (ADW_EXPANDER_ROW (self), FALSE);
  show_status (self,
               self->request ? _ ("Looking for the program’s software…")
                             : _ ("The packages and libraries that the program needs"),
               FALSE);
}

static void
inf_software_row_init (InfSoftwareRow *self)
{
  self->rows = g_ptr_array_new ();
  adw_preferences_row_set_use_markup (ADW_PREFERENCES_ROW (self), FALSE);
  adw_preferences_row_set_title (ADW_PREFERENCES_ROW (self), _ ("Software to Send"));
  inf_accessible_name_inner (GTK_WIDGET (self), GTK_TYPE_SWITCH, _ ("Software to Send"));
  clear (self);
}

/* Leaves out the fields that don't affect what is sent, so that editing them costs nothing. */
static GVariant *
select_fields (const InfJobSpec *spec)
{
  g_autoptr (InfJobSpec) defaults = inf_record_new (&inf_job_spec_type);
  InfJobSpec selected = *defaults;

  selected.program = spec->program;
  selected.kind = spec->kind;
  selected.has_kind = spec->has_kind;
  selected.args = spec->args;
  selected.commands = spec->commands;
  selected.ranks = 1; /* a job with additional programs needs a number */
  selected.env = spec->env;
  selected.inputs = spec->inputs;
  selected.array = spec->array;
  selected.each = spec->each;
  selected.each_line = spec->each_line;
  selected.each_row = spec->each_row;
  selected.sweep = spec->sweep;
  selected.with = spec->with;
  selected.image = spec->image;
  selected.no_software = spec->no_software;
  selected.software_env = spec->software_env;
  selected.tool_env = spec->tool_env;
  selected.working_dir = spec->working_dir;
  selected.home_dir = spec->home_dir;
  selected.is_script = spec->is_script;
  selected.script_variables = spec->script_variables;
  selected.job_file = spec->job_file;
  selected.own_paths = spec->own_paths;
  selected.to = spec->job_file ? spec->to : NULL;
  selected.project_dir = spec->project_dir;
  selected.is_project_implied = spec->is_project_implied;
  selected.gets_named_files = spec->gets_named_files;
  selected.no_project = spec->no_project;
  selected.has_strict_umask = spec->has_strict_umask;
  selected.never_asks = spec->never_asks;
  return g_variant_ref_sink (inf_job_spec_to_dictionary (&selected));
}

/* @spec is the job to describe, or %NULL while it is incomplete, hidden or offline. */
void
inf_software_row_set_request (InfSoftwareRow *self, InfService *service, const InfJobSpec *spec)
{
  g_autoptr (GVariant) request = spec ? select_fields (spec) : NULL;

  if (request == self->request
      || (request && self->request && g_variant_equal (request, self->request)))
    return;
  cancel_preview (self);
  g_set_object (&self->service, service);
  self->request = g_steal_pointer (&request);
  clear (self);
  if (self->request)
    self->timeout_id = g_timeout_add (EDIT_DELAY_MS, start_preview, self);
  g_signal_emit_by_name (self, "changed");
}

gboolean
inf_software_row_is_pending (InfSoftwareRow *self)
{
  return self->timeout_id || self->preview;
}

/* Returns (transfer none) what the job would send, or %NULL if that is not known. */
const InfPreviewView *
inf_software_row_get_preview (InfSoftwareRow *self)
{
  return self->view;
}

/* Returns (transfer none) why the software cannot be found or may be incomplete, or %NULL. */
const char *
inf_software_row_get_problem (InfSoftwareRow *self)
{
  return self->problem;
}
