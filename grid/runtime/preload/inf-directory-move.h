#pragma once

int inf_directory_move (int from_dir, const char *from, int to_dir, const char *to);
