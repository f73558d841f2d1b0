#pragma once

#include <adwaita.h>

void inf_toast_show (AdwToastOverlay *overlay, AdwToast *toast);
