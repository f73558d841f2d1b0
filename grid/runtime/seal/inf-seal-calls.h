#pragma once

#include <sys/socket.h>

bool inf_seal_refuse_message (int fd, const struct msghdr *message);
