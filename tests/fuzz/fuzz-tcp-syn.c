#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "grid/runtime/sandbox/inf-tcp-syn.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  guint8 packet[INF_TCP_RESET_BYTES];
  InfTcpSyn syn;

  if (inf_tcp_syn_decode (&syn, 2, data, size_bytes))
    {
      g_assert_true (inf_sandbox_index_is_valid (syn.peer_index) && syn.peer_index != 2);
      inf_tcp_syn_refuse (&syn, 2, packet);
    }
  return 0;
}
