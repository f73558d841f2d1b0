#pragma once

#include "grid/lease/inf-lease-prepare.h"
#include "grid/lease/inf-lease.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

/* Fixed key pairs and lease terms, shared by the lease and payment tests. */

static inline InfKeypair *
fixture_keypair (guint8 fill)
{
  guint8 seed[INF_SEED_SIZE_BYTES];

  memset (seed, fill, sizeof seed);
  return inf_keypair_from_seed (seed);
}

static inline InfLeaseTerms
fixture_terms (const InfKeypair *submitter, const InfKeypair *host, guint64 price_ucredits)
{
  InfLeaseTerms terms = {
    .submitter = *inf_keypair_get_public_key (submitter),
    .host = *inf_keypair_get_public_key (host),
    .slots = 2,
    .memory_bytes = 64 << 20,
    .price_ucredits = price_ucredits,
    .advance_us = 2 * G_USEC_PER_SEC,
    .grace_us = 2 * G_USEC_PER_SEC,
    .signed_unix_us = 1000 * G_USEC_PER_SEC,
    .expires_unix_us = 2000 * G_USEC_PER_SEC,
  };

  memset (terms.lease_id, 0x11, sizeof terms.lease_id);
  memset (terms.job_id, 0x22, sizeof terms.job_id);
  return terms;
}

static inline InfLease *
fixture_lease (guint64 price_ucredits)
{
  g_autoptr (InfKeypair) submitter = fixture_keypair (1);
  g_autoptr (InfKeypair) host = fixture_keypair (2);
  InfLeaseTerms terms = fixture_terms (submitter, host, price_ucredits);

  return inf_lease_sign (&terms, host);
}

/* Returns: (transfer full): a request without files, whose job runs in the default directory */
static inline InfLeasePrepare *
fixture_prepare (void)
{
  InfLeasePrepare *prepare = inf_record_new (&inf_lease_prepare_type);

  g_free (prepare->working_dir);
  prepare->working_dir = g_strdup (INF_JOB_FOLDER_DEFAULT_DIR);
  g_strfreev (prepare->shared_paths);
  prepare->shared_paths = g_strsplit (INF_JOB_FOLDER_DEFAULT_DIR, ":", 1);
  return prepare;
}

static inline void
fixture_set_text (char **member, const char *text)
{
  g_free (*member);
  *member = g_strdup (text);
}
