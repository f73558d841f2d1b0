#include "widgets/app/inf-keyring.h"

const SecretSchema inf_keyring_schema = {
  "org.infinitygrid.Passphrase",
  SECRET_SCHEMA_NONE,
  { { "peer-id", SECRET_SCHEMA_ATTRIBUTE_STRING }, { NULL, 0 } },
};
