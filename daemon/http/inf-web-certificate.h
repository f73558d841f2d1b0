#pragma once

#include <gio/gio.h>

GTlsCertificate *inf_web_certificate_load (const char *state_dir, GError **error);
char *inf_web_certificate_dup_fingerprint (GTlsCertificate *certificate);
