#pragma once

#include "grid/image/inf-image-tar.h"

gboolean inf_image_is_sif (int fd);
gboolean inf_image_unpack_sif (InfImageUnpacker *unpacker, int fd, InfImageTree *tree,
                               GError **error);
