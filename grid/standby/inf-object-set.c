#include "grid/standby/inf-object-set.h"

#define FILE_OVERHEAD_BYTES 4096
/* No disk has such a file, and millions of them still have a sum. */
#define MAX_COUNTED_BYTES ((guint64)1 << 41)

InfObjectSet *
inf_object_set_new (void)
{
  InfObjectSet *self = g_new0 (InfObjectSet, 1);

  self->objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
  self->members = g_hash_table_new_full (inf_object_hash, inf_object_equal, g_free, NULL);
  return self;
}

void
inf_object_set_free (InfObjectSet *self)
{
  if (!self)
    return;
  g_hash_table_unref (self->members);
  g_array_unref (self->objects);
  g_free (self);
}

/* @object: untrusted */
guint64
inf_object_count_space (const InfObject *object)
{
  return MIN (object->size_bytes, MAX_COUNTED_BYTES) + FILE_OVERHEAD_BYTES;
}

/* Returns whether @object is new. One without a hash is ignored. */
bool
inf_object_set_add (InfObjectSet *self, const InfObject *object)
{
  if (!inf_object_is_known (object) || g_hash_table_contains (self->members, object))
    return false;
  g_hash_table_add (self->members, g_memdup2 (object, sizeof *object));
  g_array_append_val (self->objects, *object);
  if (!g_uint64_checked_add (&self->size_bytes, self->size_bytes, inf_object_count_space (object)))
    self->size_bytes = G_MAXUINT64;
  return true;
}

void
inf_object_set_add_tree (InfObjectSet *self, const InfTree *tree)
{
  for (guint i = 0; i < tree->len; i++)
    if (inf_tree_get (tree, i)->kind == INF_ENTRY_FILE)
      inf_object_set_add (self, &inf_tree_get (tree, i)->object);
}

/* Keeps only the first @n_objects. */
void
inf_object_set_truncate (InfObjectSet *self, guint n_objects)
{
  for (guint i = n_objects; i < self->objects->len; i++)
    {
      const InfObject *object = &g_array_index (self->objects, InfObject, i);

      self->size_bytes -= inf_object_count_space (object);
      g_hash_table_remove (self->members, object);
    }
  g_array_set_size (self->objects, n_objects);
}
