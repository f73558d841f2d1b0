#include "grid/standby/inf-standby-store.h"

#include "common/inf-db.h"
#include "common/record/inf-message.h"

#include <string.h>

/* The guest's job store has the log of each run too. */
#define SPOOL_COPIES 2

/* `holds.objects` is an array of InfObjectId. */
const InfDbSchema inf_standby_store_schema = {
  .label = "standby store",
  .application_id = 0x496e6653, /* "InfS" */
  .sql = "CREATE TABLE records (node BLOB NOT NULL, name TEXT NOT NULL, record BLOB NOT NULL,"
         " UNIQUE (node, name));"
         "CREATE TABLE holds (node BLOB NOT NULL, name TEXT NOT NULL, size_bytes INTEGER NOT NULL,"
         " objects BLOB, UNIQUE (node, name));"
         "CREATE TABLE spools (node BLOB NOT NULL, name TEXT NOT NULL, start INTEGER NOT NULL,"
         " data BLOB NOT NULL, UNIQUE (node, name, start));",
};

typedef struct
{
  InfStorePins *pins;
  guint64 size_bytes;
} Hold;

typedef struct
{
  GHashTable *holds; /* name → Hold */
  guint64 held_bytes;
  guint64 spool_bytes;
} Space;

struct _InfStandbyStore
{
  InfDb *db;
  InfStore *objects;
  GHashTable *spaces; /* InfPeerId → Space */
};

static void
hold_free (gpointer data)
{
  g_autofree Hold *hold = data;

  inf_store_pins_free (hold->pins);
}

static void
space_free (gpointer data)
{
  g_autofree Space *space = data;

  g_hash_table_unref (space->holds);
}

static Space *
ensure_space (InfStandbyStore *self, const InfPeerId *guest)
{
  Space *space = g_hash_table_lookup (self->spaces, guest);

  if (space)
    return space;
  space = g_new0 (Space, 1);
  space->holds = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, hold_free);
  g_hash_table_insert (self->spaces, inf_peer_id_copy (guest), space);
  return space;
}

/* @ids: (nullable): an array of InfObjectId */
static void
pin (InfStandbyStore *self, const InfPeerId *guest, const char *name, GBytes *ids,
     guint64 size_bytes)
{
  Space *space = ensure_space (self, guest);
  const Hold *old = g_hash_table_lookup (space->holds, name);
  Hold *hold = g_new (Hold, 1);
  gsize ids_bytes = 0;
  const InfObjectId *id = ids ? g_bytes_get_data (ids, &ids_bytes) : NULL;

  *hold = (Hold){ inf_store_pins_new (self->objects), size_bytes };
  for (gsize i = 0; i < ids_bytes / sizeof *id; i++)
    inf_store_pins_add (hold->pins, &id[i]);
  inf_store_pins_grant (hold->pins, guest);
  space->held_bytes += size_bytes - (old ? old->size_bytes : 0);
  g_hash_table_replace (space->holds, g_strdup (name), hold);
}

static gboolean
load_holds (InfStandbyStore *self, GError **error)
{
  g_auto (InfDbQuery) query
      = inf_db_query (self->db, error, "SELECT node, name, size_bytes, objects FROM holds");

  for (;;)
    {
      g_autofree char *name = NULL;
      g_autoptr (GBytes) ids = NULL;
      guint64 size_bytes;
      InfPeerId guest;

      if (!inf_db_next (&query, INF_DB_INTO_ID (guest), INF_DB_INTO (name),
                        INF_DB_INTO (size_bytes), INF_DB_INTO (ids)))
        return !query.has_failed;
      pin (self, &guest, name ?: "", ids, size_bytes);
    }
}

static gboolean
count_spools (InfStandbyStore *self, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      self->db, error, "SELECT node, sum (length (data)) FROM spools GROUP BY node");
  guint64 size_bytes;
  InfPeerId guest;

  while (inf_db_next (&query, INF_DB_INTO_ID (guest), INF_DB_INTO (size_bytes)))
    ensure_space (self, &guest)->spool_bytes = size_bytes;
  return !query.has_failed;
}

/* Pins all held objects, so open this before the store is swept. */
InfStandbyStore *
inf_standby_store_open (const char *path, InfStore *objects, GError **error)
{
  InfStandbyStore *self = g_rc_box_new0 (InfStandbyStore);

  self->objects = inf_store_ref (objects);
  self->spaces = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, space_free);
  self->db = inf_db_open (path, &inf_standby_store_schema, error);
  if (self->db && load_holds (self, error) && count_spools (self, error))
    return self;
  inf_standby_store_unref (self);
  return NULL;
}

InfStandbyStore *
inf_standby_store_ref (InfStandbyStore *self)
{
  return g_rc_box_acquire (self);
}

static void
abandon_hold (gpointer name, gpointer value, gpointer user_data)
{
  Hold *hold = value;

  inf_store_pins_abandon (g_steal_pointer (&hold->pins));
}

static void
abandon_space (gpointer guest, gpointer space, gpointer user_data)
{
  g_hash_table_foreach (((Space *)space)->holds, abandon_hold, NULL);
}

static void
clear (gpointer data)
{
  InfStandbyStore *self = data;

  g_hash_table_foreach (self->spaces, abandon_space, NULL);
  g_hash_table_unref (self->spaces);
  g_clear_pointer (&self->db, inf_db_close);
  inf_store_unref (self->objects);
}

void
inf_standby_store_unref (InfStandbyStore *self)
{
  g_rc_box_release_full (self, clear);
}

static gboolean
write_record (InfStandbyStore *self, const InfPeerId *node, const char *name, GBytes *record,
              GError **error)
{
  return inf_db_execute (self->db, error,
                         "INSERT INTO records VALUES (?1, ?2, ?3)"
                         " ON CONFLICT (node, name) DO UPDATE SET record = ?3",
                         INF_DB_ID (*node), INF_DB_TEXT (name), INF_DB_BYTES (record));
}

gboolean
inf_standby_store_put (InfStandbyStore *self, const InfPeerId *node, const char *name,
                       const InfRecordType *type, gconstpointer record, GError **error)
{
  g_autoptr (GBytes) encoded = inf_message_encode (type, record);

  return write_record (self, node, name, encoded, error);
}

/**
 * inf_standby_store_list:
 * @node: (nullable): %NULL for all
 *
 * Returns: (transfer full): the readable records whose names start with @prefix, oldest first
 */
GPtrArray *
inf_standby_store_list (InfStandbyStore *self, const InfPeerId *node, const char *prefix,
                        const InfRecordType *type)
{
  const InfPeerId id = node ? *node : (InfPeerId){ 0 };
  g_autoptr (GError) error = NULL;
  g_auto (InfDbQuery) query = inf_db_query (
      self->db, &error,
      "SELECT record FROM records WHERE (?1 OR node = ?2) AND instr (name, ?3) = 1 ORDER BY rowid",
      INF_DB_INT (node == NULL), INF_DB_ID (id), INF_DB_TEXT (prefix));
  GPtrArray *records = inf_record_list_new ();
  GBytes *column;

  while (inf_db_next (&query, INF_DB_INTO (column)))
    {
      g_autoptr (GBytes) encoded = column;
      gpointer record = encoded ? inf_message_decode (type, encoded, NULL) : NULL;

      if (record)
        g_ptr_array_add (records, record);
      else
        g_warning ("a stored %s is corrupt", type->name);
    }
  if (error)
    g_warning ("%s", error->message);
  return records;
}

static GBytes *
list_ids (const InfObjectSet *set)
{
  InfObjectId *ids = g_new (InfObjectId, set->objects->len);

  for (guint i = 0; i < set->objects->len; i++)
    ids[i] = g_array_index (set->objects, InfObject, i).id;
  return g_bytes_new_take (ids, set->objects->len * sizeof *ids);
}

static gboolean
write_hold (InfStandbyStore *self, const InfPeerId *guest, const char *name, GBytes *ids,
            guint64 size_bytes, GError **error)
{
  return inf_db_execute (self->db, error, "REPLACE INTO holds VALUES (?1, ?2, ?3, ?4)",
                         INF_DB_ID (*guest), INF_DB_TEXT (name), INF_DB_UINT (size_bytes),
                         INF_DB_BYTES (ids));
}

/* Replaces the hold @name.
 * @objects: must have come from @guest or from the hosts of its jobs, because it may read them */
gboolean
inf_standby_store_hold (InfStandbyStore *self, const InfPeerId *guest, const char *name,
                        const InfObjectSet *objects, GError **error)
{
  g_autoptr (GBytes) ids = list_ids (objects);

  if (!write_hold (self, guest, name, ids, objects->size_bytes, error))
    return FALSE;
  pin (self, guest, name, ids, objects->size_bytes);
  return TRUE;
}

/* Returns the disk space of the hold @name, or of all that @guest has if that is %NULL. */
guint64
inf_standby_store_count_bytes (InfStandbyStore *self, const InfPeerId *guest, const char *name)
{
  const Space *space = g_hash_table_lookup (self->spaces, guest);

  if (!space)
    return 0;
  if (!name)
    return space->held_bytes + SPOOL_COPIES * space->spool_bytes;
  const Hold *hold = g_hash_table_lookup (space->holds, name);
  return hold ? hold->size_bytes : 0;
}

/* @offset: the size of the spool so far
 * @data: whole frames */
gboolean
inf_standby_store_append_spool (InfStandbyStore *self, const InfPeerId *guest, const char *name,
                                guint64 offset, GBytes *data, GError **error)
{
  if (!inf_db_execute (self->db, error, "INSERT INTO spools VALUES (?1, ?2, ?3, ?4)",
                       INF_DB_ID (*guest), INF_DB_TEXT (name), INF_DB_UINT (offset),
                       INF_DB_BYTES (data)))
    return FALSE;
  ensure_space (self, guest)->spool_bytes += g_bytes_get_size (data);
  return TRUE;
}

/* Returns: (transfer full) (nullable): whole frames from @offset on. Each appended piece must fit
 *   into @max_bytes */
GBytes *
inf_standby_store_read_spool (InfStandbyStore *self, const InfPeerId *guest, const char *name,
                              guint64 offset, gsize max_bytes, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      self->db, error,
      "SELECT substr (data, max (?3 - start, 0) + 1) FROM spools WHERE node = ?1 AND name = ?2"
      " AND start >= (SELECT max (start) FROM spools WHERE node = ?1 AND name = ?2 AND start <= ?3)"
      " AND start + length (data) > ?3 ORDER BY start",
      INF_DB_ID (*guest), INF_DB_TEXT (name), INF_DB_UINT (offset));
  g_autoptr (GByteArray) frames = g_byte_array_new ();
  GBytes *column;

  while (inf_db_next (&query, INF_DB_INTO (column)))
    {
      g_autoptr (GBytes) piece = column;

      if (!piece || frames->len + g_bytes_get_size (piece) > max_bytes)
        break;
      g_byte_array_append (frames, g_bytes_get_data (piece, NULL), g_bytes_get_size (piece));
    }
  return query.has_failed ? NULL : g_byte_array_free_to_bytes (g_steal_pointer (&frames));
}

guint64
inf_standby_store_get_spool_size (InfStandbyStore *self, const InfPeerId *guest, const char *name)
{
  g_auto (InfDbQuery) query
      = inf_db_query (self->db, NULL,
                      "SELECT start + length (data) FROM spools WHERE node = ?1 AND name = ?2"
                      " ORDER BY start DESC LIMIT 1",
                      INF_DB_ID (*guest), INF_DB_TEXT (name));
  guint64 size_bytes = 0;

  inf_db_next (&query, INF_DB_INTO (size_bytes));
  return size_bytes;
}

/* @kept: (nullable): the name of a hold that stays */
static gboolean
delete_rows (InfStandbyStore *self, const InfPeerId *node, const char *kept, GError **error)
{
  return inf_db_execute (self->db, error, "DELETE FROM records WHERE node = ?1", INF_DB_ID (*node))
         && inf_db_execute (self->db, error, "DELETE FROM spools WHERE node = ?1",
                            INF_DB_ID (*node))
         && inf_db_execute (self->db, error, "DELETE FROM holds WHERE node = ?1 AND name IS NOT ?2",
                            INF_DB_ID (*node), INF_DB_TEXT (kept));
}

static gboolean
release_work (gpointer name, gpointer value, gpointer user_data)
{
  const Hold *hold = value;
  Space *space = user_data;

  if (g_str_equal (name, INF_STANDBY_ITEM_JOBS) || g_str_equal (name, INF_STANDBY_ITEM_FILES))
    return FALSE;
  space->held_bytes -= hold->size_bytes;
  return TRUE;
}

/**
 * inf_standby_store_replace_copy:
 * @record: the encoded %INF_STANDBY_ITEM_GUEST
 * @files: (nullable): %NULL if they are unchanged
 *
 * Replaces the copy of @guest and deletes its work, or changes nothing.
 */
gboolean
inf_standby_store_replace_copy (InfStandbyStore *self, const InfPeerId *guest, GBytes *record,
                                const InfObjectSet *jobs, const InfObjectSet *files, GError **error)
{
  g_autoptr (GBytes) job_ids = list_ids (jobs);
  g_autoptr (GBytes) file_ids = files ? list_ids (files) : NULL;
  gboolean is_written
      = inf_db_begin (self->db, error) && delete_rows (self, guest, INF_STANDBY_ITEM_FILES, error)
        && write_record (self, guest, INF_STANDBY_ITEM_GUEST, record, error)
        && write_hold (self, guest, INF_STANDBY_ITEM_JOBS, job_ids, jobs->size_bytes, error);

  if (is_written && files)
    is_written
        = write_hold (self, guest, INF_STANDBY_ITEM_FILES, file_ids, files->size_bytes, error);
  if (!inf_db_end (self->db, is_written, error))
    return FALSE;

  pin (self, guest, INF_STANDBY_ITEM_JOBS, job_ids, jobs->size_bytes);
  if (files)
    pin (self, guest, INF_STANDBY_ITEM_FILES, file_ids, files->size_bytes);
  Space *space = ensure_space (self, guest);
  g_hash_table_foreach_remove (space->holds, release_work, space);
  space->spool_bytes = 0;
  return TRUE;
}

gboolean
inf_standby_store_remove (InfStandbyStore *self, const InfPeerId *node, GError **error)
{
  gboolean is_deleted = inf_db_begin (self->db, error) && delete_rows (self, node, NULL, error);

  if (!inf_db_end (self->db, is_deleted, error))
    return FALSE;
  g_hash_table_remove (self->spaces, node);
  return TRUE;
}
