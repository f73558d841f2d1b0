#pragma once

/* A job's id is drawn by its submitter, and shows who that is (discovery/identity/inf-owned-id.c).
 * A lease's is random, and chosen by the host that grants it. */
#define INF_JOB_ID_SIZE_BYTES 16
#define INF_LEASE_ID_SIZE_BYTES 16
