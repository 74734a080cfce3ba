// SPDX-License-Identifier: GPL-2.0-only
/*
 * The control socket of the disk server. Each command line gets one reply line.
 *
 *   mark TEXT            -> ok SEQ    add a mark to the log
 *   drained GUEST TEXT   -> ok SEQ    the same, once GUEST has no connection
 *   connections GUEST    -> ok COUNT
 *   hold GUEST           -> ok        delay its writes
 *   hold GUEST FROM LEN  -> ok        delay its writes to this byte range
 *   release GUEST        -> ok        let its delayed writes continue
 *   waiting GUEST        -> ok COUNT  the number of its delayed writes
 *   block|allow GUEST    -> ok        make its writes fail or succeed
 *   reset                -> ok SEQ    zero the disk
 *   anything else        -> error TEXT
 *
 * Each connection has its own thread, because "drained" blocks.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "control.h"
#include "store.h"

static void reply_seq(FILE *out, uint64_t seq)
{
	if (seq)
		fprintf(out, "ok %llu\n", (unsigned long long)seq);
	else
		fputs("error the log or the disk cannot be written\n", out);
}

static void hold_writes(uint32_t guest, const char *range)
{
	unsigned long long from, length;

	if (sscanf(range, "%llu %llu", &from, &length) == 2 && length)
		store_hold(guest, from, length);
	else
		store_hold_all(guest);
}

/* Runs a command for one guest. Returns false if the command is unknown. */
static bool run_guest_command(FILE *out, const char *command, uint32_t guest,
			      const char *text)
{
	if (!strcmp(command, "drained")) {
		reply_seq(out, store_mark_drained(guest, text));
		return true;
	}
	if (!strcmp(command, "connections")) {
		fprintf(out, "ok %u\n", store_count_connections(guest));
		return true;
	}
	if (!strcmp(command, "waiting")) {
		fprintf(out, "ok %u\n", store_count_delayed_writes(guest));
		return true;
	}
	if (!strcmp(command, "hold"))
		hold_writes(guest, text);
	else if (!strcmp(command, "release"))
		store_release(guest);
	else if (!strcmp(command, "block") || !strcmp(command, "allow"))
		store_block_writes(guest, *command == 'b');
	else
		return false;
	fputs("ok\n", out);
	return true;
}

static void run_command(FILE *out, char *line)
{
	unsigned int guest;
	char *text = line;
	char *command = strsep(&text, " ");
	char *rest = text;
	char *number;

	if (!strcmp(command, "mark") && text) {
		reply_seq(out, store_mark(text));
		return;
	}
	if (!strcmp(command, "reset")) {
		reply_seq(out, store_reset());
		return;
	}
	number = strsep(&rest, " ");
	guest = number ? strtoul(number, NULL, 10) : 0;
	if (!guest || guest >= STORE_GUESTS)
		fprintf(out, "error %s: missing or invalid guest number\n", command);
	else if (!run_guest_command(out, command, guest, rest ? rest : ""))
		fprintf(out, "error %s: unknown command\n", command);
}

static void *serve_connection(void *arg)
{
	int fd = (intptr_t)arg;
	FILE *in = fdopen(fd, "r");
	FILE *out = fdopen(dup(fd), "w");
	char *line = NULL;
	size_t capacity = 0;

	while (in && out && getline(&line, &capacity, in) > 0) {
		line[strcspn(line, "\n")] = '\0';
		run_command(out, line);
		if (fflush(out))
			break;
	}
	free(line);
	if (out)
		fclose(out);
	if (in)
		fclose(in);
	return NULL;
}

static void *accept_connections(void *arg)
{
	int listening = (intptr_t)arg;
	pthread_t thread;
	int fd;

	while ((fd = accept4(listening, NULL, NULL, SOCK_CLOEXEC)) >= 0 ||
	       errno == EINTR || errno == ECONNABORTED) {
		if (fd < 0)
			continue;
		if (pthread_create(&thread, NULL, serve_connection, (void *)(intptr_t)fd))
			close(fd);
		else
			pthread_detach(thread);
	}
	return NULL;
}

int control_start(int listening)
{
	pthread_t thread;
	int err = pthread_create(&thread, NULL, accept_connections,
				 (void *)(intptr_t)listening);

	if (!err)
		pthread_detach(thread);
	return err;
}
