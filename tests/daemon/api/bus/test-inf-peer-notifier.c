#include "daemon/api/bus/inf-peer-notifier.h"

#define SECOND_US ((gint64)G_USEC_PER_SEC)

/* One fake peer, and the events that were reported for it. */
typedef struct
{
  InfPeerNotifier *notifier;
  GVariant *description; /* NULL while the peer is unknown */
  guint n_reported;
  InfPeerNotifierType type;
  GVariant *fields;
} Fixture;

static const InfPeerId peer = { .bytes = { 1, 2, 3 } };

static GVariant *
describe (const InfPeerId *id, gpointer user_data)
{
  Fixture *fixture = user_data;

  g_assert_true (inf_peer_id_equal (id, &peer));
  return fixture->description;
}

static void
emit (InfPeerNotifierType type, const InfPeerId *id, GVariant *fields, gpointer user_data)
{
  Fixture *fixture = user_data;

  g_clear_pointer (&fixture->fields, g_variant_unref);
  fixture->fields = g_variant_ref_sink (fields);
  fixture->type = type;
  fixture->n_reported++;
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->notifier = inf_peer_notifier_new (describe, emit, fixture);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_peer_notifier_free (fixture->notifier);
  g_clear_pointer (&fixture->description, g_variant_unref);
  g_clear_pointer (&fixture->fields, g_variant_unref);
}

static void
set_peer (Fixture *fixture, const char *text)
{
  g_clear_pointer (&fixture->description, g_variant_unref);
  fixture->description = text ? g_variant_ref_sink (g_variant_new_parsed (text)) : NULL;
}

static void
assert_reported (Fixture *fixture, InfPeerNotifierType type, const char *text)
{
  g_autoptr (GVariant) expected = g_variant_ref_sink (g_variant_new_parsed (text));
  g_auto (GVariantDict) fields = G_VARIANT_DICT_INIT (fixture->fields);
  GVariantIter iter;
  const char *key;
  GVariant *value;

  g_assert_cmpint (fixture->type, ==, type);
  g_assert_cmpuint (g_variant_n_children (fixture->fields), ==, g_variant_n_children (expected));
  g_variant_iter_init (&iter, expected);
  while (g_variant_iter_loop (&iter, "{&sv}", &key, &value))
    {
      g_autoptr (GVariant) found = g_variant_dict_lookup_value (&fields, key, NULL);
      g_assert_nonnull (found);
      g_assert_cmpvariant (found, value);
    }
}

static void
join (Fixture *fixture)
{
  set_peer (fixture, "{'state': <'alive'>, 'load': <1>, 'last-seen-ms': <@x 5>}");
  inf_peer_notifier_changed (fixture->notifier, &peer, 0);
}

static void
test_join_has_all_fields (Fixture *fixture, gconstpointer data)
{
  join (fixture);
  g_assert_cmpuint (fixture->n_reported, ==, 1);
  assert_reported (fixture, INF_PEER_NOTIFIER_JOINED,
                   "{'state': <'alive'>, 'load': <1>, 'last-seen-ms': <@x 5>}");
}

static void
test_only_changed_fields_are_reported (Fixture *fixture, gconstpointer data)
{
  join (fixture);
  set_peer (fixture, "{'state': <'alive'>, 'load': <2>, 'last-seen-ms': <@x 7>}");
  inf_peer_notifier_changed (fixture->notifier, &peer, SECOND_US);
  assert_reported (fixture, INF_PEER_NOTIFIER_CHANGED, "{'load': <2>, 'last-seen-ms': <@x 7>}");
}

static void
test_no_event_without_a_change (Fixture *fixture, gconstpointer data)
{
  join (fixture);
  set_peer (fixture, "{'state': <'alive'>, 'load': <1>, 'last-seen-ms': <@x 700>}");
  inf_peer_notifier_changed (fixture->notifier, &peer, SECOND_US);
  g_assert_cmpuint (fixture->n_reported, ==, 1);
}

static void
test_bursts_are_merged (Fixture *fixture, gconstpointer data)
{
  join (fixture);
  for (guint i = 0; i < 1000; i++)
    {
      g_autofree char *text = g_strdup_printf ("{'load': <%u>, 'last-seen-ms': <@x 0>}", i);
      gint64 now_us = i * SECOND_US / 1000;
      set_peer (fixture, text);
      inf_peer_notifier_changed (fixture->notifier, &peer, now_us);
      if (now_us >= inf_peer_notifier_get_deadline_us (fixture->notifier))
        inf_peer_notifier_tick (fixture->notifier, now_us);
    }
  g_assert_cmpuint (fixture->n_reported, <=, 3);
  inf_peer_notifier_tick (fixture->notifier, 2 * SECOND_US);
  assert_reported (fixture, INF_PEER_NOTIFIER_CHANGED, "{'load': <999>, 'last-seen-ms': <@x 0>}");
  g_assert_cmpint (inf_peer_notifier_get_deadline_us (fixture->notifier), ==, G_MAXINT64);
}

static void
test_death_is_reported_immediately_and_once (Fixture *fixture, gconstpointer data)
{
  join (fixture);
  set_peer (fixture, "{'state': <'suspect'>, 'load': <1>, 'last-seen-ms': <@x 9>}");
  inf_peer_notifier_changed (fixture->notifier, &peer, 1);
  set_peer (fixture, "{'state': <'dead'>, 'load': <1>, 'last-seen-ms': <@x 4000>}");
  inf_peer_notifier_gone (fixture->notifier, &peer, 2);
  assert_reported (fixture, INF_PEER_NOTIFIER_GONE,
                   "{'state': <'dead'>, 'last-seen-ms': <@x 4000>}");
  g_assert_cmpuint (fixture->n_reported, ==, 2);
  inf_peer_notifier_tick (fixture->notifier, 9 * SECOND_US);
  inf_peer_notifier_changed (fixture->notifier, &peer, 10 * SECOND_US);
  g_assert_cmpuint (fixture->n_reported, ==, 2);
}

static void
test_returning_peer_joins_again (Fixture *fixture, gconstpointer data)
{
  join (fixture);
  inf_peer_notifier_gone (fixture->notifier, &peer, 1);
  inf_peer_notifier_changed (fixture->notifier, &peer, 2);
  g_assert_cmpuint (fixture->n_reported, ==, 3);
  g_assert_cmpint (fixture->type, ==, INF_PEER_NOTIFIER_JOINED);
}

static void
test_removed_member_has_left (Fixture *fixture, gconstpointer data)
{
  join (fixture);
  set_peer (fixture, NULL);
  inf_peer_notifier_gone (fixture->notifier, &peer, 1);
  assert_reported (fixture, INF_PEER_NOTIFIER_GONE, "{'state': <'left'>, 'last-seen-ms': <@x -1>}");
}

static void
add (const char *path, void (*test) (Fixture *, gconstpointer))
{
  g_test_add (path, Fixture, NULL, set_up, test, tear_down);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  add ("/peer-notifier/join-has-all-fields", test_join_has_all_fields);
  add ("/peer-notifier/only-changed-fields-are-reported", test_only_changed_fields_are_reported);
  add ("/peer-notifier/no-event-without-a-change", test_no_event_without_a_change);
  add ("/peer-notifier/bursts-are-merged", test_bursts_are_merged);
  add ("/peer-notifier/death-is-reported-immediately-and-once",
       test_death_is_reported_immediately_and_once);
  add ("/peer-notifier/returning-peer-joins-again", test_returning_peer_joins_again);
  add ("/peer-notifier/removed-member-has-left", test_removed_member_has_left);
  return g_test_run ();
}
