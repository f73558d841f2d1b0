#pragma once

#include <glib.h>

char **inf_pyenv_replace_shims (char **environment, const char *working_dir);
