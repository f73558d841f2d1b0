#pragma once

#include "libinfinity/inf-service.h"

void inf_unlock_remembered (InfService *service);
