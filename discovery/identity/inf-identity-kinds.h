#pragma once

/* Type codes (kinds) of messages and files. Codes 1 to 19 are reserved for discovery/identity. */
enum
{
  INF_KIND_CERTIFICATE = 1,
  INF_KIND_REVOCATIONS = 2,
  INF_KIND_INVITE = 3,
  INF_KIND_ENROLLMENT_REQUEST = 4,
  INF_KIND_ENROLLMENT_REPLY = 5,
  INF_KIND_MEMBERSHIP_FILE = 6,
  INF_KIND_INVITE_STORE_FILE = 7,
  INF_KIND_SEALED_IDENTITY = 8,
  INF_KIND_GRID_COMMAND = 9,
  INF_KIND_GRID_COMMAND_REPLY = 10,
};
