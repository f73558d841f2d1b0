#include "common/inf-wire.h"
#include "common/record/inf-message.h"
#include "tests/system/lying/lying-wrap.h"

/* Linked with --wrap. Saves each encoded message as $RECORDING_DIR/NAME@SIZE. */

LYING_WRAP (inf_message_encode);
LYING_WRAP (inf_wire_encode);

static GBytes *
save (const char *name, GBytes *bytes)
{
  gsize size;
  const char *data = g_bytes_get_data (bytes, &size);
  g_autofree char *path = g_strdup_printf ("%s/%s@%zu", g_getenv ("RECORDING_DIR"), name, size);

  g_assert_true (g_file_test (path, G_FILE_TEST_EXISTS)
                 || g_file_set_contents (path, data, (gssize)size, NULL));
  return bytes;
}

GBytes *
__wrap_inf_message_encode (const InfRecordType *type, gconstpointer record)
{
  return save (type->name, __real_inf_message_encode (type, record));
}

GBytes *
__wrap_inf_wire_encode (guint8 kind, GVariant *body)
{
  g_autofree char *name = g_strdup_printf ("kind %u", kind);

  return save (name, __real_inf_wire_encode (kind, body));
}
