#pragma once

/* A shell continues a loop or a script after Ctrl+C, unless the command has died of the signal. An
 * exit status of 130 is not enough. A program that catches SIGINT, SIGTERM or SIGHUP therefore
 * notes the signal, cleans up, and calls inf_interrupt_finish() before it would exit.
 *
 * These functions are async-signal-safe, and don't need GLib. */

void inf_interrupt_note (int number);
void inf_interrupt_note_key (int terminal_fd);
void inf_interrupt_finish (void);
