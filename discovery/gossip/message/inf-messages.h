#pragma once

/* Includes the headers of all gossip messages. */
#include "discovery/gossip/message/inf-digest-message.h"
#include "discovery/gossip/message/inf-hello-message.h"
#include "discovery/gossip/message/inf-introduction-message.h"
#include "discovery/gossip/message/inf-probe-message.h"
