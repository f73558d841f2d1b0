#pragma once

const char *inf_version_get (void);
