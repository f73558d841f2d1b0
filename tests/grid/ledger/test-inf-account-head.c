#include "grid/ledger/inf-account-head.h"

#include "common/inf-error.h"
#include "grid/ledger/inf-entry.h"

static InfKeypair *owner;

static gboolean
offer (GBytes **head, InfKeypair *signer, guint64 number, guint64 amount_ucredits)
{
  const InfEntry entry = { .account = *inf_keypair_get_public_key (owner),
                           .number = number,
                           .kind = INF_ENTRY_PAY,
                           .amount_ucredits = amount_ucredits };
  g_autoptr (GBytes) bytes = inf_entry_sign (&entry, signer);
  GBytes *next = inf_account_head_advance (*head, bytes, inf_keypair_get_peer_id (owner), NULL);

  if (!next)
    return FALSE;
  g_bytes_unref (*head);
  *head = next;
  return TRUE;
}

/* @numbers: of its entries, a digit each */
static void
assert_kept (GBytes *head, const char *numbers)
{
  g_autoptr (GPtrArray) entries
      = inf_account_head_open (head, inf_keypair_get_peer_id (owner), NULL);
  InfEntry entry;

  g_assert_cmpuint (entries->len, ==, strlen (numbers));
  for (guint i = 0; i < entries->len; i++)
    {
      g_assert_true (inf_entry_parse (&entry, entries->pdata[i], NULL));
      g_assert_cmpuint (entry.number, ==, g_ascii_digit_value (numbers[i]));
    }
}

static void
test_only_a_higher_number_replaces (void)
{
  g_autoptr (GBytes) head = NULL;

  g_assert_true (offer (&head, owner, 3, 1) && offer (&head, owner, 5, 1)
                 && offer (&head, owner, 5, 1));
  g_assert_false (offer (&head, owner, 4, 1));
  assert_kept (head, "5");
}

static void
test_two_of_one_number_stay_for_good (void)
{
  g_autoptr (GBytes) head = NULL;

  for (guint amount = 1; amount <= 3; amount++)
    offer (&head, owner, 5, amount);
  assert_kept (head, "55");
  offer (&head, owner, 6, 1);
  offer (&head, owner, 7, 1);
  assert_kept (head, "557");
}

static void
test_nobody_frames_another (void)
{
  g_autoptr (InfKeypair) other = inf_keypair_generate ();
  g_autoptr (GBytes) head = NULL;
  g_autoptr (GError) error = NULL;

  offer (&head, owner, 5, 1);
  g_assert_false (offer (&head, other, 5, 2));
  g_assert_null (inf_account_head_open (head, inf_keypair_get_peer_id (other), &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  owner = inf_keypair_generate ();
  g_test_add_func ("/account-head/higher-number", test_only_a_higher_number_replaces);
  g_test_add_func ("/account-head/fork", test_two_of_one_number_stay_for_good);
  g_test_add_func ("/account-head/framing", test_nobody_frames_another);
  int status = g_test_run ();
  inf_keypair_unref (owner);
  return status;
}
