#pragma once

#include <adwaita.h>

#define INF_TYPE_CHAT_TRANSCRIPT (inf_chat_transcript_get_type ())

G_DECLARE_FINAL_TYPE (InfChatTranscript, inf_chat_transcript, INF, CHAT_TRANSCRIPT, AdwBin)

void inf_chat_transcript_set_model (InfChatTranscript *self, GListModel *lines);
