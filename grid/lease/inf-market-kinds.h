#pragma once

/* Message kinds for inf_wire_encode(). Those in inf-job-messages.h start at 100. */
#define INF_KIND_LEASE_REQUEST 80
#define INF_KIND_LEASE 81
#define INF_KIND_VOUCHER 82
#define INF_KIND_BILL 83
#define INF_KIND_SETTLEMENT 84
