// SPDX-License-Identifier: GPL-2.0-only
/* The event queue: a binary heap, ordered by time. */
#include <stdlib.h>
#include "sim.h"

static bool event_before(const struct sim_event *a, const struct sim_event *b)
{
	return a->at < b->at || (a->at == b->at && a->order < b->order);
}

static void event_swap(struct sim_event *a, struct sim_event *b)
{
	struct sim_event t = *a;

	*a = *b;
	*b = t;
}

/* Returns the new event for the caller to fill in. The pointer is valid until the queue changes. */
struct sim_event *sim_schedule_event(struct sim *sim, enum sim_type type, u64 at)
{
	struct sim_heap *heap = &sim->heap;
	u32 i;

	if (heap->nr == heap->max) {
		heap->max = heap->max ? heap->max * 2 : 1024;
		heap->events = realloc(heap->events, heap->max * sizeof(*heap->events));
		if (!heap->events)
			abort();
	}
	i = heap->nr++;
	heap->events[i] = (struct sim_event){
		.at = at,
		.order = heap->order++,
		.type = type,
		.inc = ~0U,
	};
	while (i && event_before(&heap->events[i], &heap->events[(i - 1) / 2])) {
		event_swap(&heap->events[i], &heap->events[(i - 1) / 2]);
		i = (i - 1) / 2;
	}
	return &heap->events[i];
}

bool sim_pop_event(struct sim *sim, struct sim_event *event)
{
	struct sim_heap *heap = &sim->heap;
	u32 i = 0;

	if (!heap->nr)
		return false;
	*event = heap->events[0];
	heap->events[0] = heap->events[--heap->nr];
	for (;;) {
		u32 child = 2 * i + 1;

		if (child >= heap->nr)
			return true;
		if (child + 1 < heap->nr &&
		    event_before(&heap->events[child + 1], &heap->events[child]))
			child++;
		if (!event_before(&heap->events[child], &heap->events[i]))
			return true;
		event_swap(&heap->events[i], &heap->events[child]);
		i = child;
	}
}

void sim_heap_free(struct sim *sim)
{
	u32 i;

	for (i = 0; i < sim->heap.nr; i++)
		free(sim->heap.events[i].data);
	free(sim->heap.events);
}
