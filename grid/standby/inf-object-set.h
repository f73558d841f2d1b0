#pragma once

#include "common/inf-tree.h"

/**
 * InfObjectSet:
 * @objects: (element-type InfObject): in the order in which they were added
 * @size_bytes: the disk space that they need
 */
typedef struct
{
  GArray *objects;
  guint64 size_bytes;

  /*< private >*/
  GHashTable *members;
} InfObjectSet;

InfObjectSet *inf_object_set_new (void);
void inf_object_set_free (InfObjectSet *self);

bool inf_object_set_add (InfObjectSet *self, const InfObject *object);
void inf_object_set_add_tree (InfObjectSet *self, const InfTree *tree);
void inf_object_set_truncate (InfObjectSet *self, guint n_objects);

guint64 inf_object_count_space (const InfObject *object);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfObjectSet, inf_object_set_free)
