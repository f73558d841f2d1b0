#pragma once

int inf_socket_filter_install (void);
