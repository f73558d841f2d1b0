#pragma once

#include "grid/submit/inf-job-queue.h"

/**
 * InfReleaseQueue:
 *
 * The held jobs whose dependencies are met. It reads their files one job at a time, because the end
 * of one job may release a thousand.
 */
typedef struct _InfReleaseQueue InfReleaseQueue;

InfReleaseQueue *inf_release_queue_new (InfJobQueue *owner);
void inf_release_queue_free (InfReleaseQueue *self);
void inf_release_queue_push (InfReleaseQueue *self, InfActiveJob *active);
void inf_release_queue_check (InfReleaseQueue *self);
