#pragma once

#include <adwaita.h>

GtkWidget *inf_question_new (GtkWindow *parent, const char *heading, const char *body);
