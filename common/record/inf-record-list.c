#include "common/record/inf-record.h"

/* Lists of records: a GPtrArray in C, and an array in a GVariant. */

/* Returns: (transfer full): an empty array that owns the records that are added to it */
GPtrArray *
inf_record_list_new (void)
{
  return g_ptr_array_new_with_free_func (inf_record_unref);
}

/* Appends a copy of @record, which must be valid, to a list from inf_record_list_new(). */
void
inf_record_list_add (GPtrArray *list, const InfRecordType *type, gconstpointer record)
{
  gpointer copy = inf_record_copy (type, record);

  g_return_if_fail (copy);
  g_ptr_array_add (list, copy);
}

/* Returns: (transfer floating): an array of the records in @list, which may be %NULL */
GVariant *
inf_record_list_to_variant (const InfRecordType *type, const GPtrArray *list)
{
  g_autofree char *signature = inf_record_dup_signature (type);
  guint n_items = list ? list->len : 0;
  g_autofree GVariant **items = g_new (GVariant *, n_items);

  for (guint i = 0; i < n_items; i++)
    items[i] = inf_record_to_variant (type, list->pdata[i]);
  return g_variant_new_array (G_VARIANT_TYPE (signature), items, n_items);
}

/**
 * inf_record_list_from_variant:
 * @value: as for inf_record_update()
 * @error: as for inf_record_update()
 *
 * Returns: (transfer full) (nullable): the records in the array @value
 */
GPtrArray *
inf_record_list_from_variant (const InfRecordType *type, GVariant *value, GError **error)
{
  g_autoptr (GVariant) array = g_variant_ref_sink (value);
  g_autoptr (GPtrArray) list = inf_record_list_new ();

  if (!g_variant_is_of_type (array, G_VARIANT_TYPE_ARRAY))
    {
      inf_field_reject (error, "invalid %s list: must be an array", type->name);
      return NULL;
    }
  for (gsize i = 0, n_items = g_variant_n_children (array); i < n_items; i++)
    {
      g_autoptr (GVariant) item = g_variant_get_child_value (array, i);
      gpointer record = inf_record_from_variant (type, item, error);

      if (!record)
        return NULL;
      g_ptr_array_add (list, record);
    }
  return g_steal_pointer (&list);
}
