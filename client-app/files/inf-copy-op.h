#pragma once

#include "libinfinity/inf-copy-op.h"
