// SPDX-License-Identifier: GPL-2.0-only
/* The lines of "vcsctl status" that need only the cluster's own record. */
#include <inttypes.h>
#include <sys/ioctl.h>
#include "lib/sys/text.h"
#include "brief.h"

#define FIELD_INDENT	15

/* Returns 0 for a pipe or a file, so that grep sees whole lines. */
static unsigned int output_width(void)
{
	struct winsize size;
	uint32_t columns;

	if (text_parse_u32(getenv("COLUMNS") ?: "", 1, UINT16_MAX, &columns))
		return columns;
	return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) ? 0 : size.ws_col;
}

void print_field(const char *label, const char *fmt, ...)
{
	size_t column = FIELD_INDENT, width = output_width(), len;
	DEFINE_STRBUF(text);
	va_list args;

	va_start(args);
	strbuf_vadd(&text, fmt, args);
	va_end(args);
	printf("  %-*s", FIELD_INDENT - 2, label);
	for (const char *word = text.text; *word; word += len + !!word[len]) {
		/* A quoted command is one word. */
		const char *quote = *word == '"' ? strchr(word + 1, '"') : NULL;

		len = strchrnul(quote ?: word, ' ') - word;
		if (word != text.text && width && column + 1 + len > width)
			column = printf("\n%*s", FIELD_INDENT + 2, "") - 1;
		else if (word != text.text)
			column += printf(" ");
		column += printf("%.*s", (int)len, word);
	}
	putchar('\n');
}

struct short_text format_event_time(uint64_t ns)
{
	time_t when = ns / 1000000000;

	return format_time(is_today(when) ? "%T" : "%F %T", when);
}

void print_headline(struct vcsctl *ctl, const struct cluster_info *c, bool verbose)
{
	bool is_member = c->state == VCS_CLUSTER_MEMBER, has_left = c->state == VCS_CLUSTER_LEFT;
	bool on_request = (has_left || c->state == VCS_CLUSTER_LEAVING) && !c->error;

	printf("%s: %s%s\n", c->name, cluster_state_name(c),
	       !is_member ? "" : c->quorate ? ", quorate" : ", NOT quorate");
	if (c->has[VCS_A_TIME_NS])
		print_field("this node", "%s%s%s %s %s",
			    c->local_node ? node_label_with_id(ctl, c->name, c->local_node) : "",
			    c->local_node ? ", " : "", cluster_state_name(c),
			    has_left ? "at" : "since", format_event_time(c->time_ns).text);
	if (*c->reason && !is_member && !on_request)
		print_field("reason", "%s", c->reason);
	if (c->error && (verbose || !*cluster_reason(c)))
		print_field("last error", "%s", strerror(-c->error));
}

/* An inquorate view still has its unreachable members, so its own votes would be misleading. */
void print_quorum(struct vcsctl *ctl, const struct cluster_info *c, int64_t votes)
{
	DEFINE_STRBUF(tie);

	if (c->state != VCS_CLUSTER_MEMBER)
		return;
	if (c->tie_breaker)
		strbuf_add(&tie, ", or %u with the tie-breaker %s", c->expected_votes / 2,
			   node_label(ctl, c->name, c->tie_breaker));
	if (c->quorate || (votes >= 0 && votes < c->quorum))
		print_field("quorum", "%" PRId64 " of %u votes present, %u needed%s",
			    votes < 0 ? c->total_votes : votes, c->expected_votes, c->quorum,
			    strbuf_text(&tie));
	else
		print_field("quorum", "not reached: %s", cluster_reason(c));
}

void print_wait(const struct cluster_info *cluster, int64_t age_ms)
{
	autofree char *text = wait_cause_explain(&cluster->wait, age_ms);

	if (cluster->grace_left_ms)
		print_field("grace", "%s left until services that need quorum are stopped",
			    format_age(cluster->grace_left_ms).text);
	if (cluster->state != VCS_CLUSTER_LEFT)
		print_field("waiting for", "%s", text);
}

void print_brief_status(struct vcsctl *ctl, const struct cluster_info *cluster)
{
	print_headline(ctl, cluster, false);
	print_quorum(ctl, cluster, -1);
	print_wait(cluster, -1);
}
