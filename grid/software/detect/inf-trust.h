#pragma once

#include "grid/software/detect/inf-file-tree.h"
#include "results/inf-provenance.h"

/**
 * InfTrust:
 * @reads_outputs: whether the search has begun to read files that jobs wrote. From then on, it runs
 *   no programs
 * @first_output: (nullable): the first such file that the search has met
 * @outputs: the set of all that it has met
 * @sent: the set of paths and environments that the jobs which wrote them were sent
 *
 * Keeps hosts from choosing what a job sends. A search first treats every file that a job wrote as
 * empty, so all that it finds is the user's choice. Whatever it adds after that is a host's choice.
 */
typedef struct
{
  InfProvenance *provenance;
  gboolean reads_outputs;
  char *first_output;
  GHashTable *outputs;
  GHashTable *sent;
} InfTrust;

typedef enum
{
  INF_SEND_ALLOWED,
  INF_SEND_SECRET,
  INF_SEND_LOGIN_FILE, /* it was edited locally */
  INF_SEND_NOT_CHOSEN,
} InfSendVerdict;

void inf_trust_init (InfTrust *self, InfProvenance *provenance);
void inf_trust_clear (InfTrust *self);

gboolean inf_trust_may_read (InfTrust *self, const char *path);
gboolean inf_trust_needs_checksum (const InfFile *file);
InfSendVerdict inf_trust_check (const InfTrust *self, const InfFile *file);
gboolean inf_trust_record_sent (InfProvenance *provenance, const char *job_id,
                                const InfSoftware *software, GError **error);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfTrust, inf_trust_clear)
