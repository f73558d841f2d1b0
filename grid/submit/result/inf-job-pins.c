#include "grid/submit/result/inf-job-pins.h"

#include "common/inf-db.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/inputs/inf-job-snapshot.h"

#include <string.h>

struct _InfJobPins
{
  InfStore *store;
  InfJobStore *job_store;
  GHashTable *inputs;  /* job id → InfStorePins */
  GHashTable *outputs; /* likewise */
  GHashTable *copies;  /* "JOB/RUN" → InfStorePins, for the latest copy of the checkpoint files */
  GHashTable *changes; /* "JOB/SEQUENCE" → InfStorePins */
};

static void
free_when_saved (gboolean is_saved, gpointer pins)
{
  inf_store_pins_free (pins);
}

/* @outputs: the decoded list of @part. A copy replaces the previous one of its run */
void
inf_job_pins_add_part (InfJobPins *self, const InfJobPart *part, const InfFileList *outputs)
{
  gboolean is_copy = part->kind == INF_JOB_PART_COPY;
  GHashTable *table = is_copy ? self->copies : self->outputs;
  g_autofree char *key = is_copy ? g_strdup_printf ("%s/%u", part->job_id, part->run_number)
                                 : g_strdup (part->job_id);
  InfStorePins *pins = g_hash_table_lookup (table, key);
  gpointer old_key = NULL, replaced = NULL;

  if (is_copy)
    g_hash_table_steal_extended (table, key, &old_key, &replaced);
  if (is_copy || !pins)
    {
      pins = inf_store_pins_new (self->store);
      g_hash_table_insert (table, g_steal_pointer (&key), pins);
    }
  inf_stored_tree_pin (pins, outputs->files);
  /* After a crash, the job store may still name the previous copy. */
  if (replaced)
    inf_db_when_saved (free_when_saved, replaced);
  g_free (old_key);
}

static void
pin_part (InfJobPins *self, const InfJobPart *part)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfFileList) outputs = inf_file_list_decode (part->outputs, &error);

  if (outputs)
    inf_job_pins_add_part (self, part, outputs);
  else
    g_warning ("cannot decode an output list of job %s: %s", part->job_id, error->message);
}

/* @snapshot: (nullable): encoded. If it is lost, the job fails when its files are sent */
static void
pin_snapshot (InfJobPins *self, const char *id, GBytes *snapshot)
{
  g_autoptr (InfJobSnapshot) decoded = snapshot ? inf_job_snapshot_decode (snapshot, NULL) : NULL;

  if (!decoded)
    return;
  InfStorePins *pins = inf_store_pins_new (self->store);
  inf_job_snapshot_pin (decoded, pins);
  inf_job_pins_set_inputs (self, id, pins);
}

static char *
get_change_key (const char *job_id, const InfChange *change)
{
  return g_strdup_printf ("%s/%u", job_id, change->sequence);
}

/* @changes: (nullable) (element-type InfChange) */
static void
pin_changes (InfJobPins *self, const char *job_id, const GPtrArray *changes)
{
  for (guint i = 0; changes && i < changes->len; i++)
    {
      const InfChange *change = changes->pdata[i];
      InfStorePins *pins = inf_store_pins_new (self->store);

      inf_stored_tree_pin (pins, change->files->files);
      g_hash_table_insert (self->changes, get_change_key (job_id, change), pins);
    }
}

/* Keeps the inputs and the unmerged changes of the jobs from before a restart in the store. */
static void
pin_earlier_jobs (InfJobPins *self)
{
  g_autoptr (GError) error = NULL;
  g_auto (GStrv) ids = inf_job_store_list_with_inputs (self->job_store, &error);

  if (!ids)
    g_warning ("cannot list the jobs' inputs: %s", error->message);
  for (char **id = ids; id && *id; id++)
    {
      g_autoptr (GBytes) snapshot = inf_job_store_get_inputs (self->job_store, *id, NULL);
      g_autoptr (GPtrArray) changes = inf_job_store_list_changes (self->job_store, *id, NULL);

      pin_snapshot (self, *id, snapshot);
      pin_changes (self, *id, changes);
    }
}

/* Pins the files that @job_store names. Both stores must outlive the returned object. */
InfJobPins *
inf_job_pins_new (InfStore *store, InfJobStore *job_store)
{
  InfJobPins *self = g_new0 (InfJobPins, 1);
  g_autoptr (GError) error = NULL;

  self->store = store;
  self->job_store = job_store;
  self->outputs = g_hash_table_new_full (g_str_hash, g_str_equal, g_free,
                                         (GDestroyNotify)inf_store_pins_free);
  self->inputs = g_hash_table_new_full (g_str_hash, g_str_equal, g_free,
                                        (GDestroyNotify)inf_store_pins_free);
  self->copies = g_hash_table_new_full (g_str_hash, g_str_equal, g_free,
                                        (GDestroyNotify)inf_store_pins_free);
  self->changes = g_hash_table_new_similar (self->copies);
  pin_earlier_jobs (self);
  g_autoptr (GPtrArray) parts = inf_job_store_list_parts (job_store, NULL, &error);
  if (!parts)
    g_warning ("cannot read the saved output lists: %s", error->message);
  for (guint i = 0; parts && i < parts->len; i++)
    pin_part (self, parts->pdata[i]);
  return self;
}

/* Frees a table of #InfStorePins but leaves the pinned files in the store, because they are
 * needed after a restart. */
static void
leave_pins (GHashTable *table)
{
  GHashTableIter iter;
  gpointer job_id, pins;

  g_hash_table_iter_init (&iter, table);
  while (g_hash_table_iter_next (&iter, &job_id, &pins))
    {
      g_hash_table_iter_steal (&iter);
      inf_store_pins_abandon (pins);
      g_free (job_id);
    }
  g_hash_table_unref (table);
}

void
inf_job_pins_free (InfJobPins *self)
{
  leave_pins (self->outputs);
  leave_pins (self->inputs);
  leave_pins (self->copies);
  leave_pins (self->changes);
  g_free (self);
}

/* @pins: (transfer full) (nullable): replaces the previous ones of the job or run @id */
void
inf_job_pins_set_inputs (InfJobPins *self, const char *id, InfStorePins *pins)
{
  if (pins)
    g_hash_table_insert (self->inputs, g_strdup (id), pins);
  else
    g_hash_table_remove (self->inputs, id);
}

static gboolean
is_of_job (gpointer key, gpointer pins, gpointer job_id)
{
  return g_str_has_prefix (key, job_id);
}

/* Releases the parts and changes of the job or run @id. */
void
inf_job_pins_release_outputs (InfJobPins *self, const char *id)
{
  g_hash_table_remove (self->outputs, id);
  g_hash_table_foreach_remove (self->copies, is_of_job, (char *)id);
  g_hash_table_foreach_remove (self->changes, is_of_job, (char *)id);
}

/* Removes the pins for @id from @table. Their files stay until the job store is on disk. */
static void
release_when_saved (GHashTable *table, const char *id)
{
  GHashTableIter iter;
  gpointer key, pins;

  g_hash_table_iter_init (&iter, table);
  while (g_hash_table_iter_next (&iter, &key, &pins))
    {
      if (!is_of_job (key, pins, (char *)id))
        continue;
      g_hash_table_iter_steal (&iter);
      g_free (key);
      inf_db_when_saved (free_when_saved, pins);
    }
}

/* Pins the files of a stored @commit, in place of the parts that it has replaced. */
void
inf_job_pins_apply_commit (InfJobPins *self, const InfJobCommit *commit)
{
  const char *job_id = commit->job->id_text;

  pin_changes (self, job_id, commit->changes);
  pin_snapshot (self, job_id, commit->snapshot);
  if (commit->savepoint)
    {
      pin_part (self, commit->savepoint);
      return;
    }

  /* An earlier release may have left the parts of several runs. */
  g_autoptr (GPtrArray) rest = inf_job_store_list_parts (self->job_store, commit->run_id, NULL);
  if (!rest || rest->len > 0)
    return;
  release_when_saved (self->outputs, commit->run_id);
  release_when_saved (self->copies, commit->run_id);
}

void
inf_job_pins_release_change (InfJobPins *self, const char *job_id, const InfChange *change)
{
  g_autofree char *key = get_change_key (job_id, change);

  g_hash_table_remove (self->changes, key);
}

/* Returns: (transfer full) (element-type InfObjectId): the files of finished jobs */
GArray *
inf_job_pins_list_retained (InfJobPins *self)
{
  GHashTable *tables[] = { self->outputs, self->inputs, self->copies, self->changes };
  g_auto (GStrv) ids = inf_job_store_list_unfinished (self->job_store, NULL);
  g_autoptr (GHashTable) unfinished = g_hash_table_new (g_str_hash, g_str_equal);
  GArray *retained = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
  GHashTableIter iter;
  gpointer key, pins;

  for (char **id = ids; id && *id; id++)
    g_hash_table_add (unfinished, *id);
  for (guint i = 0; i < G_N_ELEMENTS (tables); i++)
    for (g_hash_table_iter_init (&iter, tables[i]); g_hash_table_iter_next (&iter, &key, &pins);)
      {
        g_autofree char *job_id = g_strndup (key, strcspn (key, "/"));
        const GArray *objects = inf_store_pins_get_ids (pins);

        if (!g_hash_table_contains (unfinished, job_id))
          g_array_append_vals (retained, objects->data, objects->len);
      }
  return retained;
}
