#include "client-app/inf-places-group.h"

#include "client-app/submit/inf-offer-text.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-place-view.h"
#include "widgets/inf-accessible.h"

#include <glib/gi18n.h>

/**
 * InfPlacesGroup:
 *
 * Lists the user's saved answers of all projects, each with a button that removes it.
 */
struct _InfPlacesGroup
{
  AdwPreferencesGroup parent_instance;

  InfClientModel *model;
  AdwExpanderRow *expander;
  GPtrArray *rows;
  gboolean is_up; /* whether infinityd was running when the list was last requested */
};

G_DEFINE_FINAL_TYPE (InfPlacesGroup, inf_places_group, ADW_TYPE_PREFERENCES_GROUP)

static void reload (InfPlacesGroup *self);

static InfDBusJobs1 *
get_jobs (InfPlacesGroup *self)
{
  return inf_service_get_jobs (inf_client_model_get_service (self->model));
}

static void
show_error (InfPlacesGroup *self, GError *error)
{
  inf_hint_remove_from_error (error);
  adw_expander_row_set_subtitle (self->expander, error->message);
}

static void
on_removed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfPlacesGroup) self = user_data;
  g_autoptr (GError) error = NULL;

  inf_dbus_jobs1_call_remove_places_finish (INF_DBUS_JOBS1 (source), result, &error);
  if (!self->model)
    return;
  /* An answer that is already gone only shows that the list is out of date. */
  if (error && !inf_error_is_not_found (error))
    show_error (self, error);
  else
    reload (self);
}

static void
on_remove_clicked (InfPlacesGroup *self, GObject *button)
{
  const InfPlaceView *place = g_object_get_data (button, "place");
  const char *const paths[] = { place->path, NULL };

  if (!inf_client_model_is_up (self->model))
    return;
  gtk_widget_grab_focus (GTK_WIDGET (self->expander));
  inf_dbus_jobs1_call_remove_places (get_jobs (self), place->project, paths,
                                     inf_client_model_get_cancellable (self->model), on_removed,
                                     g_object_ref (self));
}

static const char *
describe_kind (InfPlaceViewKind kind)
{
  switch (kind)
    {
    case INF_PLACE_VIEW_SOFTWARE:
      return _ ("Software that jobs may read");
    case INF_PLACE_VIEW_PRIVATE:
      return _ ("A private file that is sent");
    case INF_PLACE_VIEW_VARIABLE:
      return _ ("A variable that is sent");
    case INF_PLACE_VIEW_LEFT_OUT:
      return _ ("Left out");
    case INF_PLACE_VIEW_DESTINATION:
      return _ ("A folder that jobs may start in or write to");
    case INF_PLACE_VIEW_DATA:
    default:
      return _ ("Data that jobs may read and change");
    }
}

static void
add_row (InfPlacesGroup *self, InfPlaceView *place)
{
  g_autofree char *path = inf_offer_text_format_path (place->path);
  g_autofree char *project = inf_offer_text_format_path (place->project);
  /* Translators: %s is the path of a project or a job file */
  g_autofree char *scope
      = *project ? g_strdup_printf (_ ("For “%s”"), project) : g_strdup (_ ("For all projects"));
  g_autofree char *subtitle = g_strjoin ("\n", describe_kind (place->kind), scope, NULL);
  GtkWidget *row = g_object_new (ADW_TYPE_ACTION_ROW, "use-markup", FALSE, NULL);
  GtkWidget *button
      = g_object_new (GTK_TYPE_BUTTON, "label", _ ("Withdraw"), "valign", GTK_ALIGN_CENTER, NULL);

  g_object_set (row, "title", path, "subtitle", subtitle, NULL);
  g_object_set_data_full (G_OBJECT (button), "place", inf_record_ref (place), inf_record_unref);
  g_signal_connect_swapped (button, "clicked", G_CALLBACK (on_remove_clicked), self);
  adw_action_row_add_suffix (ADW_ACTION_ROW (row), button);
  adw_expander_row_add_row (self->expander, row);
  g_ptr_array_add (self->rows, row);
}

/* @places: (nullable) */
static void
show_places (InfPlacesGroup *self, const GPtrArray *places, const char *status)
{
  for (guint i = 0; i < self->rows->len; i++)
    adw_expander_row_remove (self->expander, self->rows->pdata[i]);
  g_ptr_array_set_size (self->rows, 0);
  for (guint i = 0; places && i < places->len; i++)
    add_row (self, places->pdata[i]);
  adw_expander_row_set_subtitle (self->expander, status);
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfPlacesGroup) self = user_data;
  g_autoptr (GVariant) list = NULL;
  g_autoptr (GError) error = NULL;

  inf_dbus_jobs1_call_list_places_finish (INF_DBUS_JOBS1 (source), &list, result, &error);
  if (!self->model || !self->is_up)
    return;
  if (error)
    {
      show_error (self, error);
      return;
    }
  g_autoptr (GPtrArray) places = inf_reply_decode_list (&inf_place_view_type, list);
  guint n_places = places ? places->len : 0;
  g_autofree char *count
      = g_strdup_printf (ngettext ("%u answer", "%u answers", n_places), n_places);

  show_places (self, places, n_places > 0 ? count : _ ("No saved answers"));
}

static void
reload (InfPlacesGroup *self)
{
  self->is_up = inf_client_model_is_up (self->model);
  if (!self->is_up)
    {
      show_places (self, NULL, _ ("Available while this node is running"));
      return;
    }
  inf_dbus_jobs1_call_list_places (get_jobs (self), "",
                                   inf_client_model_get_cancellable (self->model), on_listed,
                                   g_object_ref (self));
}

static void
on_model_changed (InfPlacesGroup *self)
{
  if (self->model && self->is_up != inf_client_model_is_up (self->model))
    reload (self);
}

static void
inf_places_group_dispose (GObject *object)
{
  g_clear_object (&INF_PLACES_GROUP (object)->model);
  g_clear_pointer (&INF_PLACES_GROUP (object)->rows, g_ptr_array_unref);
  G_OBJECT_CLASS (inf_places_group_parent_class)->dispose (object);
}

static void
inf_places_group_class_init (InfPlacesGroupClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_places_group_dispose;
}

static void
inf_places_group_init (InfPlacesGroup *self)
{
  self->rows = g_ptr_array_new ();
  self->expander = g_object_new (ADW_TYPE_EXPANDER_ROW, "use-markup", FALSE, "title",
                                 _ ("Saved Answers"), NULL);
  inf_accessible_name_inner (GTK_WIDGET (self->expander), GTK_TYPE_SWITCH, _ ("Saved Answers"));
  g_object_set (self, "title", _ ("Places"), "description",
                _ ("What your jobs may get without asking again"), NULL);
  adw_preferences_group_add (ADW_PREFERENCES_GROUP (self), GTK_WIDGET (self->expander));
}

AdwPreferencesGroup *
inf_places_group_new (InfClientModel *model)
{
  InfPlacesGroup *self = g_object_new (INF_TYPE_PLACES_GROUP, NULL);

  self->model = g_object_ref (model);
  g_signal_connect_object (model, "changed", G_CALLBACK (on_model_changed), self,
                           G_CONNECT_SWAPPED);
  reload (self);
  return ADW_PREFERENCES_GROUP (self);
}
