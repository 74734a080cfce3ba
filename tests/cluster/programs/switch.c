// SPDX-License-Identifier: GPL-2.0-only
/*
 * The lab's Ethernet switch, which also controls virtual time.
 *
 *   switch DIR HOSTS LINKS qemu|realtime|virtual WAKE_FD
 *
 * Host N connects to the socket DIR/portN: QEMU sends a stream of frames, each
 * preceded by its length, and User-mode Linux sends one frame per packet. The
 * host's MAC address is 52:54:00:56:43:NN; frames for other addresses are
 * flooded. Faults need no bridge, filter or privilege on the build machine.
 *
 * If LINKS is 2, each host has a second network card, at port HOSTS + N. Those
 * ports form a separate network. FROM and TO below are port numbers.
 *
 * Commands arrive on standard input, one per line. Each gets one line in reply,
 * "ok ..." or "error TEXT":
 *
 *   loss FROM>TO=PPM ...    drop PPM frames per million
 *   block FROM>TO=PORT ...  drop frames of this TCP or UDP port; 0 for none
 *   subnets N MASK          drop N's packets of 10.(77+i).0.0 for each bit i
 *   mtu BYTES               drop larger IP packets silently; 0 for no limit
 *   rate MBIT               the speed of each port in virtual time; 0 for no limit
 *   count FROM>TO           -> ok PASSED DROPPED
 *   seed NUMBER             seed the generator that decides on loss
 *   pause N FRAMES          N is paused: queue at most FRAMES frames for it
 *   resume N CLOCK_RAN      N continues; with CLOCK_RAN its clock jumps ahead
 *   plug N, unplug N        N was started, N was killed
 *   run UNTIL_NS WAKE_MASK  -> ok NOW_NS EXITED
 *
 * Virtual time advances only during "run", so it does not advance while the test's own code runs.
 * WAKE_MASK has a bit for each host that has input waiting. "run" returns early if WAKE_FD is
 * readable or if a host has exited. EXITED is that host's number, or 0.
 *
 * Time advances in steps, and idle steps are skipped. All hosts that have work to do in a step run
 * concurrently. Their frames arrive in the next step, so no host can affect another host within a
 * step.
 *
 * With a rate, a port passes one frame at a time in each direction. A frame then arrives in the
 * first later step that begins after it has passed both the sender's and the receiver's port.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <linux/um_timetravel.h>
#include <net/ethernet.h>
#include <netinet/ip.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define MAX_PORTS	63
#define MAX_FRAME	(68 * 1024)
#define MAX_QUEUED	16384
#define LENGTH_BYTES	sizeof(uint32_t)
#define FRAME_OVERHEAD	24			/* preamble, checksum and gap, in bytes */
#define PPM		1000000
#define FIRST_SUBNET	77

#define STEP_NS		100000
#define TIMEOUT_SECONDS	300			/* of real time without progress */
#define EPOCH_NS	1700000000000000000ull	/* as in lab/network.py */

struct frame {
	STAILQ_ENTRY(frame) entry;
	uint64_t due_ns;		/* when the frame has passed the port */
	size_t len, sent;
	uint8_t data[];
};

struct port {
	int listener, wire;		/* -1: not connected */
	int clock_listener, clock;
	unsigned int lost_subnets;

	STAILQ_HEAD(, frame) queue;	/* frames for the host */
	STAILQ_HEAD(, frame) sending;	/* with a rate: frames that the host is still sending */
	unsigned int queued, max_queued;
	uint64_t sending_until_ns, receiving_until_ns;
	size_t received;		/* bytes of an incomplete frame */
	uint8_t input[LENGTH_BYTES + MAX_FRAME];

	uint64_t origin_ns;		/* virtual time at which the host's clock was zero */
	uint64_t wake_ns;
	uint64_t paused_ns;
	bool paused, running, input_waiting;
};

struct path {
	uint32_t loss_ppm, blocked_port;
	uint64_t passed, dropped;
};

static const uint8_t mac_prefix[] = { 0x52, 0x54, 0x00, 0x56, 0x43 };

static struct port ports[MAX_PORTS + 1];
static struct path paths[MAX_PORTS + 1][MAX_PORTS + 1];
static unsigned int nr_hosts, nr_ports;
static bool stream_framing, virtual_time;
static unsigned int mtu, rate_mbit;
static uint64_t now_ns, step_start_ns;
static int wake_fd;

#define for_each_port(port) \
	for ((port) = ports + 1; (port) <= ports + nr_ports; (port)++)

/* Returns a host's second port. With only one link, returns port 0, which is never connected. */
static struct port *second_port(const struct port *host)
{
	return nr_ports > nr_hosts ? &ports[host - ports + nr_hosts] : ports;
}

static unsigned int port_link_number(const struct port *port)
{
	return (port - ports - 1) / nr_hosts;
}

/* Forwarding */

static void drop_first_frame(struct port *port)
{
	struct frame *frame = STAILQ_FIRST(&port->queue);

	STAILQ_REMOVE_HEAD(&port->queue, entry);
	port->queued--;
	free(frame);
}

static void close_socket(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

static void unplug_port(struct port *port)
{
	close_socket(&port->wire);
	close_socket(&port->clock);
	while (port->queued)
		drop_first_frame(port);
	port->max_queued = MAX_QUEUED;
	port->received = 0;
	port->lost_subnets = 0;
	port->paused = false;
	port->running = false;
}

static struct frame *new_frame(const uint8_t *data, size_t len)
{
	size_t header = stream_framing ? LENGTH_BYTES : 0;
	struct frame *frame = calloc(1, sizeof(*frame) + header + len);
	uint32_t length = htonl(len);

	if (!frame)
		err(1, "frame");
	frame->len = header + len;
	memcpy(frame->data, &length, header);
	memcpy(frame->data + header, data, len);
	return frame;
}

static uint64_t wire_time_ns(size_t len)
{
	return rate_mbit ? (MAX(len, ETH_ZLEN) + FRAME_OVERHEAD) * 8000 / rate_mbit : 0;
}

static bool enqueue_frame(struct port *to, const uint8_t *data, size_t len, uint64_t sent_ns)
{
	struct frame *frame;

	if (to->wire < 0 || to->queued >= to->max_queued)
		return false;
	frame = new_frame(data, len);
	to->receiving_until_ns = MAX(to->receiving_until_ns + wire_time_ns(len), sent_ns);
	frame->due_ns = to->receiving_until_ns;
	STAILQ_INSERT_TAIL(&to->queue, frame, entry);
	to->queued++;
	return true;
}

static void deliver_frames(struct port *to)
{
	struct frame *frame;
	ssize_t sent;

	while (!to->paused && (frame = STAILQ_FIRST(&to->queue)) &&
	       frame->due_ns <= step_start_ns) {
		sent = send(to->wire, frame->data + frame->sent, frame->len - frame->sent,
			    MSG_DONTWAIT | MSG_NOSIGNAL);
		if (sent <= 0)
			return;
		frame->sent += sent;
		if (frame->sent == frame->len)
			drop_first_frame(to);
	}
}

static bool has_ethertype(const uint8_t *frame, size_t len, uint16_t type)
{
	return len >= ETH_HLEN + sizeof(struct iphdr) && (frame[12] << 8 | frame[13]) == type;
}

static bool uses_tcp_udp_port(const uint8_t *frame, size_t len, uint16_t port)
{
	const uint8_t *ip = frame + ETH_HLEN;
	uint16_t wanted = htons(port);
	uint8_t protocol;
	size_t header;

	if (has_ethertype(frame, len, ETHERTYPE_IP)) {
		protocol = ip[9];
		header = (ip[0] & 15) * 4;
	} else if (has_ethertype(frame, len, ETHERTYPE_IPV6)) {
		protocol = ip[6];
		header = 40;
	} else {
		return false;
	}
	/* TCP and UDP both begin with the source and the destination port. */
	return (protocol == IPPROTO_TCP || protocol == IPPROTO_UDP) &&
	       len >= ETH_HLEN + header + 4 &&
	       (!memcmp(ip + header, &wanted, 2) || !memcmp(ip + header + 2, &wanted, 2));
}

static bool frame_is_from_subnets(const uint8_t *frame, size_t len, unsigned int mask)
{
	unsigned int subnet;

	if (!has_ethertype(frame, len, ETHERTYPE_IP))
		return false;
	subnet = frame[ETH_HLEN + offsetof(struct iphdr, saddr) + 1] - FIRST_SUBNET;
	return subnet < 8 && mask & 1 << subnet;
}

static void forward_frame(struct port *from, const uint8_t *frame, size_t len, uint64_t sent_ns)
{
	struct path *path;
	struct port *to;
	bool unicast;

	if (len < ETH_HLEN)
		return;
	unicast = !memcmp(frame, mac_prefix, sizeof(mac_prefix)) && frame[5] &&
		  frame[5] <= nr_ports;
	for_each_port(to) {
		if (to == from || port_link_number(to) != port_link_number(from) ||
		    (unicast && to != &ports[frame[5]]))
			continue;
		path = &paths[from - ports][to - ports];
		if ((path->loss_ppm && drand48() * PPM < path->loss_ppm) ||
		    (path->blocked_port && uses_tcp_udp_port(frame, len, path->blocked_port)) ||
		    frame_is_from_subnets(frame, len, from->lost_subnets | to->lost_subnets) ||
		    (mtu && len > ETH_HLEN + mtu) || !enqueue_frame(to, frame, len, sent_ns))
			path->dropped++;
		else
			path->passed++;
	}
}

static void start_sending_frame(struct port *from, const uint8_t *data, size_t len)
{
	struct frame *frame = new_frame(data, len);

	from->sending_until_ns = MAX(from->sending_until_ns, step_start_ns) + wire_time_ns(len);
	frame->due_ns = from->sending_until_ns;
	STAILQ_INSERT_TAIL(&from->sending, frame, entry);
}

/* Returns the port that is the next to finish sending a frame, or NULL. */
static struct port *next_sender(void)
{
	struct port *port, *next = NULL;

	for_each_port(port) {
		struct frame *frame = STAILQ_FIRST(&port->sending);

		if (frame && (!next || frame->due_ns < STAILQ_FIRST(&next->sending)->due_ns))
			next = port;
	}
	return next;
}

static void forward_stream(struct port *from)
{
	size_t used = 0;
	uint32_t len;

	while (from->received - used >= LENGTH_BYTES) {
		memcpy(&len, from->input + used, LENGTH_BYTES);
		len = ntohl(len);
		if (len > MAX_FRAME)
			errx(1, "host %td sent an oversized frame of %u bytes", from - ports, len);
		if (from->received - used < LENGTH_BYTES + len)
			break;
		forward_frame(from, from->input + used + LENGTH_BYTES, len, 0);
		used += LENGTH_BYTES + len;
	}
	from->received -= used;
	memmove(from->input, from->input + used, from->received);
}

/* Returns false when the host has closed the connection. */
static bool receive_frames(struct port *from)
{
	ssize_t len;

	while ((len = recv(from->wire, from->input + from->received,
			   sizeof(from->input) - from->received, MSG_DONTWAIT)) > 0) {
		if (stream_framing) {
			from->received += len;
			forward_stream(from);
		} else if (rate_mbit) {
			start_sending_frame(from, from->input, len);
		} else {
			forward_frame(from, from->input, len, 0);
		}
	}
	return len < 0 && errno == EAGAIN;
}

/* Virtual time */

static void send_clock_message(struct port *port, uint32_t op, uint32_t seq, uint64_t time)
{
	struct um_timetravel_msg msg = { .op = op, .seq = seq, .time = time };

	send(port->clock, &msg, sizeof(msg), MSG_NOSIGNAL);
}

/* Returns false when the host has exited. */
static bool handle_clock_message(struct port *port)
{
	struct um_timetravel_msg msg;

	if (recv(port->clock, &msg, sizeof(msg), MSG_WAITALL) != sizeof(msg))
		return false;
	/*
	 * With um-virtual-time.patch, WAIT carries the time at which the host wants to run again.
	 */
	if (msg.op == UM_TIMETRAVEL_WAIT) {
		port->wake_ns = port->origin_ns + msg.time;
		port->running = false;
	}
	if (msg.op != UM_TIMETRAVEL_ACK)
		send_clock_message(port, UM_TIMETRAVEL_ACK, msg.seq,
				   msg.op == UM_TIMETRAVEL_GET_TOD ? EPOCH_NS + now_ns : 0);
	return true;
}

static void receive_host_frames(struct port *host)
{
	struct port *second = second_port(host);

	if (!receive_frames(host))
		close_socket(&host->wire);
	if (second->wire >= 0 && !receive_frames(second))
		close_socket(&second->wire);
}

/* Wait until all hosts are idle. Returns 0, or the number of a host that has exited. */
static unsigned int finish_step(void)
{
	struct port *port, *running[MAX_PORTS];
	struct pollfd fds[MAX_PORTS][3];
	int i, count;

	do {
		count = 0;
		for_each_port(port) {
			if (!port->running)
				continue;
			fds[count][0] = (struct pollfd){ port->clock, POLLIN, 0 };
			fds[count][1] = (struct pollfd){ port->wire, POLLIN, 0 };
			fds[count][2] = (struct pollfd){ second_port(port)->wire, POLLIN, 0 };
			running[count++] = port;
		}
		if (count)
			poll((struct pollfd *)fds, 3 * count, -1);
		for (i = 0; i < count; i++) {
			port = running[i];
			if (fds[i][0].revents && !handle_clock_message(port)) {
				receive_host_frames(port);
				unplug_port(port);
				unplug_port(second_port(port));
				return port - ports;
			}
			if (fds[i][1].revents || fds[i][2].revents || !port->running)
				receive_host_frames(port);
		}
	} while (count);
	return 0;
}

static uint64_t next_frame_ns(const struct port *port)
{
	return port->queued ? STAILQ_FIRST(&port->queue)->due_ns : UINT64_MAX;
}

static uint64_t next_run_ns(const struct port *port)
{
	uint64_t frame_ns = MIN(next_frame_ns(port), next_frame_ns(second_port(port)));

	if (port->clock < 0 || port->paused)
		return UINT64_MAX;
	if (port->input_waiting)
		return now_ns;
	return MAX(MIN(port->wake_ns, frame_ns), now_ns);
}

/* Returns when the next step begins, and forwards the frames that have been sent by then. */
static uint64_t advance_to_next_step(uint64_t until_ns)
{
	while (true) {
		struct port *port, *from = next_sender();
		struct frame *frame = from ? STAILQ_FIRST(&from->sending) : NULL;
		uint64_t start_ns = until_ns;

		for_each_port(port)
			start_ns = MIN(start_ns, next_run_ns(port));
		if (!frame || frame->due_ns > start_ns)
			return start_ns;
		STAILQ_REMOVE_HEAD(&from->sending, entry);
		forward_frame(from, frame->data, frame->len, frame->due_ns);
		free(frame);
	}
}

static void start_step(uint64_t until_ns)
{
	uint64_t start_ns = advance_to_next_step(until_ns), run_ns;
	struct port *port;

	now_ns = start_ns;
	if (start_ns == until_ns)
		return;
	step_start_ns = start_ns;
	for_each_port(port) {
		run_ns = next_run_ns(port);
		if (run_ns >= start_ns + STEP_NS)
			continue;
		deliver_frames(port);
		deliver_frames(second_port(port));
		send_clock_message(port, UM_TIMETRAVEL_FREE_UNTIL, 0,
				   start_ns + STEP_NS - port->origin_ns);
		send_clock_message(port, UM_TIMETRAVEL_RUN, 0, run_ns - port->origin_ns);
		port->input_waiting = false;
		port->running = true;
	}
	now_ns += STEP_NS;
}

static void run_until(uint64_t until_ns, uint64_t wake_mask)
{
	struct pollfd wake = { wake_fd, POLLIN, 0 };
	unsigned int exited;
	struct port *port;

	for_each_port(port)
		port->input_waiting |= wake_mask >> (port - ports) & 1;
	while (!(exited = finish_step()) && now_ns < until_ns && !poll(&wake, 1, 0)) {
		/* Restart the timeout at each step, so that it expires only if one step stalls. */
		alarm(TIMEOUT_SECONDS);
		start_step(until_ns);
	}
	printf("ok %" PRIu64 " %u\n", now_ns, exited);
}

/* Commands */

static void plug_port(struct port *port)
{
	port->wire = accept4(port->listener, NULL, NULL, SOCK_CLOEXEC);
	if (!virtual_time || port_link_number(port))
		return;
	port->clock = accept4(port->clock_listener, NULL, NULL, SOCK_CLOEXEC);
	port->origin_ns = now_ns;
	port->running = true;
}

static bool run_port_command(const char *name, struct port *port, unsigned int value)
{
	if (!strcmp(name, "plug")) {
		plug_port(port);
	} else if (!strcmp(name, "unplug")) {
		unplug_port(port);
	} else if (!strcmp(name, "subnets")) {
		port->lost_subnets = value;
	} else if (!strcmp(name, "pause")) {
		port->paused = true;
		port->paused_ns = now_ns;
		port->max_queued = value;
	} else if (!strcmp(name, "resume")) {
		port->origin_ns += value ? 0 : now_ns - port->paused_ns;
		port->wake_ns += value ? 0 : now_ns - port->paused_ns;
		port->paused = false;
		port->max_queued = MAX_QUEUED;
	} else {
		return false;
	}
	return true;
}

static bool run_host_command(const char *name, unsigned int host, unsigned int value)
{
	bool ok = host >= 1 && host <= nr_hosts;

	for (; ok && host <= nr_ports; host += nr_hosts)
		ok = run_port_command(name, &ports[host], value);
	return ok;
}

static bool is_valid_port(unsigned int number)
{
	return number >= 1 && number <= nr_ports;
}

static bool set_path_faults(const char *list, bool loss)
{
	unsigned int from, to, value;
	int used;

	for (; sscanf(list, "%u>%u=%u%n", &from, &to, &value, &used) == 3; list += used) {
		if (!is_valid_port(from) || !is_valid_port(to))
			return false;
		*(loss ? &paths[from][to].loss_ppm : &paths[from][to].blocked_port) = value;
	}
	return *list == '\n';
}

static void run_command(const char *line)
{
	unsigned int from, to, value = 0;
	uint64_t number, mask;
	bool ok = true;
	char name[16];

	if (sscanf(line, "run %" SCNu64 " %" SCNu64, &number, &mask) == 2) {
		run_until(number, mask);
		return;
	}
	if (sscanf(line, "count %u>%u", &from, &to) == 2 &&
	    is_valid_port(from) && is_valid_port(to)) {
		printf("ok %" PRIu64 " %" PRIu64 "\n", paths[from][to].passed,
		       paths[from][to].dropped);
		return;
	}
	if (sscanf(line, "seed %" SCNu64, &number) == 1)
		srand48(number);
	else if (sscanf(line, "mtu %u", &value) == 1)
		mtu = value;
	else if (virtual_time && sscanf(line, "rate %u", &value) == 1)
		rate_mbit = value;
	else if (!strncmp(line, "loss ", 5) || !strncmp(line, "block ", 6))
		ok = set_path_faults(strchr(line, ' '), line[0] == 'l');
	else
		ok = sscanf(line, "%15s %u %u", name, &from, &value) >= 2 &&
		     run_host_command(name, from, value);
	puts(ok ? "ok" : "error invalid command");
}

/* In real time, forward frames until a command arrives on standard input. */
static void forward_until_command(void)
{
	struct pollfd fds[1 + MAX_PORTS] = { { STDIN_FILENO, POLLIN, 0 } };
	struct port *port;

	while (!fds[0].revents) {
		for_each_port(port) {
			deliver_frames(port);
			fds[port - ports] = (struct pollfd){ port->wire, POLLIN, 0 };
			if (port->queued && !port->paused)
				fds[port - ports].events |= POLLOUT;
		}
		poll(fds, 1 + nr_ports, -1);
		for_each_port(port)
			if (fds[port - ports].revents & ~POLLOUT && !receive_frames(port))
				unplug_port(port);
	}
}

static int listen_on(const char *dir, const char *name, const struct port *port, int type)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);

	snprintf(addr.sun_path, sizeof(addr.sun_path), "%s/%s%td", dir, name, port - ports);
	if (fd < 0 || bind(fd, (struct sockaddr *)&addr, sizeof(addr)) || listen(fd, 1))
		err(1, "%s", addr.sun_path);
	return fd;
}

static void report_timeout(int number)
{
	static const char reply[] = "error timed out: a host did not start, or is in a busy loop\n";

	(void)number;
	_exit(write(STDOUT_FILENO, reply, sizeof(reply) - 1) < 0 ? 2 : 1);
}

int main(int argc, char **argv)
{
	struct port *port;
	char *line = NULL;
	size_t size;

	nr_hosts = argc == 6 ? atoi(argv[2]) : 0;
	nr_ports = nr_hosts ? nr_hosts * atoi(argv[3]) : 0;
	if (!nr_ports || nr_ports > MAX_PORTS || nr_ports > 2 * nr_hosts)
		errx(2, "usage: switch DIR HOSTS 1|2 qemu|realtime|virtual WAKE_FD");
	stream_framing = !strcmp(argv[4], "qemu");
	virtual_time = !strcmp(argv[4], "virtual");
	wake_fd = atoi(argv[5]);
	ports[0].wire = -1;
	ports[0].clock = -1;
	for_each_port(port) {
		port->listener = listen_on(argv[1], "port", port,
					   stream_framing ? SOCK_STREAM : SOCK_SEQPACKET);
		port->clock_listener = listen_on(argv[1], "clock", port, SOCK_STREAM);
		port->wire = -1;
		port->clock = -1;
		port->max_queued = MAX_QUEUED;
		STAILQ_INIT(&port->queue);
		STAILQ_INIT(&port->sending);
	}
	signal(SIGALRM, report_timeout);
	setvbuf(stdout, NULL, _IOLBF, 0);
	/*
	 * The lab waits for each reply, so stdio never buffers a second command that poll() would
	 * miss.
	 */
	while (true) {
		if (!virtual_time)
			forward_until_command();
		if (getline(&line, &size, stdin) < 0)
			return 0;
		alarm(TIMEOUT_SECONDS);
		run_command(line);
		alarm(0);
	}
}
