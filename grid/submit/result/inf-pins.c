#include "grid/submit/result/inf-pins.h"

#include "common/inf-db.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/inputs/inf-snapshot.h"

#include <string.h>

struct _InfJobPins
{
  InfStore *store;
  InfJobStore *job_store;
  GHashTable *inputs;  /* job id → InfStorePins */
  GHashTable *outputs; /* likewise */
  GHashTable *copies;  /* "JOB/RUN" → InfStorePins, for the latest copy of the checkpoint files */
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
pin_earlier (InfJobPins *self, const InfJobPart *part)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfFileList) outputs = inf_file_list_decode (part->outputs, &error);

  if (outputs)
    inf_job_pins_add_part (self, part, outputs);
  else
    g_warning ("cannot decode an output list of job %s: %s", part->job_id, error->message);
}

/* Keeps the input files of jobs from before a restart in the store. A job whose input list was
 * lost is skipped here; it reports the error when its files are sent to the hosts. */
static void
pin_earlier_inputs (InfJobPins *self)
{
  g_autoptr (GError) error = NULL;
  g_auto (GStrv) ids = inf_job_store_list_with_inputs (self->job_store, &error);

  if (!ids)
    g_warning ("cannot list the jobs' inputs: %s", error->message);
  for (char **id = ids; id && *id; id++)
    {
      g_autoptr (GBytes) bytes = inf_job_store_get_inputs (self->job_store, *id, NULL);
      g_autoptr (InfJobSnapshot) snapshot = bytes ? inf_job_snapshot_decode (bytes, NULL) : NULL;

      if (!snapshot)
        continue;
      InfStorePins *pins = inf_store_pins_new (self->store);
      inf_job_snapshot_pin (snapshot, pins);
      g_hash_table_insert (self->inputs, g_strdup (*id), pins);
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
  pin_earlier_inputs (self);
  g_autoptr (GPtrArray) parts = inf_job_store_list_parts (job_store, NULL, &error);
  if (!parts)
    g_warning ("cannot read the saved output lists: %s", error->message);
  for (guint i = 0; parts && i < parts->len; i++)
    pin_earlier (self, parts->pdata[i]);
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
  g_free (self);
}

/* @pins: (transfer full) (nullable): replaces the job's previous ones */
void
inf_job_pins_set_inputs (InfJobPins *self, const InfRun *run, InfStorePins *pins)
{
  if (pins)
    g_hash_table_insert (self->inputs, g_strdup (run->id_text), pins);
  else
    g_hash_table_remove (self->inputs, run->id_text);
}

static gboolean
is_of_job (gpointer key, gpointer pins, gpointer job_id)
{
  return g_str_has_prefix (key, job_id);
}

void
inf_job_pins_release_parts (InfJobPins *self, const InfRun *run)
{
  g_hash_table_remove (self->outputs, run->id_text);
  g_hash_table_foreach_remove (self->copies, is_of_job, run->id_text);
}

/* Moves the pins of @run from @table to @stolen. */
static void
steal_pins (GHashTable *table, const InfRun *run, GPtrArray *stolen)
{
  GHashTableIter iter;
  gpointer key, pins;

  g_hash_table_iter_init (&iter, table);
  while (g_hash_table_iter_next (&iter, &key, &pins))
    if (is_of_job (key, pins, run->id_text))
      {
        g_hash_table_iter_steal (&iter);
        g_ptr_array_add (stolen, pins);
        g_free (key);
      }
}

/* Releases the files that @parts don't name, once the job store is on disk. */
void
inf_job_pins_replace_parts (InfJobPins *self, const InfRun *run, GPtrArray *parts)
{
  g_autoptr (GPtrArray) old = g_ptr_array_new ();

  steal_pins (self->outputs, run, old);
  steal_pins (self->copies, run, old);
  for (guint i = 0; i < parts->len; i++)
    pin_earlier (self, parts->pdata[i]);
  for (guint i = 0; i < old->len; i++)
    inf_db_when_saved (free_when_saved, old->pdata[i]);
}

gboolean
inf_job_pins_has_outputs (InfJobPins *self, const InfRun *run)
{
  return g_hash_table_contains (self->outputs, run->id_text);
}

/* Returns: (transfer full) (element-type InfObjectId): the files of finished jobs */
GArray *
inf_job_pins_list_retained (InfJobPins *self)
{
  GHashTable *tables[] = { self->outputs, self->inputs, self->copies };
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
