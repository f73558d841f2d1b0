#pragma once

#include "grid/lease/inf-spool-frame.h"

#define INF_SPOOL_TAIL_BYTES (1024 * 1024)

/* The last frames of an output that has exceeded its limit. Errors and summaries are usually there.
 */
typedef struct _InfSpoolTail InfSpoolTail;

InfSpoolTail *inf_spool_tail_new (void);
void inf_spool_tail_free (InfSpoolTail *tail);

void inf_spool_tail_add (InfSpoolTail *tail, InfSpoolFrameType type, const guint8 *data,
                         gsize size_bytes);
GBytes *inf_spool_tail_take (InfSpoolTail *tail);
