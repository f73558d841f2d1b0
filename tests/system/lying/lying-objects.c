#include "grid/lease/inf-stored-list.h"
#include "grid/standby/submitter/inf-queue-copier.h"
#include "tests/system/lying/lying-message.h"
#include "tests/system/lying/lying-plan.h"
#include "tests/system/lying/lying-wrap.h"

#include <string.h>

/* Lies in the records that a submitter and its standby download from each other. They are changed
 * before they are hashed. The sites are "object RECORD", and "quota". */

LYING_WRAP (inf_queue_copier_run_async);
LYING_WRAP (inf_stored_bytes_put);
LYING_WRAP (inf_stored_list_put);

/* Adds the value "lease", an InfLeaseName, to the leases that the submitter claims to read. */
static GBytes *
add_lease (const char *site, GBytes *bytes)
{
  g_autoptr (GBytes) name = lying_plan_get_value ("lease");
  g_autoptr (InfQueueCopy) copy = inf_message_decode (&inf_queue_copy_type, bytes, NULL);

  if (!name || !copy || !lying_plan_take (site, "add-lease"))
    return NULL;
  g_assert_cmpuint (g_bytes_get_size (name), ==, sizeof (InfLeaseName));
  inf_record_list_add (copy->leases, &inf_lease_name_type, g_bytes_get_data (name, NULL));
  return inf_message_encode (&inf_queue_copy_type, copy);
}

/* Makes a job's findings name the values "object", an InfObject, and "path". */
static GBytes *
change_findings (const char *site, GBytes *bytes)
{
  g_autoptr (GBytes) object = lying_plan_get_value ("object");
  g_autoptr (GBytes) path = lying_plan_get_value ("path");
  g_autoptr (InfJobCopy) copy = inf_message_decode (&inf_job_copy_type, bytes, NULL);

  if (!object || !path || !copy || !lying_plan_take (site, "findings"))
    return NULL;
  InfJobFindings *findings = copy->findings;
  char ***lists[] = { &findings->chosen_inputs, &findings->chosen_software,
                      &findings->approved_inputs, &findings->sent_private };
  const char *paths[] = { g_bytes_get_data (path, NULL), NULL };

  g_assert_cmpuint (g_bytes_get_size (object), ==, sizeof findings->program);
  memcpy (&findings->program, g_bytes_get_data (object, NULL), sizeof findings->program);
  for (guint i = 0; i < G_N_ELEMENTS (lists); i++)
    inf_set_strv (lists[i], g_strdupv ((char **)paths));
  g_bytes_unref (copy->encoded_findings);
  copy->encoded_findings = inf_message_encode (&inf_job_findings_type, findings);
  return inf_message_encode (&inf_job_copy_type, copy);
}

gboolean
__wrap_inf_stored_bytes_put (InfStore *store, InfStorePins *pins, GBytes *bytes,
                             InfObject *ret_object, GError **error)
{
  g_autofree char *site = g_strconcat ("object ", lying_message_get_name (bytes), NULL);
  g_autoptr (GBytes) changed = NULL;

  if (lying_plan_covers (site))
    {
      changed = add_lease (site, bytes) ?: change_findings (site, bytes);
      changed = changed ?: lying_message_mutate (site, bytes);
    }
  return __real_inf_stored_bytes_put (store, pins, changed ?: bytes, ret_object, error);
}

/* The linker does not redirect the call within inf-stored-list.c. */
gboolean
__wrap_inf_stored_list_put (InfStore *store, InfStorePins *pins, InfFileList *list,
                            InfObject *ret_object, GError **error)
{
  g_autoptr (GBytes) bytes = inf_file_list_encode (list);

  return __wrap_inf_stored_bytes_put (store, pins, bytes, ret_object, error);
}

void
__wrap_inf_queue_copier_run_async (InfQueueCopier *self, const InfPeerId *standby,
                                   guint64 quota_bytes, GCancellable *cancellable,
                                   GAsyncReadyCallback callback, gpointer user_data)
{
  if (lying_plan_take ("quota", "ignore"))
    quota_bytes = G_MAXINT64;
  __real_inf_queue_copier_run_async (self, standby, quota_bytes, cancellable, callback, user_data);
}
