#include "common/inf-error.h"
#include "discovery/identity/inf-administration.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-node-name.h"
#include "discovery/identity/inf-recovery-key.h"
#include "discovery/identity/inf-statement-batch.h"

#include <glib/gstdio.h>
#include <sys/stat.h>

#define NOW_US G_GINT64_CONSTANT (1700000000000000)
#define GRANT 1000
#define DAY(n) (NOW_US + (n)*G_TIME_SPAN_DAY)

/* oak is the founder, elm an administrator, and ash an ordinary member. */
typedef struct
{
  InfKeypair *recovery;
  InfMembership *oak, *elm, *ash;
} Fixture;

static const InfPeerId *
id_of (const InfMembership *node)
{
  return &inf_membership_get_certificate (node)->peer_id;
}

static const InfPublicKey *
key_of (const InfMembership *node)
{
  return &inf_membership_get_certificate (node)->terms.subject;
}

static gboolean
accepts (const InfMembership *node, const InfMembership *peer)
{
  return inf_membership_check_certificate (node, inf_membership_get_certificate (peer), NULL);
}

static void
pull (InfMembership *node, const InfMembership *source, gint64 now_unix_us)
{
  g_autoptr (GBytes) known = inf_statement_batch_list_known (inf_membership_get_statements (node));
  guint64 cursor = 0;

  do
    {
      g_autoptr (GBytes) batch
          = inf_statement_batch_select (inf_membership_get_statements (source), known, &cursor);
      g_assert_true (inf_membership_merge (node, batch, now_unix_us, NULL, NULL));
    }
  while (cursor != 0);
}

static InfMembership *
admit (InfMembership *issuer, const char *name, gint64 now_unix_us)
{
  g_autoptr (InfKeypair) keypair = inf_keypair_generate ();
  g_autoptr (InfCertificate) certificate = inf_membership_issue (
      issuer, inf_keypair_get_public_key (keypair), name, TRUE, now_unix_us, NULL);
  g_autoptr (GBytes) batch
      = inf_statement_batch_select (inf_membership_get_statements (issuer), NULL, NULL);

  return inf_membership_join (keypair, inf_membership_get_grid (issuer), certificate->bytes, batch,
                              NOW_US, NULL);
}

/* Signs without the checks of an honest node. Returns whether @node stored the statement. */
static gboolean
inject (InfMembership *node, const InfMembership *signer, const InfStatement *draft)
{
  g_autoptr (InfStatement) statement = inf_statement_sign (draft, inf_membership_get_grid (signer),
                                                           inf_membership_get_keypair (signer));
  gboolean has_changed;

  inf_membership_merge (node, statement->bytes, NOW_US + 1, &has_changed, NULL);
  return has_changed;
}

static void
set_up (Fixture *f, gconstpointer data)
{
  g_autoptr (InfKeypair) founder = inf_keypair_generate ();

  f->recovery = inf_keypair_generate ();
  f->oak = inf_membership_create_grid (founder, inf_keypair_get_public_key (f->recovery), "lab",
                                       "oak", &(InfGridCredits){ GRANT, 1 }, NOW_US, NULL);
  f->elm = admit (f->oak, "elm", NOW_US);
  g_assert_true (inf_administration_appoint (f->oak, NULL, id_of (f->elm), NOW_US, NULL));
  f->ash = admit (f->oak, "ash", NOW_US);
  pull (f->elm, f->oak, NOW_US);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  inf_keypair_unref (f->recovery);
  inf_membership_unref (f->oak);
  inf_membership_unref (f->elm);
  inf_membership_unref (f->ash);
}

static void
test_file_round_trip (Fixture *f, gconstpointer data)
{
  g_autofree char *dir = g_dir_make_tmp ("infinity-test-XXXXXX", NULL);
  g_autofree char *file = g_build_filename (dir, "membership", NULL);
  InfKeypair *founder = inf_membership_get_keypair (f->oak);
  g_autoptr (GError) error = NULL;
  struct stat info;

  g_assert_true (inf_administration_remove (f->oak, NULL, id_of (f->ash), NOW_US, NULL));
  g_assert_true (inf_membership_save (f->oak, dir, &error));
  g_assert_cmpint (g_stat (file, &info), ==, 0);
  g_assert_cmpint (info.st_mode & 0777, ==, 0600);

  g_autoptr (InfMembership) loaded = inf_membership_load (dir, founder, &error);
  g_assert_no_error (error);
  g_assert_true (inf_membership_is_founder (loaded));
  g_assert_true (accepts (loaded, f->elm));
  g_assert_false (accepts (loaded, f->ash));

  g_assert_null (inf_membership_load (dir, f->recovery, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_clear_error (&error);
  g_assert_true (inf_membership_delete (dir, &error));
  g_assert_null (inf_membership_load (dir, founder, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  g_rmdir (dir);
}

static void
test_removed_member_may_return (Fixture *f, gconstpointer data)
{
  g_assert_true (inf_administration_remove (f->elm, NULL, id_of (f->ash), NOW_US, NULL));
  pull (f->oak, f->elm, NOW_US);
  g_autoptr (InfCertificate) second
      = inf_membership_issue (f->oak, key_of (f->ash), "ash", TRUE, NOW_US, NULL);
  g_assert_true (inf_membership_check_certificate (f->elm, second, NULL));
  g_assert_false (accepts (f->oak, f->ash));
  g_assert_cmpstr (second->terms.name, ==, "ash");
  g_assert_cmpuint (inf_membership_get_granted (f->oak, id_of (f->ash), NOW_US), ==, GRANT);

  g_assert_true (inf_administration_remove (f->elm, f->recovery, id_of (f->ash), NOW_US, NULL));
  g_assert_false (inf_membership_check_certificate (f->elm, second, NULL));
  g_assert_null (inf_membership_issue (f->elm, key_of (f->ash), "ash", TRUE, NOW_US, NULL));
}

static guint64
count_allowances (Fixture *f, const InfMembership *node, gint64 now_unix_us)
{
  return inf_membership_get_granted (f->oak, id_of (node), now_unix_us) - GRANT;
}

static void
test_allowance_counts_whole_days (Fixture *f, gconstpointer data)
{
  g_autoptr (InfMembership) late = admit (f->oak, "fir", DAY (2));
  g_autoptr (InfMembership) backdated = admit (f->oak, "yew", DAY (-300));

  g_assert_cmpuint (count_allowances (f, late, G_MININT64), ==, 0);
  g_assert_cmpuint (count_allowances (f, late, DAY (3) - 1), ==, 0);
  g_assert_cmpuint (count_allowances (f, late, DAY (3)), ==, 1);
  g_assert_cmpuint (count_allowances (f, backdated, DAY (3)), ==, 3);

  InfMember member = *inf_membership_get_self (late);
  g_assert_cmpint (inf_member_get_next_allowance_unix_us (&member, DAY (3)), ==, DAY (4));
  member.allowance_ucredits = G_GUINT64_CONSTANT (1) << 62;
  g_assert_cmpuint (inf_member_sum_allowances (&member, DAY (6)), ==, G_MAXINT64 - GRANT);

  InfGrid forged = *inf_membership_get_grid (f->oak);
  forged.created_unix_us--;
  g_assert_true (inf_grid_type.check (&forged, NULL));
  g_assert_false (inf_grid_id_equal (&forged.id, &inf_membership_get_grid (f->oak)->id));
}

static void
test_allowance_ends_with_removal (Fixture *f, gconstpointer data)
{
  g_assert_true (inf_administration_remove (f->oak, NULL, id_of (f->ash), DAY (2), NULL));
  g_assert_cmpuint (count_allowances (f, f->ash, DAY (9)), ==, 2);
  inf_record_unref (inf_membership_issue (f->oak, key_of (f->ash), "ash", TRUE, DAY (4), NULL));
  g_assert_cmpuint (count_allowances (f, f->ash, DAY (9)), ==, 9);
  g_assert_true (inf_administration_remove (f->oak, NULL, id_of (f->ash), DAY (6), NULL));
  g_assert_true (inf_administration_remove (f->oak, f->recovery, id_of (f->ash), DAY (8), NULL));
  g_assert_cmpuint (count_allowances (f, f->ash, DAY (9)), ==, 6);
}

static void
test_receiver_checks_authority (Fixture *f, gconstpointer data)
{
  InfStatement draft = { .subject = *key_of (f->oak), .generation = 9 };

  for (draft.kind = 0; draft.kind < INF_STATEMENT_ADMISSION; draft.kind++)
    {
      g_assert_false (inject (f->ash, f->ash, &draft));
      g_assert_cmpint (inject (f->ash, f->elm, &draft), ==, draft.kind == INF_STATEMENT_REMOVAL);
      g_assert_cmpint (inject (f->ash, f->oak, &draft), ==, draft.kind != INF_STATEMENT_DISMISSAL);
    }
  inject (f->ash, f->oak, &(InfStatement){ .subject = *key_of (f->elm), .generation = 9 });
  g_assert_true (accepts (f->ash, f->oak));
  g_assert_true (accepts (f->ash, f->elm));
}

static void
test_forgeries_are_rejected (Fixture *f, gconstpointer data)
{
  const InfGrid *grid = inf_membership_get_grid (f->oak);
  const InfStatement draft = { .subject = *key_of (f->ash), .generation = 1 };
  g_autoptr (InfStatement) removal = inf_statement_sign (&draft, grid, f->recovery);
  gsize size = g_bytes_get_size (removal->bytes);
  gboolean has_changed;

  for (gsize i = 0; i < size; i++)
    {
      guint8 *damaged = g_memdup2 (g_bytes_get_data (removal->bytes, NULL), size);
      damaged[i] ^= (guint8)(1u << (i % 8));
      g_autoptr (GBytes) flipped = g_bytes_new_take (damaged, size);
      inf_membership_merge (f->elm, flipped, NOW_US, &has_changed, NULL);
      g_assert_false (has_changed);
    }
  g_autoptr (InfMembership) other_grid
      = inf_membership_create_grid (inf_membership_get_keypair (f->oak), NULL, "lab", "oak",
                                    &(InfGridCredits){ GRANT }, NOW_US, NULL);
  g_assert_false (inject (f->elm, other_grid, &draft));

  /* An endorsement is only valid for its own administrator, and a certificate for its own key. */
  g_autoptr (InfMembership) fir = admit (f->elm, "fir", NOW_US);
  InfCertificate *genuine = inf_membership_get_certificate (fir);
  g_autoptr (InfCertificate) copied
      = inf_certificate_issue (inf_membership_get_keypair (fir), &genuine->terms, NULL);
  g_assert_false (inf_membership_check_certificate (f->ash, copied, NULL));
  g_assert_null (inf_membership_join (f->recovery, grid, genuine->bytes, NULL, NOW_US, NULL));
}

static void
test_backdating_does_not_help_a_thief (Fixture *f, gconstpointer data)
{
  gint64 since_us = NOW_US + 1;
  g_autoptr (InfMembership) fir = admit (f->oak, "fir", NOW_US - 5);

  g_assert_true (inf_administration_appoint (f->oak, NULL, id_of (fir), NOW_US - 5, NULL));
  pull (fir, f->oak, NOW_US);
  g_autoptr (InfMembership) yew = admit (fir, "yew", NOW_US - 5);
  g_assert_true (accepts (f->ash, yew));
  pull (f->ash, yew, since_us);
  g_assert_true (inf_administration_dismiss (f->ash, f->recovery, id_of (f->oak), &since_us,
                                             NOW_US + 9, NULL));
  g_autoptr (InfMembership) late = admit (f->oak, "late", NOW_US - 5);
  pull (f->elm, late, NOW_US);
  pull (f->elm, f->ash, NOW_US);
  pull (f->ash, late, NOW_US);
  g_assert_false (accepts (f->elm, fir) || accepts (f->elm, yew) || accepts (f->elm, late));
  g_assert_true (accepts (f->elm, f->ash));
  g_assert_cmpuint (inf_statement_batch_compute_digest (inf_membership_get_statements (f->elm)), ==,
                    inf_statement_batch_compute_digest (inf_membership_get_statements (f->ash)));

  /* A second dismissal corrects the time. */
  since_us++;
  g_assert_true (inf_administration_dismiss (f->ash, f->recovery, id_of (f->oak), &since_us,
                                             NOW_US + 9, NULL));
  pull (f->elm, f->ash, NOW_US);
  g_assert_true (accepts (f->elm, yew));
  g_assert_false (accepts (f->elm, late));
}

static void
test_recovery_after_flood (Fixture *f, gconstpointer data)
{
  g_autoptr (InfMembership) fir = admit (f->oak, "fir", NOW_US);
  g_autoptr (InfMembership) thief = admit (f->oak, "yew", NOW_US);
  InfStatement draft = { INF_STATEMENT_APPOINTMENT };

  while (inject (f->elm, f->oak, &draft))
    g_assert_cmpuint (++draft.generation, <, INF_MAX_FOUNDER_APPOINTMENTS);
  draft = (InfStatement){ INF_STATEMENT_REMOVAL, .subject = *key_of (f->ash) };
  g_assert_true (
      inf_administration_grant (f->oak, NULL, &(GList){ (gpointer)id_of (fir) }, 5, NOW_US, NULL));
  pull (f->ash, f->oak, NOW_US);
  InfStatementSet *flooded = (InfStatementSet *)inf_membership_get_statements (thief);
  while (draft.generation++ < INF_MAX_STATEMENTS_PER_SIGNER)
    {
      g_autoptr (InfStatement) removal = inf_statement_sign (
          &draft, inf_membership_get_grid (f->oak), inf_membership_get_keypair (f->oak));
      inf_statement_set_add (flooded, removal, NOW_US);
    }
  pull (f->elm, thief, NOW_US);
  g_assert_cmpuint (inf_statement_set_get_size (inf_membership_get_statements (f->elm)), ==,
                    INF_MAX_STATEMENTS_PER_SIGNER);

  g_assert_true (
      inf_administration_dismiss (f->ash, f->recovery, id_of (f->oak), NULL, NOW_US, NULL));
  pull (f->elm, f->ash, NOW_US);
  g_assert_true (accepts (f->elm, f->ash));
  g_assert_cmpuint (inf_membership_get_granted (f->elm, id_of (fir), NOW_US), ==, GRANT + 5);
}

static void
test_name_stays_with_its_key (Fixture *f, gconstpointer data)
{
  g_autoptr (InfMembership) second = admit (f->oak, "Ash", NOW_US);
  g_autoptr (InfMembership) fir = admit (f->oak, "fir", NOW_US);
  g_autoptr (InfMembership) backdated = admit (f->elm, "fir", NOW_US - 5);

  g_assert_cmpstr (inf_membership_get_name (f->oak, id_of (second)), ==, "Ash-2");
  pull (f->oak, f->elm, NOW_US);
  pull (f->ash, f->oak, NOW_US);
  g_assert_cmpstr (inf_membership_get_name (f->ash, id_of (fir)), ==, "fir");
  g_assert_true (g_str_has_prefix (inf_membership_get_name (f->ash, id_of (backdated)), "fir-"));
}

static void
assert_name_owner (InfMembership *node, const char *name, const InfMembership *owner)
{
  InfPeerId id;

  g_assert_true (inf_node_name_resolve (node, name, &id, NULL));
  g_assert_true (inf_peer_id_equal (&id, id_of (owner)));
}

static void
test_removal_releases_name (Fixture *f, gconstpointer data)
{
  g_assert_true (inf_administration_remove (f->oak, NULL, id_of (f->ash), NOW_US, NULL));
  assert_name_owner (f->oak, "ash", f->ash);
  g_autoptr (InfMembership) successor = admit (f->oak, "ash", NOW_US);
  assert_name_owner (successor, "ash", successor);
  g_assert_false (accepts (successor, f->ash));

  /* elm receives the admission before the removal. */
  inf_membership_merge (f->elm, inf_membership_get_certificate (successor)->bytes, NOW_US, NULL,
                        NULL);
  pull (f->elm, f->oak, NOW_US);
  assert_name_owner (f->elm, "ash", successor);

  inf_record_unref (inf_membership_issue (f->oak, key_of (f->ash), "ash", TRUE, NOW_US, NULL));
  g_assert_true (inf_administration_appoint (f->oak, NULL, id_of (f->ash), NOW_US, NULL));
  assert_name_owner (f->oak, "ash", successor);
  assert_name_owner (f->oak, "ash-2", f->ash);

  /* This name is never available, because of `--on all`. */
  g_autoptr (InfMembership) reserved = admit (f->oak, "all", NOW_US);
  assert_name_owner (f->oak, "all-2", reserved);
}

static void
test_dismissal_restores_name (Fixture *f, gconstpointer data)
{
  g_assert_true (inf_administration_remove (f->elm, NULL, id_of (f->ash), NOW_US, NULL));
  g_autoptr (InfMembership) thief = admit (f->elm, "ash", NOW_US);
  g_assert_true (
      inf_administration_dismiss (f->oak, f->recovery, id_of (f->elm), NULL, NOW_US, NULL));
  pull (thief, f->oak, NOW_US);
  assert_name_owner (thief, "ash", f->ash);
}

static void
test_name_admitted_twice_is_ambiguous (Fixture *f, gconstpointer data)
{
  g_autoptr (InfMembership) first = admit (f->oak, "fir", NOW_US);
  g_autoptr (InfMembership) second = admit (f->elm, "fir", NOW_US);
  InfPeerId id;

  pull (f->oak, f->elm, NOW_US);
  pull (f->elm, f->oak, NOW_US);
  g_assert_false (inf_node_name_resolve (f->oak, "fir", &id, NULL));
  g_assert_false (inf_node_name_resolve (f->elm, "fir", &id, NULL));

  g_assert_true (inf_administration_remove (f->oak, NULL, id_of (second), NOW_US, NULL));
  g_assert_true (inf_node_name_resolve (f->oak, "fir", &id, NULL));
  g_autoptr (InfCertificate) renamed
      = inf_membership_issue (f->oak, key_of (second), "yew", TRUE, NOW_US + 1, NULL);
  g_assert_true (inf_node_name_resolve (f->oak, "fir", &id, NULL));
  g_assert_true (inf_peer_id_equal (&id, id_of (first)));
}

/* ash has the first dismissal, but not yet the admission that it keeps. */
static void
test_repeated_dismissal_keeps_members (Fixture *f, gconstpointer data)
{
  g_autoptr (InfMembership) fir = admit (f->oak, "fir", NOW_US);

  g_assert_true (inf_administration_dismiss (fir, f->recovery, id_of (f->oak), NULL, NOW_US, NULL));
  const InfStatement *first
      = inf_statement_set_get_dismissal (inf_membership_get_statements (fir), key_of (f->oak));
  g_assert_true (inf_membership_merge (f->ash, first->bytes, NOW_US, NULL, NULL));
  g_assert_true (
      inf_administration_dismiss (f->ash, f->recovery, id_of (f->oak), NULL, NOW_US, NULL));
  g_assert_true (accepts (f->ash, fir));
}

/* This is the space that the largest peer record leaves in a gossip datagram. */
static void
test_largest_certificate (Fixture *f, gconstpointer data)
{
  g_autofree char *name = g_strnfill (INF_NAME_MAX_BYTES, 'x');
  g_autoptr (InfMembership) first = admit (f->elm, name, NOW_US);
  g_autoptr (InfMembership) second = admit (f->elm, name, NOW_US);

  g_assert_cmpuint (g_bytes_get_size (inf_membership_get_certificate (second)->bytes), <=, 328);
}

static void
test_recovery_key_text (Fixture *f, gconstpointer data)
{
  const InfGrid *grid = inf_membership_get_grid (f->ash);
  g_autofree char *text = inf_recovery_key_to_text (f->recovery);
  g_autofree char *typed = g_strdelimit (g_ascii_strup (text, -1), "-", ' ');
  g_autoptr (InfKeypair) key = inf_recovery_key_from_text (typed, grid, NULL);

  g_assert_nonnull (key);
  text[0] = text[0] == 'a' ? 'b' : 'a';
  g_assert_null (inf_recovery_key_from_text (text, grid, NULL));
  g_assert_null (inf_recovery_key_from_text ("", grid, NULL));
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
  add ("/membership/file-round-trip", test_file_round_trip);
  add ("/membership/removed-member-may-return", test_removed_member_may_return);
  add ("/membership/allowance-counts-whole-days", test_allowance_counts_whole_days);
  add ("/membership/allowance-ends-with-removal", test_allowance_ends_with_removal);
  add ("/membership/receiver-checks-authority", test_receiver_checks_authority);
  add ("/membership/forgeries-are-rejected", test_forgeries_are_rejected);
  add ("/membership/backdating-does-not-help-a-thief", test_backdating_does_not_help_a_thief);
  add ("/membership/recovery-after-flood", test_recovery_after_flood);
  add ("/membership/name-stays-with-its-key", test_name_stays_with_its_key);
  add ("/membership/removal-releases-name", test_removal_releases_name);
  add ("/membership/dismissal-restores-name", test_dismissal_restores_name);
  add ("/membership/name-admitted-twice-is-ambiguous", test_name_admitted_twice_is_ambiguous);
  add ("/membership/repeated-dismissal-keeps-members", test_repeated_dismissal_keeps_members);
  add ("/membership/largest-certificate", test_largest_certificate);
  add ("/membership/recovery-key-text", test_recovery_key_text);
  return g_test_run ();
}
