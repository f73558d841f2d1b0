#include "common/inf-error.h"
#include "discovery/registry/inf-registrar.h"
#include "discovery/registry/inf-registration.h"

#include <string.h>

#define S G_USEC_PER_SEC

static const InfPeerId ash = { .bytes = { 9 } };

/* One node, ash, and two supernodes, with a simulated clock. */
typedef struct
{
  InfResourceTable *own;
  InfRegistration *registration;
  InfPeerId supernodes[2];
  InfResourceTable *tables[2];
  InfRegistrar *registrars[2];
  gboolean is_silent[2];
  guint n_updates;
  gint64 now_us;
} Fixture;

static void
set_up (Fixture *f, gconstpointer data)
{
  f->now_us = 1000 * S;
  f->own = inf_resource_table_new ();
  f->registration = inf_registration_new (f->own, &ash);
  for (guint i = 0; i < 2; i++)
    {
      f->supernodes[i].bytes[0] = (guint8)(i + 1);
      f->tables[i] = inf_resource_table_new ();
      f->registrars[i] = inf_registrar_new (f->tables[i]);
    }
  inf_registration_set_supernode (f->registration, &f->supernodes[0], f->now_us);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_registration_free (f->registration);
  inf_resource_table_free (f->own);
  for (guint i = 0; i < 2; i++)
    {
      inf_registrar_free (f->registrars[i]);
      inf_resource_table_free (f->tables[i]);
    }
}

static void
share (Fixture *f, guint32 number, gboolean is_shared)
{
  InfResource draft = { .peer = ash, .size_bytes = 1, .name = "name" };

  memcpy (draft.id.bytes, &number, sizeof number);
  g_autoptr (InfResource) resource = inf_resource_new (&draft);
  if (is_shared)
    inf_resource_table_put (f->own, resource);
  else
    inf_resource_table_remove (f->own, resource);
  inf_registration_queue_change (f->registration, resource);
}

/* Returns the count in the supernode's reply, or -1 if it does not reply. */
static gint64
deliver (Fixture *f, guint index, const InfRegistryUpdate *update)
{
  g_autoptr (GBytes) bytes = inf_message_encode (inf_registry_update_method.request, update);
  g_autoptr (InfRegistryUpdate) arrived
      = inf_message_decode (inf_registry_update_method.request, bytes, NULL);
  g_autoptr (GError) error = NULL;
  guint n_registered;

  f->n_updates++;
  if (f->is_silent[index])
    return -1;
  g_assert_nonnull (arrived);
  g_assert_true (inf_registrar_apply_update (f->registrars[index], &ash, arrived, f->now_us,
                                             &n_registered, &error));
  return n_registered;
}

/* Sends all updates that are due. Returns whether the last one succeeded. */
static gboolean
send_updates (Fixture *f)
{
  InfRegistryUpdate *update;
  gboolean is_accepted = TRUE;
  InfPeerId to;

  while ((update = inf_registration_next (f->registration, f->now_us, &to)))
    {
      gint64 n_registered = deliver (f, inf_peer_id_equal (&to, &f->supernodes[1]), update);
      is_accepted = inf_registration_handle_reply (f->registration, &to, n_registered, f->now_us);
      inf_record_unref (update);
    }
  return is_accepted;
}

static void
assert_registered (Fixture *f, guint first, guint second)
{
  g_autoptr (GPtrArray) at_first = inf_resource_table_list (f->tables[0], &ash);
  g_autoptr (GPtrArray) at_second = inf_resource_table_list (f->tables[1], &ash);

  g_assert_cmpuint (at_first->len, ==, first);
  g_assert_cmpuint (at_second->len, ==, second);
}

static void
test_sends_incremental_updates (Fixture *f, gconstpointer data)
{
  g_assert_true (send_updates (f));
  /* A node that shares nothing sends no updates. */
  g_assert_cmpuint (f->n_updates, ==, 0);
  for (guint32 i = 0; i < 2500; i++)
    share (f, i, TRUE);
  g_assert_true (send_updates (f));
  assert_registered (f, 2500, 0);
  g_assert_cmpuint (f->n_updates, ==, 3);
  share (f, 7, FALSE);
  share (f, 8, FALSE);
  share (f, 8, TRUE);
  g_assert_true (send_updates (f));
  assert_registered (f, 2499, 0);
  g_assert_cmpuint (f->n_updates, ==, 4);
}

static void
test_new_supernode_gets_full_update (Fixture *f, gconstpointer data)
{
  share (f, 1, TRUE);
  share (f, 2, TRUE);
  g_assert_true (send_updates (f));
  inf_registration_set_supernode (f->registration, &f->supernodes[1], f->now_us);
  g_assert_true (send_updates (f));
  assert_registered (f, 2, 2);
  /* The first supernode keeps the registration until it expires. */
  inf_registrar_expire (f->registrars[0], f->now_us + 1);
  assert_registered (f, 0, 2);
  /* Without a supernode, no update is scheduled. */
  inf_registration_set_supernode (f->registration, NULL, f->now_us);
  share (f, 3, TRUE);
  g_assert_cmpint (inf_registration_get_deadline_us (f->registration), ==, G_MAXINT64);
}

/* The only supernode is retried, but after a delay. */
static void
test_only_supernode_is_retried (Fixture *f, gconstpointer data)
{
  share (f, 1, TRUE);
  f->is_silent[0] = TRUE;
  g_assert_false (send_updates (f));
  g_assert_cmpuint (f->n_updates, ==, 1);
  f->is_silent[0] = FALSE;
  f->now_us = inf_registration_get_deadline_us (f->registration);
  g_assert_true (send_updates (f));
  assert_registered (f, 1, 0);
}

/* A supernode drops a registration if gossip wrongly declares the node dead. */
static void
test_registers_again_after_removal (Fixture *f, gconstpointer data)
{
  share (f, 1, TRUE);
  send_updates (f);
  inf_registrar_remove_member (f->registrars[0], &ash);
  assert_registered (f, 0, 0);
  f->now_us = inf_registration_get_deadline_us (f->registration);
  g_assert_false (send_updates (f));
  f->now_us = inf_registration_get_deadline_us (f->registration);
  g_assert_true (send_updates (f));
  assert_registered (f, 1, 0);
}

static void
test_silence_ends_a_registration (Fixture *f, gconstpointer data)
{
  share (f, 1, TRUE);
  send_updates (f);
  for (guint i = 0; i < 10; i++)
    {
      f->now_us = inf_registration_get_deadline_us (f->registration);
      g_assert_true (send_updates (f));
      inf_registrar_expire (f->registrars[0], f->now_us - INF_REGISTRAR_TIMEOUT_US);
    }
  assert_registered (f, 1, 0);
  inf_registrar_expire (f->registrars[0], f->now_us + 1);
  assert_registered (f, 0, 0);
}

static void
test_reply_from_former_supernode_is_ignored (Fixture *f, gconstpointer data)
{
  InfPeerId to;

  share (f, 1, TRUE);
  g_autoptr (InfRegistryUpdate) update = inf_registration_next (f->registration, f->now_us, &to);
  g_assert_nonnull (update);
  inf_registration_set_supernode (f->registration, &f->supernodes[1], f->now_us);
  g_assert_true (inf_registration_handle_reply (f->registration, &to, -1, f->now_us));
  g_assert_true (send_updates (f));
  assert_registered (f, 0, 1);
}

/* Otherwise a malicious node could add or remove search results for another node. */
static void
test_cannot_register_for_another_node (Fixture *f, gconstpointer data)
{
  const InfPeerId liar = { { 66 } };
  g_autoptr (GPtrArray) gone = g_ptr_array_new ();
  g_autoptr (GPtrArray) shared = g_ptr_array_new ();
  const InfRegistryUpdate update = { .gone = gone, .shared = shared };
  g_autoptr (InfResource) resource = inf_resource_new (&(InfResource){ .peer = ash });
  g_autoptr (GError) error = NULL;
  guint n_registered;

  share (f, 1, TRUE);
  send_updates (f);
  g_ptr_array_add (update.shared, resource);
  g_assert_true (inf_registrar_apply_update (f->registrars[0], &liar, &update, f->now_us,
                                             &n_registered, &error));
  g_assert_cmpuint (inf_resource_table_count (f->tables[0], &liar), ==, 1);
  assert_registered (f, 1, 0);
  g_ptr_array_set_size (update.shared, 0);
  g_autoptr (GPtrArray) present = inf_resource_table_list (f->tables[0], &ash);
  g_ptr_array_add (update.gone, present->pdata[0]);
  g_assert_true (inf_registrar_apply_update (f->registrars[0], &liar, &update, f->now_us,
                                             &n_registered, NULL));
  assert_registered (f, 1, 0);
}

static void
test_a_flood_of_searches (Fixture *f, gconstpointer data)
{
  const InfPeerId flooder = { { 66 } }, other = { { 67 } };
  const char *terms[] = { "name", NULL };
  guint n_served = 0;
  gboolean has_more;

  share (f, 1, TRUE);
  send_updates (f);
  for (guint i = 0; i < 10000; i++)
    {
      g_autoptr (GPtrArray) found
          = inf_registrar_find (f->registrars[0], &flooder, terms, f->now_us, &has_more);
      n_served += found != NULL;
    }
  g_assert_cmpuint (n_served, >, 100);
  g_assert_cmpuint (n_served, <, 1000);
  /* Other nodes are not affected. */
  g_autoptr (GPtrArray) found
      = inf_registrar_find (f->registrars[0], &other, terms, f->now_us, &has_more);
  g_assert_cmpuint (found->len, ==, 1);
  /* A dropped query succeeds when it is retried. */
  g_autoptr (GPtrArray) later = inf_registrar_find (
      f->registrars[0], &flooder, terms, f->now_us + 100 * G_TIME_SPAN_MILLISECOND, &has_more);
  g_assert_nonnull (later);
}

#define ADD(name, function)                                                                        \
  g_test_add ("/registration/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("differences", test_sends_incremental_updates);
  ADD ("another", test_new_supernode_gets_full_update);
  ADD ("only-one", test_only_supernode_is_retried);
  ADD ("forgotten", test_registers_again_after_removal);
  ADD ("lapse", test_silence_ends_a_registration);
  ADD ("late", test_reply_from_former_supernode_is_ignored);
  ADD ("for-another", test_cannot_register_for_another_node);
  ADD ("flood", test_a_flood_of_searches);
  return g_test_run ();
}
