#include "client-app/jobs/inf-project-item.h"

#include "common/inf-display.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfProjectItem:
 *
 * The row of a project in the list of jobs, with the properties `title`, `subtitle` and
 * `has-table`. With "" as its folder, it is the heading of the jobs without a project.
 */
struct _InfProjectItem
{
  GObject parent_instance;

  char *folder;
  guint n_jobs;
};

enum
{
  PROP_TITLE = 1,
  PROP_SUBTITLE,
  PROP_HAS_TABLE,
};

G_DEFINE_FINAL_TYPE (InfProjectItem, inf_project_item, G_TYPE_OBJECT)

/* "24 jobs · ~/sim" */
static char *
format_subtitle (InfProjectItem *self)
{
  g_autofree char *number = inf_ui_format_count (self->n_jobs);
  g_autofree char *count = g_strdup_printf (ngettext ("%s job", "%s jobs", self->n_jobs), number);

  if (!*self->folder)
    return g_steal_pointer (&count);
  g_autofree char *path = inf_display_path (self->folder);
  return g_strconcat (count, " · ", path, NULL);
}

static void
inf_project_item_get_property (GObject *object, guint id, GValue *value, GParamSpec *property)
{
  InfProjectItem *self = INF_PROJECT_ITEM (object);

  if (id == PROP_HAS_TABLE)
    g_value_set_boolean (value, *self->folder != '\0');
  else if (id == PROP_TITLE && !*self->folder)
    g_value_set_string (value, _ ("Other Jobs"));
  else if (id == PROP_TITLE)
    g_value_take_string (value, g_filename_display_basename (self->folder));
  else
    g_value_take_string (value, format_subtitle (self));
}

static void
inf_project_item_finalize (GObject *object)
{
  g_free (INF_PROJECT_ITEM (object)->folder);
  G_OBJECT_CLASS (inf_project_item_parent_class)->finalize (object);
}

static void
inf_project_item_class_init (InfProjectItemClass *klass)
{
  const GParamFlags flags = G_PARAM_READABLE | G_PARAM_STATIC_STRINGS;
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->get_property = inf_project_item_get_property;
  object_class->finalize = inf_project_item_finalize;
  g_object_class_install_property (object_class, PROP_TITLE,
                                   g_param_spec_string ("title", NULL, NULL, "", flags));
  g_object_class_install_property (object_class, PROP_SUBTITLE,
                                   g_param_spec_string ("subtitle", NULL, NULL, "", flags));
  g_object_class_install_property (object_class, PROP_HAS_TABLE,
                                   g_param_spec_boolean ("has-table", NULL, NULL, FALSE, flags));
}

static void
inf_project_item_init (InfProjectItem *self)
{
}

InfProjectItem *
inf_project_item_new (const char *folder)
{
  InfProjectItem *self = g_object_new (INF_TYPE_PROJECT_ITEM, NULL);

  self->folder = g_strdup (folder);
  return self;
}

const char *
inf_project_item_get_folder (InfProjectItem *self)
{
  return self->folder;
}

void
inf_project_item_set_n_jobs (InfProjectItem *self, guint n_jobs)
{
  if (n_jobs == self->n_jobs)
    return;
  self->n_jobs = n_jobs;
  g_object_notify (G_OBJECT (self), "subtitle");
}
