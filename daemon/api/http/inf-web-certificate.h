#pragma once

#include <gio/gio.h>

GTlsCertificate *inf_web_certificate_load (const char *state_dir, const char *address,
                                           GError **error);
char *inf_web_certificate_dup_fingerprint (GTlsCertificate *certificate);
