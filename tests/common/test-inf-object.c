#include "common/inf-object.h"

static void
test_hash_covers_every_byte (void)
{
  for (guint i = 0; i < sizeof (InfObject); i++)
    {
      InfObject one = { 0 }, other = { 0 };

      ((guint8 *)&other)[i] = 1;
      g_assert_cmpuint (inf_object_hash (&one), !=, inf_object_hash (&other));
      g_assert_cmpint (inf_object_id_hash (&one) == inf_object_id_hash (&other), ==,
                       i >= sizeof one.id);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/object/hash-covers-every-byte", test_hash_covers_every_byte);
  return g_test_run ();
}
