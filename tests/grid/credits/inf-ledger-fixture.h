#pragma once

#include "grid/credits/inf-ledger.h"
#include "grid/lease/inf-voucher.h"

#include <glib/gstdio.h>
#include <string.h>

#define FIXTURE_OWNER 1
#define FIXTURE_PAYER 2

static const InfGridId fixture_grid = { { 7 } };

/* A ledger in a directory of its own, which is removed with it. */
typedef struct
{
  char *dir;
  char *path;
  InfKeypair *owner;
  InfLedger *ledger;
} Fixture;

static inline InfKeypair *
fixture_keypair (guint8 fill)
{
  guint8 seed[INF_SEED_SIZE_BYTES];

  memset (seed, fill, sizeof seed);
  return inf_keypair_from_seed (seed);
}

static inline void
fixture_reopen (Fixture *fixture)
{
  g_autoptr (GError) error = NULL;

  g_clear_pointer (&fixture->ledger, inf_ledger_close);
  fixture->ledger = inf_ledger_open (fixture->path, fixture->owner, &error);
  g_assert_no_error (error);
}

static inline void
fixture_set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = g_dir_make_tmp ("inf-ledger-XXXXXX", NULL);
  fixture->path = g_build_filename (fixture->dir, "ledger.sqlite", NULL);
  fixture->owner = fixture_keypair (data ? (guint8)GPOINTER_TO_UINT (data) : FIXTURE_OWNER);
  fixture_reopen (fixture);
}

static inline void
fixture_tear_down (Fixture *fixture, gconstpointer data)
{
  g_clear_pointer (&fixture->ledger, inf_ledger_close);
  g_autoptr (GDir) dir = g_dir_open (fixture->dir, 0, NULL);
  const char *name;
  while ((name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (fixture->dir, name, NULL);
      g_unlink (path);
    }
  g_rmdir (fixture->dir);
  g_free (fixture->dir);
  g_free (fixture->path);
  inf_keypair_unref (fixture->owner);
}

static inline void
fixture_grant (Fixture *fixture, guint64 amount_ucredits)
{
  g_autoptr (GError) error = NULL;

  g_assert_true (inf_ledger_set_granted (fixture->ledger, amount_ucredits, 1, &error));
  g_assert_no_error (error);
}

/* The lease that FILL stands for, in every function that takes an id. */
static inline const guint8 *
fixture_lease_id (guint8 fill)
{
  static guint8 ids[256][INF_LEASE_ID_SIZE_BYTES];

  memset (ids[fill], fill, sizeof ids[fill]);
  return ids[fill];
}

static inline InfLedgerEscrow
fixture_escrow (guint8 fill, guint64 amount_ucredits)
{
  InfLedgerEscrow escrow = { .amount_ucredits = amount_ucredits };

  memcpy (escrow.lease_id, fixture_lease_id (fill), sizeof escrow.lease_id);
  memset (escrow.job_id, 0xaa, sizeof escrow.job_id);
  memset (escrow.host.bytes, 0xbb, sizeof escrow.host.bytes);
  return escrow;
}

static inline void
fixture_pay (InfLedger *ledger, const InfLeaseTerms *terms, guint64 prepaid, guint64 served)
{
  g_autoptr (InfKeypair) payer = fixture_keypair (FIXTURE_PAYER);
  InfVoucher voucher = { .covers_ms = 1, .cumulative_ucredits = prepaid };

  memcpy (voucher.lease_id, terms->lease_id, sizeof voucher.lease_id);
  g_autoptr (GBytes) bytes = inf_voucher_sign (&voucher, payer);
  const InfLedgerClaim claim = { bytes, prepaid, served };
  g_assert_true (inf_ledger_update_claim (ledger, terms->lease_id, &claim, NULL));
}

/* Opens a lease of FIXTURE_PAYER on FIXTURE_OWNER, with a voucher unless @prepaid is 0. */
static inline InfLeaseTerms
fixture_claim (InfLedger *ledger, gint64 time_unix_us, guint64 prepaid, guint64 served)
{
  g_autoptr (InfKeypair) payer = fixture_keypair (FIXTURE_PAYER);
  g_autoptr (InfKeypair) host = fixture_keypair (FIXTURE_OWNER);
  InfLeaseTerms terms = { .submitter = *inf_keypair_get_public_key (payer),
                          .host = *inf_keypair_get_public_key (host),
                          .signed_unix_us = time_unix_us };

  g_assert_true (inf_ledger_open_claim (ledger, &fixture_grid, &terms, NULL, NULL));
  if (prepaid > 0)
    fixture_pay (ledger, &terms, prepaid, served);
  return terms;
}

static inline InfPairRecord *
fixture_income (InfLedger *ledger)
{
  g_autoptr (InfKeypair) payer = fixture_keypair (FIXTURE_PAYER);
  InfPairRecord *record = NULL;

  g_assert_true (inf_ledger_get_income (ledger, inf_keypair_get_peer_id (payer), &record, NULL));
  return record;
}
