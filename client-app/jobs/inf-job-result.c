#include "client-app/jobs/inf-job-result.h"

#include "client-app/jobs/inf-output-file.h"
#include "client-app/reports/inf-output-view.h"

#include <glib/gi18n.h>

/**
 * InfJobResult:
 *
 * A job's result as Results1 describes it. Its files are verified once it has been loaded.
 */
struct _InfJobResult
{
  InfItem parent_instance;

  InfClientModel *model;
  GCancellable *cancellable;
  GListStore *files; /* of InfOutputFile */
};

G_DEFINE_FINAL_TYPE (InfJobResult, inf_job_result, INF_TYPE_ITEM)

static GVariant *
derive_has_files (InfItem *result)
{
  return g_variant_new_boolean (g_variant_n_children (inf_item_get (result, "outputs")) > 0);
}

/* The last report is chosen, because the parts of a report come before the whole. */
static GVariant *
derive_report (InfItem *result)
{
  GVariant *outputs = inf_item_get (result, "outputs");
  const char *name;

  for (gsize i = g_variant_n_children (outputs); i-- > 0;)
    {
      g_variant_get_child (outputs, i, "(&stss)", &name, NULL, NULL, NULL);
      if (inf_output_view_is_report (name))
        return g_variant_new_string (name);
    }
  return g_variant_new_string ("");
}

/* One line for each problem. */
static GVariant *
derive_warning (InfItem *result)
{
  GVariant *missing = inf_item_get (result, "missing");
  guint n_missing = MIN (inf_item_get_integer (result, "missing-count"), G_MAXUINT);
  guint n_damaged = inf_item_get_integer (result, "damaged-count");
  GString *text = g_string_new (inf_item_get_string (result, "error"));
  const char *name = "", *reason = "";

  if (g_variant_n_children (missing) > 0)
    g_variant_get_child (missing, 0, "(&s&ss)", &name, &reason, NULL);
  if (n_missing > 0)
    g_string_append_printf (
        g_string_append_c (text, '\n'),
        /* Translators: a number, the name of the first such file, and the reason */
        ngettext ("%u output file could not be downloaded (%s: %s).",
                  "%u output files could not be downloaded (%s: %s).", n_missing),
        n_missing, name, reason);
  else if (!inf_item_get_boolean (result, "complete") && inf_item_get_boolean (result, "has-files"))
    g_string_append_printf (text, "\n%s",
                            _ ("The job did not finish, so its output files may be incomplete."));
  if (n_damaged > 0)
    g_string_append_printf (g_string_append_c (text, '\n'),
                            ngettext ("%u output file is missing or has been modified.",
                                      "%u output files are missing or have been modified.",
                                      n_damaged),
                            n_damaged);
  return g_variant_new_take_string (g_strchug (g_string_free (text, FALSE)));
}

static const InfItemField fields[] = {
  { "name", "s" },
  { "directory", "s" },
  { "complete", "b" },
  { "outputs", "a(stss)" },
  { "missing", "a(sss)" },
  { "missing-count", "t" },
  { "notice", "s" },
  { "error", "s" },         /* why loading or verifying failed */
  { "damaged-count", "u" }, /* found by the last verification */
  { "has-files", "b", NULL, derive_has_files },
  { "report", "s", NULL, derive_report },
  { "warning", "s", NULL, derive_warning },
};

/* Cancels the previous call. Hashing can take longer than the default timeout. */
static void
call (InfJobResult *self, const char *method, const char *name, GAsyncReadyCallback callback)
{
  InfDBusResults1 *results = inf_service_get_results (inf_client_model_get_service (self->model));

  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  self->cancellable = g_cancellable_new ();
  if (results)
    g_dbus_proxy_call (G_DBUS_PROXY (results), method, g_variant_new ("(s)", name),
                       G_DBUS_CALL_FLAGS_NONE, G_MAXINT, self->cancellable, callback, self);
}

/* Returns %FALSE if the call was cancelled; @self is then invalid. Otherwise stores the reply's
 * only value in @ret_value, or %NULL after an error. */
static gboolean
finish_call (gpointer self, GObject *proxy, GAsyncResult *result, GVariant **ret_value)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (proxy), result, &error);

  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return FALSE;
  if (error)
    g_dbus_error_strip_remote_error (error);
  inf_item_set (self, "error", g_variant_new_string (error ? error->message : ""));
  *ret_value = reply ? g_variant_get_child_value (reply, 0) : NULL;
  return TRUE;
}

/* @checks: (nullable): maps file names to their checks; other files get @fallback */
static void
set_checks (InfJobResult *self, GHashTable *checks, const char *fallback)
{
  guint n_damaged = 0;

  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (self->files)); i++)
    {
      g_autoptr (InfOutputFile) file = g_list_model_get_item (G_LIST_MODEL (self->files), i);
      const char *check
          = checks ? g_hash_table_lookup (checks, inf_item_get_string (file, "name")) : NULL;

      if (!check)
        check = fallback;
      if (!g_str_equal (check, inf_item_get_string (file, "check")))
        inf_item_set (file, "check", g_variant_new_string (check));
      n_damaged += inf_item_get_boolean (file, "damaged");
    }
  inf_item_set (self, "damaged-count", g_variant_new_uint32 (n_damaged));
}

static void
on_verified (GObject *proxy, GAsyncResult *result, gpointer self)
{
  g_autoptr (GHashTable) checks = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  g_autoptr (GVariant) reply = NULL;

  if (!finish_call (self, proxy, result, &reply))
    return;
  for (gsize i = 0; reply && i < g_variant_n_children (reply); i++)
    {
      char *name, *check;

      g_variant_get_child (reply, i, "(ss)", &name, &check);
      g_hash_table_replace (checks, name, check);
    }
  set_checks (self, checks, "");
}

/* Compares the files with their checksums. */
void
inf_job_result_verify (InfJobResult *self)
{
  if (!inf_item_get_boolean (self, "has-files"))
    return;
  set_checks (self, NULL, "verifying");
  call (self, "Verify", inf_item_get_string (self, "name"), on_verified);
}

static void
on_loaded (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  InfJobResult *self = user_data;
  g_autoptr (GPtrArray) files = g_ptr_array_new_with_free_func (g_object_unref);
  g_autoptr (GVariant) reply = NULL;
  const char *name, *host;
  guint64 size_bytes;
  GVariantIter iter;

  if (!finish_call (self, proxy, result, &reply) || !reply)
    return;
  inf_item_update (self, reply);
  g_variant_iter_init (&iter, inf_item_get (self, "outputs"));
  while (g_variant_iter_next (&iter, "(&sts&s)", &name, &size_bytes, NULL, &host))
    g_ptr_array_add (files, inf_output_file_new (name, size_bytes, host));
  g_list_store_splice (self->files, 0, g_list_model_get_n_items (G_LIST_MODEL (self->files)),
                       files->pdata, files->len);
  inf_job_result_verify (self);
}

/* @name: (nullable): the result's name, or %NULL if the job has none */
void
inf_job_result_load (InfJobResult *self, InfClientModel *model, const char *name)
{
  g_set_object (&self->model, model);
  if (name)
    {
      call (self, "Get", name, on_loaded);
      return;
    }
  g_cancellable_cancel (self->cancellable);
  g_list_store_remove_all (self->files);
  inf_item_update (self,
                   g_variant_new_parsed ("{'name': <''>, 'outputs': <@a(stss) []>, 'error': <''>, "
                                         "'missing-count': <@t 0>, 'damaged-count': <@u 0>}"));
}

/* Returns (transfer none) a list of #InfOutputFile. */
GListModel *
inf_job_result_get_files (InfJobResult *self)
{
  return G_LIST_MODEL (self->files);
}

static void
inf_job_result_finalize (GObject *object)
{
  InfJobResult *self = INF_JOB_RESULT (object);

  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_object (&self->files);
  g_clear_object (&self->model);
  G_OBJECT_CLASS (inf_job_result_parent_class)->finalize (object);
}

static void
inf_job_result_class_init (InfJobResultClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_result_finalize;
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
}

static void
inf_job_result_init (InfJobResult *self)
{
  self->files = g_list_store_new (INF_TYPE_OUTPUT_FILE);
}
