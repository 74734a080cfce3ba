// SPDX-License-Identifier: GPL-2.0-only
/* Applies a table of rules, and collects their findings. */
#include <ctype.h>
#include "lib/sys/text.h"
#include "diagnose.h"

const char *const severity_names[] = { [OK] = "ok", [WARN] = "warn", [FAIL] = "fail" };

[[gnu::format(printf, 1, 0)]]
static const char *printable_text(const char *fmt, va_list args)
{
	struct strbuf text = {};

	strbuf_vadd(&text, fmt, args);
	text_sanitize(text.text);
	return text.text;
}

struct finding *report(struct diagnosis *d, enum severity level, uint32_t nodeid,
		       const char *fmt, ...)
{
	struct finding *finding = list_add(d->findings);
	va_list args;

	va_start(args);
	*finding = (struct finding){
		.rule = d->rule, .severity = level, .nodeid = nodeid,
		.subject = nodeid ? label_of(d->snapshot, nodeid) : d->rule->subject,
		.text = printable_text(fmt, args), .remedy = "",
	};
	va_end(args);
	return finding;
}

void advise(struct diagnosis *d, const char *fmt, ...)
{
	va_list args;

	va_start(args);
	d->findings.at[d->findings.nr - 1].remedy = printable_text(fmt, args);
	va_end(args);
}

void suggest(struct diagnosis *d, const char *fmt, ...)
{
	va_list args;

	va_start(args);
	if (!*d->next_step)
		d->next_step = printable_text(fmt, args);
	va_end(args);
}

static bool probe_has_run(const struct rule *rules, const struct rule *rule)
{
	while (rules->probe != rule->probe)
		rules++;
	return rules != rule;
}

struct diagnosis diagnose(const struct rule *rules, const struct snapshot *s,
			  void (*on_finding)(const struct finding *finding))
{
	struct diagnosis d = { .snapshot = s, .next_step = "" };
	size_t nr_passed = 0;

	for (d.rule = rules; d.rule->apply; d.rule++) {
		if (d.rule->probe && !s->inspection)
			continue;
		if (d.rule->probe && !probe_has_run(rules, d.rule))
			d.rule->probe(s);
		if (!(d.rule->flags & IF_JOINED) || s->cluster.state != VCS_CLUSTER_LEFT)
			d.rule->apply(&d, s);
		while (on_finding && nr_passed < d.findings.nr)
			on_finding(&d.findings.at[nr_passed++]);
	}
	return d;
}

const char *finding_message(const struct finding *finding)
{
	const unsigned char *remedy = (const unsigned char *)finding->remedy;

	if (!*remedy)
		return finding->text;
	return format("%s%c %s", finding->text,
		      isupper(remedy[0]) && islower(remedy[1]) ? '.' : ';', finding->remedy);
}

json_t *finding_json(const struct finding *finding)
{
	return json_pack("{s:s, s:s, s:s, s:s, s:I, s:s, s:s}",
			 "status", severity_names[finding->severity],
			 "subject", finding->subject, "message", finding_message(finding),
			 "code", finding->rule->code, "nodeid", (json_int_t)finding->nodeid,
			 "text", finding->text, "remedy", finding->remedy);
}
