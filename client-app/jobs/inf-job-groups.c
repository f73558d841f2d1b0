#include "client-app/jobs/inf-job-groups.h"

#include "client-app/jobs/inf-project-item.h"

/* The other jobs of a project are in its table. */
#define JOBS_PER_PROJECT 3

/**
 * InfJobGroups:
 *
 * The rows of My Jobs: the active jobs, and then each #InfProjectItem with its newest jobs. The
 * jobs without a project have no table, so they all follow, below a heading of their own.
 */
struct _InfJobGroups
{
  GObject parent_instance;

  GListModel *jobs; /* newest first */
  gboolean is_flat;
  GListStore *rows;
  GPtrArray *shown;     /* the items of @rows */
  GHashTable *projects; /* the InfProjectItem of each folder that has had jobs */
  GHashTable *placed;   /* the Placement of each job */
};

typedef enum
{
  PLACEMENT_ACTIVE = 1,
  PLACEMENT_ALONE,
  PLACEMENT_PINNED, /* in its project, however old it is */
  PLACEMENT_IN_PROJECT,
} Placement;

/* A project, with the rows below it. */
typedef struct
{
  GPtrArray *rows;
  guint n_jobs;
} Group;

G_DEFINE_FINAL_TYPE (InfJobGroups, inf_job_groups, G_TYPE_OBJECT)

static Placement
choose_placement (const InfJobItem *job)
{
  if (job->is_active)
    return PLACEMENT_ACTIVE;
  if (!*job->view.project || job->is_removed)
    return PLACEMENT_ALONE;
  if (job->view.awaits_answer || job->view.delivery != INF_DELIVERY_COMPLETE)
    return PLACEMENT_PINNED;
  return PLACEMENT_IN_PROJECT;
}

static void
free_group (gpointer data)
{
  Group *group = data;

  g_ptr_array_unref (group->rows);
  g_free (group);
}

static Group *
add_group (GPtrArray *groups, gpointer first_row)
{
  Group *group = g_new0 (Group, 1);

  group->rows = g_ptr_array_new ();
  g_ptr_array_add (group->rows, first_row);
  g_ptr_array_add (groups, group);
  return group;
}

static InfProjectItem *
get_project (InfJobGroups *self, const char *folder)
{
  if (!g_hash_table_contains (self->projects, folder))
    g_hash_table_insert (self->projects, g_strdup (folder), inf_project_item_new (folder));
  return g_hash_table_lookup (self->projects, folder);
}

/* Returns: (transfer container): the rows. Each project is at the position of its newest job */
static GPtrArray *
list_rows (InfJobGroups *self)
{
  GPtrArray *rows = g_ptr_array_new ();
  g_autoptr (GPtrArray) groups = g_ptr_array_new_with_free_func (free_group);
  g_autoptr (GPtrArray) others = g_ptr_array_new ();
  g_autoptr (GHashTable) by_folder = g_hash_table_new (g_str_hash, g_str_equal);

  g_hash_table_remove_all (self->placed);
  for (guint i = 0; i < g_list_model_get_n_items (self->jobs); i++)
    {
      g_autoptr (InfJobItem) job = g_list_model_get_item (self->jobs, i);
      const char *folder = job->view.project;
      Placement placement = choose_placement (job);

      g_hash_table_insert (self->placed, job, GINT_TO_POINTER (placement));
      if (self->is_flat || placement == PLACEMENT_ACTIVE)
        g_ptr_array_add (rows, job);
      else if (placement == PLACEMENT_ALONE)
        g_ptr_array_add (others, job);
      if (self->is_flat || placement == PLACEMENT_ALONE || !*folder)
        continue;

      if (!g_hash_table_contains (by_folder, folder))
        g_hash_table_insert (by_folder, (gpointer)folder,
                             add_group (groups, get_project (self, folder)));
      Group *group = g_hash_table_lookup (by_folder, folder);
      gboolean is_recent = placement != PLACEMENT_ACTIVE && group->rows->len <= JOBS_PER_PROJECT;
      group->n_jobs++;
      if (is_recent || placement == PLACEMENT_PINNED)
        g_ptr_array_add (group->rows, job);
    }
  for (guint i = 0; i < groups->len; i++)
    {
      const Group *group = groups->pdata[i];

      inf_project_item_set_n_jobs (group->rows->pdata[0], group->n_jobs);
      g_ptr_array_extend (rows, group->rows, NULL, NULL);
    }
  inf_project_item_set_n_jobs (get_project (self, ""), others->len);
  if (groups->len > 0 && others->len > 0)
    g_ptr_array_add (rows, get_project (self, ""));
  g_ptr_array_extend (rows, others, NULL, NULL);
  return rows;
}

/* Replaces only the rows that differ, so that the others keep the focus and the selection. */
static void
regroup (InfJobGroups *self)
{
  g_autoptr (GPtrArray) old = g_steal_pointer (&self->shown);
  GPtrArray *new = list_rows (self);
  guint n_common = MIN (old->len, new->len);
  guint n_before = 0;
  guint n_after = 0;

  while (n_before < n_common && old->pdata[n_before] == new->pdata[n_before])
    n_before++;
  while (n_before + n_after < n_common
         && old->pdata[old->len - 1 - n_after] == new->pdata[new->len - 1 - n_after])
    n_after++;
  self->shown = new;

  guint n_removed = old->len - n_before - n_after;
  guint n_added = new->len - n_before - n_after;
  if (n_removed + n_added > 0)
    g_list_store_splice (self->rows, n_before, n_removed,
                         n_added > 0 ? new->pdata + n_before : NULL, n_added);
}

static void
inf_job_groups_finalize (GObject *object)
{
  InfJobGroups *self = INF_JOB_GROUPS (object);

  g_object_unref (self->jobs);
  g_object_unref (self->rows);
  g_ptr_array_unref (self->shown);
  g_hash_table_unref (self->projects);
  g_hash_table_unref (self->placed);
  G_OBJECT_CLASS (inf_job_groups_parent_class)->finalize (object);
}

static void
inf_job_groups_class_init (InfJobGroupsClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_groups_finalize;
}

static void
inf_job_groups_init (InfJobGroups *self)
{
  self->rows = g_list_store_new (G_TYPE_OBJECT);
  self->shown = g_ptr_array_new ();
  self->projects = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_object_unref);
  self->placed = g_hash_table_new (NULL, NULL);
}

/* @jobs: of #InfJobItem, newest first */
InfJobGroups *
inf_job_groups_new (GListModel *jobs)
{
  InfJobGroups *self = g_object_new (INF_TYPE_JOB_GROUPS, NULL);

  self->jobs = g_object_ref (jobs);
  g_signal_connect_object (jobs, "items-changed", G_CALLBACK (regroup), self, G_CONNECT_SWAPPED);
  regroup (self);
  return self;
}

/* Returns: (transfer none): a list of #InfJobItem and #InfProjectItem */
GListModel *
inf_job_groups_get_rows (InfJobGroups *self)
{
  return G_LIST_MODEL (self->rows);
}

/* @is_flat: whether to list all jobs and no projects, as for the results of a search */
void
inf_job_groups_set_flat (InfJobGroups *self, gboolean is_flat)
{
  self->is_flat = is_flat;
  regroup (self);
}

/* Moves the row of @job if its state calls for that. */
void
inf_job_groups_update_job (InfJobGroups *self, InfJobItem *job)
{
  Placement placement = GPOINTER_TO_INT (g_hash_table_lookup (self->placed, job));

  if (placement != 0 && placement != choose_placement (job))
    regroup (self);
}
