/*
 * Reads and writes an `ipc://` channel of Skein from C, in the memory that its programs share. Nothing is copied.
 *
 *     skein_channel frames;
 *     if (skein_open(&frames, "ipc://frames") != 0) puts(frames.error);
 *     size_t bytes;
 *     for (const float *frame; (frame = skein_take(&frames, &bytes, -1)) != NULL; skein_release(&frames, frame)) use(frame, bytes);
 *
 * A program of Skein must have opened the channel, on Linux and with `koffi`. docs/RING.md describes the memory. Each thread
 * opens the channel for itself. A `struct` of Skein has its longest fields first and no gaps, so it is packed here:
 * `struct trade { double price; uint32_t id; } __attribute__((packed))`. The functions for users are at the end of this file.
 */
#ifndef SKEIN_CHANNEL_H
#define SKEIN_CHANNEL_H

#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

/** Why a function has returned NULL: there is nothing yet, the channel is closed, this side takes no further thread, or its program is gone. */
enum { SKEIN_NONE = -1, SKEIN_CLOSED = -2, SKEIN_OCCUPIED = -3, SKEIN_LOST = -4 };
enum { SKEIN_TRACE_BYTES = 56 };

typedef struct {
	/** What went wrong in `skein_open`. */
	char error[200];
	/** Why the last call has returned NULL. */
	int why;
	uint32_t slots;
	/** The bytes of the longest message. */
	size_t message_bytes;
	/** Set it to 1, and `skein_claim` drops the oldest message if all slots are full, as `whenFull: "drop-oldest"` does. */
	int drops_oldest;
	/** If the channel has `trace: true`, `skein_commit` sends this `traceparent` with each message. */
	char trace[SKEIN_TRACE_BYTES];

	int32_t *words;
	size_t bytes, trace_bytes;
	int32_t peer;
	int connection, bell;
	uint32_t stride, index_bits, index_mask, lap_mask, fewest, parts;
	/** If each reader gets each message: the places of all readers, that of this one, and which slots it holds. */
	int32_t *places, *place;
	uint8_t *holds;
	uint32_t held;
} skein_channel;

enum { SKEIN_TAIL = 0, SKEIN_HEAD = 16, SKEIN_WRITING = 32, SKEIN_END = 33, SKEIN_DROPPED = 34, SKEIN_WRITER = 36, SKEIN_READER = 37 };
enum { SKEIN_READING = 38, SKEIN_FEWEST = 39, SKEIN_HEARD = 40, SKEIN_JOINS = 41, SKEIN_PLACES = 42, SKEIN_ENDED_BY_HOST = 2 };
enum { SKEIN_ITEMS = 48, SKEIN_ROOM = 64, SKEIN_PEERS = 80, SKEIN_MOST_PEERS = 255, SKEIN_SLOTS = 336 };
enum { SKEIN_FREE = 0, SKEIN_CLAIMED = 1, SKEIN_READY = 2, SKEIN_TAKEN = 3, SKEIN_STATE = 7, SKEIN_LAP = 11, SKEIN_NOBODY = 256, SKEIN_ALL = 512 };
enum { SKEIN_OWNER = 0, SKEIN_NEXT = 1, SKEIN_HELD = 2, SKEIN_MISSED = 3, SKEIN_PLACE_WORDS = 16, SKEIN_MOST_READERS = 128, SKEIN_TURNS = 1 << 20 };

static inline int32_t skein_load(const int32_t *word) { return __atomic_load_n(word, __ATOMIC_SEQ_CST); }
static inline void skein_store(int32_t *word, int32_t value) { __atomic_store_n(word, value, __ATOMIC_SEQ_CST); }
static inline void skein_count(int32_t *word) { __atomic_fetch_add(word, 1, __ATOMIC_SEQ_CST); }
static inline int skein_swap(int32_t *word, int32_t from, int32_t to) {
	return __atomic_compare_exchange_n(word, &from, to, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
}

/* Finding the memory. */

/** The number behind a key in the answer of the other program, or -1. */
static inline long long skein_number(const char *answer, const char *key) {
	const char *found = strstr(answer, key);
	return found == NULL ? -1 : strtoll(found + strlen(key), NULL, 10);
}

static inline int skein_refuse(skein_channel *channel, const char *why) {
	snprintf(channel->error, sizeof channel->error, "%.199s", why);
	if (channel->words != NULL) munmap(channel->words, channel->bytes);
	if (channel->connection >= 0) close(channel->connection);
	if (channel->bell >= 0) close(channel->bell);
	free(channel->holds);
	channel->words = channel->place = NULL;
	channel->holds = NULL;
	channel->connection = channel->bell = -1;
	return -1;
}

/** Returns 0 if the path of the socket is too long. */
static inline int skein_find(struct sockaddr_un *found, const char *address) {
	int has_scheme = strncmp(address, "ipc://", 6) == 0, room = sizeof found->sun_path;
	memset(found, 0, sizeof *found);
	found->sun_family = AF_UNIX;
	if (!has_scheme || address[6] == '/') return snprintf(found->sun_path, room, "%s", address + 6 * has_scheme) < room;
	const char *names[] = {"XDG_RUNTIME_DIR", "TMPDIR", "TMP", "TEMP"}, *folder = NULL;
	for (int i = 0; i < 4 && (folder == NULL || *folder == 0); i++) folder = getenv(names[i]);
	if (folder == NULL || *folder == 0) folder = "/tmp";
	return snprintf(found->sun_path, room, "%s/skein-channels-%u/%s.sock", folder, (unsigned)getuid(), address + 6) < room;
}

/** Opens a new connection, sends the handshake, and reads the response. */
static inline int skein_greet(skein_channel *channel, const struct sockaddr_un *to, const char *does, int32_t number, char *answer, size_t room) {
	if (channel->connection >= 0) close(channel->connection);
	int connection = channel->connection = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (connect(connection, (const struct sockaddr *)to, sizeof *to) != 0) return skein_refuse(channel, "no program has opened this channel");
	char greeting[100];
	uint32_t size = (uint32_t)snprintf(greeting + 4, sizeof greeting - 4, "{\"channel\":1,\"does\":\"%s\",\"knows\":2,\"number\":%d}", does, number);
	memcpy(greeting, &size, 4);
	if (send(connection, greeting, size + 4, MSG_NOSIGNAL) != (ssize_t)size + 4 || recv(connection, &size, 4, MSG_WAITALL) != 4 || size >= room ||
		recv(connection, answer, size, MSG_WAITALL) != (ssize_t)size)
		return skein_refuse(channel, "the other program did not respond");
	answer[size] = 0;
	if (strstr(answer, "\"refused\":") != NULL) return skein_refuse(channel, answer);
	return strstr(answer, "\"identity\":\"") == NULL ? skein_refuse(channel, "the other program shares no memory; it needs koffi") : 0;
}

static inline int skein_map(skein_channel *channel, const char *answer) {
	long long owner = skein_number(answer, "\"process\":"), bytes = skein_number(answer, "\"bytes\":");
	char name[100], *inode;
	long form = strtol(strstr(answer, "\"identity\":\"") + 12, &inode, 10);
	if (form < 2 || form > 4) return skein_refuse(channel, "unsupported memory layout; versions 2 to 4 are supported");
	snprintf(name, sizeof name, "/proc/%lld/fd/%lld", owner, skein_number(answer, "\"memory\":"));
	int file = open(name, O_RDWR | O_CLOEXEC);
	struct stat found;
	int is_same = file >= 0 && fstat(file, &found) == 0 && found.st_size == bytes && found.st_ino == strtoull(inode + 1, NULL, 10);
	void *mapped = is_same ? mmap(NULL, (size_t)bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0) : MAP_FAILED;
	if (file >= 0) close(file);
	if (mapped == MAP_FAILED) return skein_refuse(channel, "the memory of the channel cannot be opened by this user or container");
	channel->words = (int32_t *)mapped;
	channel->bytes = (size_t)bytes;
	channel->trace_bytes = form == 4 ? SKEIN_TRACE_BYTES : 0;
	/* A pipe that this program could read, too, does not end it with a signal when the other one is gone. */
	snprintf(name, sizeof name, "/proc/%lld/fd/%lld", owner, skein_number(answer, "\"bell\":"));
	channel->bell = open(name, O_RDWR | O_NONBLOCK | O_CLOEXEC);
	return channel->bell < 0 ? skein_refuse(channel, "the pipe of the channel cannot be opened") : 0;
}

static inline int skein_measure(skein_channel *channel, const char *answer) {
	uint32_t slots = channel->slots = (uint32_t)skein_number(answer, "\"slots\":");
	channel->fewest = channel->words[SKEIN_FEWEST] == 0 ? slots : (uint32_t)channel->words[SKEIN_FEWEST];
	for (channel->parts = 1; channel->fewest << (channel->parts - 1) < slots;) channel->parts += 1;
	int is_for_all = channel->words[SKEIN_READER] == SKEIN_ALL;
	size_t behind = channel->bytes / 4 - (is_for_all ? SKEIN_PLACE_WORDS * SKEIN_MOST_READERS : 32 * (channel->parts - 1));
	channel->stride = (uint32_t)((behind - SKEIN_SLOTS) / slots);
	long long longest = skein_number(answer, "\"longest\":");
	channel->message_bytes = (longest < 0 ? 4 * (size_t)(channel->stride - 2) : (size_t)longest) - channel->trace_bytes;
	channel->index_bits = slots == 1 ? 0 : 32 - (uint32_t)__builtin_clz(slots - 1);
	channel->index_mask = (1u << channel->index_bits) - 1;
	channel->lap_mask = (1u << (channel->index_bits > 10 ? 30 - channel->index_bits : 20)) - 1;
	if (!is_for_all) return 0;
	channel->places = channel->words + behind;
	channel->holds = (uint8_t *)calloc(slots, 1);
	return channel->holds == NULL ? skein_refuse(channel, "out of memory") : 0;
}

/** How often this program has opened a channel. All its files share this. */
__attribute__((weak)) uint32_t skein_opened;

/** A number that nobody else has in this ring. */
static inline int32_t skein_choose_number(const skein_channel *channel) {
	for (;;) {
		int32_t own = (int32_t)(__atomic_fetch_add(&skein_opened, 1, __ATOMIC_SEQ_CST) % (1 << 9));
		int32_t number = (1 << 20) + (getpid() % (1 << 21)) * (1 << 9) + own, peer = 1;
		while (peer < SKEIN_MOST_PEERS && skein_load(channel->words + SKEIN_PEERS + peer) != number + 1) peer += 1;
		if (peer == SKEIN_MOST_PEERS) return number;
	}
}

/* Slots, positions and gates. */

/** A range of slots that is a ring by itself. Only a ring that grows has more than one. */
typedef struct {
	uint32_t first, last;
	int32_t *tail, *head;
} skein_part;

static inline int32_t *skein_slot(const skein_channel *channel, uint32_t slot) {
	return channel->words + SKEIN_SLOTS + (size_t)slot * channel->stride;
}
static inline skein_part skein_part_of(const skein_channel *channel, int32_t turn) {
	uint32_t i = (uint32_t)turn % channel->parts;
	int32_t *tail = i == 0 ? channel->words + SKEIN_TAIL : skein_slot(channel, channel->slots) + 32 * (i - 1);
	skein_part part = {i == 0 ? 0 : channel->fewest << (i - 1), (i == channel->parts - 1 ? channel->slots : channel->fewest << i) - 1, tail, tail + 16};
	return part;
}
static inline uint32_t skein_lap(const skein_channel *channel, int32_t position) { return (uint32_t)position >> channel->index_bits; }
/** By how many laps a slot with this state is ahead of a position. `lap_mask` stands for the lap before. */
static inline uint32_t skein_ahead(const skein_channel *channel, int32_t position, int32_t word) {
	return (((uint32_t)word >> SKEIN_LAP) - skein_lap(channel, position)) & channel->lap_mask;
}
/** The position behind this one. */
static inline int32_t skein_after(const skein_channel *channel, skein_part part, int32_t position) {
	if ((position & channel->index_mask) != part.last) return position + 1;
	return (int32_t)(((skein_lap(channel, position) + 1) & channel->lap_mask) << channel->index_bits | part.first);
}
/** The state of a slot when it is free in the next lap. */
static inline int32_t skein_freed(const skein_channel *channel, int32_t word) {
	return (int32_t)(((((uint32_t)word >> SKEIN_LAP) + 1) & channel->lap_mask) << SKEIN_LAP);
}
/** The state of a slot when this thread holds it. */
static inline int32_t skein_own(const skein_channel *channel, int32_t word, int32_t phase) {
	return (word & ~((1 << SKEIN_LAP) - 1)) | channel->peer << 3 | phase;
}
/** Moves a position on from a slot that is over, because another thread was stopped before it could do so. */
static inline void skein_catch_up(const skein_channel *channel, skein_part part, int32_t *side, int32_t position, int32_t word) {
	uint32_t ahead = skein_ahead(channel, position, word), lap = (skein_lap(channel, position) + (ahead > 2 ? ahead - 2 : 0)) & channel->lap_mask;
	skein_swap(side, position, skein_after(channel, part, (int32_t)(lap << channel->index_bits | (position & channel->index_mask))));
}
static inline void skein_count_dropped(skein_channel *channel) { __atomic_fetch_add((uint64_t *)(channel->words + SKEIN_DROPPED), 1, __ATOMIC_SEQ_CST); }

/** Tells the event loops of other programs to look. A full pipe wakes its reader as well. */
static inline void skein_tell(const skein_channel *channel) {
	ssize_t told = write(channel->bell, "", 1);
	(void)told;
}

/** Wakes whoever sleeps at a gate. */
static inline void skein_wake(skein_channel *channel, int gate) {
	int32_t *round = channel->words + gate, asleep = skein_load(round + 1), now = skein_load(round), next = (int32_t)((uint32_t)now + 1);
	if (asleep != next || !skein_swap(round, now, next)) return;
	syscall(SYS_futex, round, FUTEX_WAKE, INT32_MAX, NULL, NULL, 0);
	skein_tell(channel);
}

/** Whether this thread may use a side of the ring that can be for one thread alone. */
static inline int skein_enter(skein_channel *channel, int side) {
	int32_t *owner = channel->words + side;
	return skein_load(owner) == 0 || skein_load(owner) == channel->peer || skein_swap(owner, SKEIN_NOBODY, channel->peer);
}

/* Rings in which each reader gets each message. */

/** How far `to` is behind `from` in the order of messages. */
static inline int64_t skein_distance(const skein_channel *channel, int32_t from, int32_t to) {
	uint32_t half = (channel->lap_mask + 1) / 2;
	int64_t laps = (int64_t)((skein_lap(channel, to) - skein_lap(channel, from) + half) & channel->lap_mask) - half;
	return laps * channel->slots + (to & channel->index_mask) - (from & channel->index_mask);
}
static inline int32_t *skein_places_end(const skein_channel *channel) {
	return channel->places + SKEIN_PLACE_WORDS * skein_load(channel->words + SKEIN_PLACES);
}

/** Moves on all readers that have not begun to read the message, unless one of them holds it. */
static inline void skein_pass_over(skein_channel *channel, int32_t position) {
	int32_t *end = skein_places_end(channel);
	for (int32_t *place = channel->places; place < end; place += SKEIN_PLACE_WORDS) {
		int32_t held = skein_load(place + SKEIN_OWNER) > 0 ? skein_load(place + SKEIN_HELD) : SKEIN_NONE;
		if (held != SKEIN_NONE && skein_distance(channel, position, held) <= 0) return;
	}
	for (int32_t *place = channel->places; place < end; place += SKEIN_PLACE_WORDS) {
		while (skein_load(place + SKEIN_OWNER) > 0) {
			int32_t next = skein_load(place + SKEIN_NEXT);
			if (skein_distance(channel, position, next) > 0) break;
			if (skein_swap(place + SKEIN_NEXT, next, skein_after(channel, skein_part_of(channel, 0), next)) && next == position) skein_count(place + SKEIN_MISSED);
		}
	}
}

/** Whether no reader needs the message any more. */
static inline int skein_is_over(skein_channel *channel, int32_t position) {
	if (channel->drops_oldest) skein_pass_over(channel, position);
	int has_reader = 0;
	for (int32_t *place = channel->places, *end = skein_places_end(channel); place < end; place += SKEIN_PLACE_WORDS) {
		if (skein_load(place + SKEIN_OWNER) <= 0) continue;
		int32_t next = skein_load(place + SKEIN_NEXT), held = skein_load(place + SKEIN_HELD);
		if (skein_distance(channel, position, held == SKEIN_NONE ? next : held) <= 0) return 0;
		has_reader = 1;
	}
	if (has_reader || skein_distance(channel, position, skein_load(channel->words + SKEIN_HEARD)) > 0) return 1;
	if (channel->drops_oldest && skein_load(channel->words + SKEIN_JOINS) == 0) skein_count_dropped(channel);
	return channel->drops_oldest;
}

/** Frees the slot of a message that all readers have released. Returns 0 if the message has to stay. */
static inline int skein_free_heard(skein_channel *channel, uint32_t slot, int32_t word) {
	int32_t *state = skein_slot(channel, slot), position = (int32_t)((uint32_t)word >> SKEIN_LAP << channel->index_bits | slot);
	int32_t joins = skein_load(channel->words + SKEIN_JOINS);
	if (!skein_is_over(channel, position)) return 0;
	if (!skein_swap(state, word, skein_own(channel, word, SKEIN_TAKEN))) return 1;
	int is_over = skein_load(channel->words + SKEIN_JOINS) == joins || skein_is_over(channel, position);
	if (is_over) skein_store(channel->words + SKEIN_HEAD, skein_after(channel, skein_part_of(channel, 0), position));
	skein_store(state, is_over ? skein_freed(channel, word) : word);
	skein_wake(channel, is_over ? SKEIN_ROOM : SKEIN_ITEMS);
	return is_over;
}

/** Takes a place for this reader. Returns 0 if none is free. */
static inline int skein_join(skein_channel *channel) {
	for (int32_t i = 0, used; i < SKEIN_MOST_READERS; i++) {
		int32_t *place = channel->places + i * SKEIN_PLACE_WORDS;
		if (!skein_swap(place + SKEIN_OWNER, 0, -channel->peer)) continue;
		while ((used = skein_load(channel->words + SKEIN_PLACES)) <= i) skein_swap(channel->words + SKEIN_PLACES, used, i + 1);
		skein_store(place + SKEIN_NEXT, skein_load(channel->words + SKEIN_HEAD));
		skein_store(place + SKEIN_HELD, SKEIN_NONE);
		skein_store(place + SKEIN_MISSED, 0);
		skein_store(place + SKEIN_OWNER, channel->peer);
		skein_count(channel->words + SKEIN_JOINS);
		channel->place = place;
		return 1;
	}
	return 0;
}

static inline int skein_try_hear(skein_channel *channel) {
	if (channel->place == NULL && !skein_join(channel)) return SKEIN_OCCUPIED;
	skein_part part = skein_part_of(channel, 0);
	for (int32_t *place = channel->place;;) {
		int32_t position = skein_load(place + SKEIN_NEXT);
		uint32_t slot = position & channel->index_mask;
		if (slot > part.last) return SKEIN_LOST;
		int32_t *state = skein_slot(channel, slot), word = skein_load(state);
		uint32_t ahead = skein_ahead(channel, position, word);
		if (ahead == 0 && (word & SKEIN_STATE) == SKEIN_READY) {
			if (channel->held == 0) skein_store(place + SKEIN_HELD, position);
			if (skein_swap(place + SKEIN_NEXT, position, skein_after(channel, part, position))) {
				channel->held += 1;
				channel->holds[slot] = 1;
				return (int)slot;
			}
			if (channel->held == 0) skein_store(place + SKEIN_HELD, SKEIN_NONE);
			continue;
		}
		int32_t writing = skein_load(channel->words + SKEIN_WRITING);
		if (skein_load(state) != word) continue;
		if (ahead == 0 && (word & SKEIN_STATE) != SKEIN_FREE) return SKEIN_NONE;
		if (ahead == 0 || ahead == channel->lap_mask) return writing & 1 ? SKEIN_CLOSED : SKEIN_NONE;
		skein_catch_up(channel, part, place + SKEIN_NEXT, position, word);
		skein_wake(channel, SKEIN_ROOM);
	}
}

static inline void skein_release_heard(skein_channel *channel, uint32_t slot) {
	if (!channel->holds[slot]) return;
	channel->holds[slot] = 0;
	channel->held -= 1;
	int32_t oldest = channel->held == 0 ? SKEIN_NONE : skein_load(channel->place + SKEIN_HELD);
	while (oldest != SKEIN_NONE && !channel->holds[oldest & channel->index_mask]) oldest = skein_after(channel, skein_part_of(channel, 0), oldest);
	skein_store(channel->place + SKEIN_HELD, oldest);
}

/* Writing, and reading messages that go to one reader. */

/** Lets the writers go on in the next part. Returns 0 if there is none, or readers still use it. */
static inline int skein_begin_turn(skein_channel *channel, int32_t writing) {
	int32_t parts = (int32_t)channel->parts, turns = SKEIN_TURNS * parts, next = (writing / 2 + 1) % turns;
	if (parts == 1 || (next - skein_load(channel->words + SKEIN_READING) + turns) % turns >= parts) return 0;
	skein_swap(channel->words + SKEIN_WRITING, writing, 2 * next);
	return 1;
}

/** Called when the part of the readers is empty. Returns 1 if there may be a message in another one. */
static inline int skein_leave_turn(skein_channel *channel, int32_t reading, int32_t writing) {
	int32_t parts = (int32_t)channel->parts, turns = SKEIN_TURNS * parts, turn = writing / 2;
	if (turn != reading) skein_swap(channel->words + SKEIN_READING, reading, (reading + 1) % turns);
	else if (turn % parts == 0 || writing & 1) return 0;
	else skein_swap(channel->words + SKEIN_WRITING, writing, 2 * ((turn - turn % parts + parts) % turns));
	skein_wake(channel, SKEIN_ROOM);
	return 1;
}

/** Called for a slot that still has the message of the lap before. Returns 0 if that has to stay there. */
static inline int skein_make_room(skein_channel *channel, uint32_t slot, int32_t word) {
	if ((word & SKEIN_STATE) != SKEIN_READY) return 0;
	if (channel->places != NULL) return skein_free_heard(channel, slot, word);
	if (!channel->drops_oldest || channel->parts > 1) return 0;
	if (skein_swap(skein_slot(channel, slot), word, skein_freed(channel, word))) skein_count_dropped(channel);
	return 1;
}

static inline int skein_try_claim(skein_channel *channel) {
	if (!skein_enter(channel, SKEIN_WRITER)) return SKEIN_OCCUPIED;
	for (;;) {
		int32_t writing = skein_load(channel->words + SKEIN_WRITING);
		if (writing & 1) return SKEIN_CLOSED;
		skein_part part = skein_part_of(channel, writing / 2);
		int32_t position = skein_load(part.tail);
		uint32_t slot = position & channel->index_mask;
		if (slot > part.last) return SKEIN_LOST;
		int32_t *state = skein_slot(channel, slot), word = skein_load(state);
		uint32_t ahead = skein_ahead(channel, position, word);
		if (ahead == 0 && (word & SKEIN_STATE) == SKEIN_FREE) {
			if (!skein_swap(state, word, skein_own(channel, word, SKEIN_CLAIMED))) continue;
			skein_swap(part.tail, position, skein_after(channel, part, position));
			if (skein_load(channel->words + SKEIN_WRITING) == writing) return (int)slot;
			/* The turn has ended in between, so nobody would read this message. */
			skein_store(state, skein_freed(channel, word));
			skein_wake(channel, SKEIN_ROOM);
			skein_wake(channel, SKEIN_ITEMS);
		} else if (ahead != channel->lap_mask) skein_catch_up(channel, part, part.tail, position, word);
		else if (skein_load(channel->words + SKEIN_WRITING) == writing && !skein_begin_turn(channel, writing) && !skein_make_room(channel, slot, word))
			return SKEIN_NONE;
	}
}

static inline int skein_try_take(skein_channel *channel) {
	if (channel->places != NULL) return skein_try_hear(channel);
	if (!skein_enter(channel, SKEIN_READER)) return SKEIN_OCCUPIED;
	for (;;) {
		int32_t reading = skein_load(channel->words + SKEIN_READING);
		skein_part part = skein_part_of(channel, reading);
		int32_t position = skein_load(part.head);
		uint32_t slot = position & channel->index_mask;
		if (slot > part.last) return SKEIN_LOST;
		int32_t *state = skein_slot(channel, slot), word = skein_load(state), phase = word & SKEIN_STATE;
		if (skein_load(channel->words + SKEIN_READING) != reading) continue;
		uint32_t ahead = skein_ahead(channel, position, word);
		if (ahead == 0 && phase == SKEIN_READY) {
			if (!skein_swap(state, word, skein_own(channel, word, SKEIN_TAKEN))) continue;
			skein_swap(part.head, position, skein_after(channel, part, position));
			return (int)slot;
		}
		int32_t writing = skein_load(channel->words + SKEIN_WRITING);
		if (skein_load(state) != word) continue;
		if (ahead == 0 && phase == SKEIN_CLAIMED) return SKEIN_NONE;
		if (ahead != channel->lap_mask && (ahead != 0 || phase != SKEIN_FREE)) skein_catch_up(channel, part, part.head, position, word);
		else if (!skein_leave_turn(channel, reading, writing)) return writing & 1 ? SKEIN_CLOSED : SKEIN_NONE;
	}
}

/* Waiting. */

/** Hears what the other program has told this one. Returns 0 if that program is gone. */
static inline int skein_is_connected(const skein_channel *channel) {
	char told[4096];
	ssize_t heard;
	while ((heard = recv(channel->connection, told, sizeof told, MSG_DONTWAIT)) > 0) continue;
	return heard < 0 && (errno == EAGAIN || errno == EINTR);
}

/** Says that this thread goes to sleep at a gate. It must look once more after that. Returns the round in which it sleeps. */
static inline int32_t skein_announce(int32_t *round) {
	for (;;) {
		int32_t asleep = skein_load(round + 1), now = skein_load(round), next = (int32_t)((uint32_t)now + 1);
		if (asleep == next || skein_swap(round + 1, asleep, next)) return now;
	}
}

/** Waits up to so many milliseconds, or for ever if they are less than 0. */
static inline int skein_wait(skein_channel *channel, int gate, int (*attempt)(skein_channel *), int milliseconds) {
	struct timespec began, now;
	clock_gettime(CLOCK_MONOTONIC, &began);
	if (milliseconds != 0) skein_count(channel->words + gate + 2);
	for (;;) {
		int is_connected = skein_is_connected(channel);
		int32_t announced = skein_announce(channel->words + gate);
		int slot = attempt(channel);
		if (slot != SKEIN_NONE) return slot;
		if (!is_connected) return SKEIN_LOST;
		clock_gettime(CLOCK_MONOTONIC, &now);
		long long left = milliseconds - ((now.tv_sec - began.tv_sec) * 1000000000LL + now.tv_nsec - began.tv_nsec) / 1000000;
		if (milliseconds >= 0 && left <= 0) return SKEIN_NONE;
		struct timespec pause = {0, (long)(milliseconds >= 0 && left < 50 ? left : 50) * 1000000};
		syscall(SYS_futex, channel->words + gate, FUTEX_WAIT, announced, &pause, NULL, 0);
	}
}

static inline int32_t *skein_next(skein_channel *channel, int gate, int (*attempt)(skein_channel *), int milliseconds) {
	channel->why = attempt(channel);
	if (channel->why == SKEIN_NONE) channel->why = skein_wait(channel, gate, attempt, milliseconds);
	/* Other ends close the ring, too, when they find that its host is gone. */
	if (channel->why == SKEIN_CLOSED && skein_load(channel->words + SKEIN_END) != SKEIN_ENDED_BY_HOST) channel->why = SKEIN_LOST;
	return channel->why < 0 ? NULL : skein_slot(channel, (uint32_t)channel->why) + 2;
}

/* For users. */

/** Opens `ipc://NAME`, `ipc:///path.sock`, or the path of the socket. Returns 0, or -1 with the reason in `error`. */
static inline int skein_open(skein_channel *channel, const char *address) {
	memset(channel, 0, sizeof *channel);
	channel->connection = channel->bell = -1;
	struct sockaddr_un to;
	if (!skein_find(&to, address)) return skein_refuse(channel, "the path of the socket is too long");
	char answer[16384];
	if (skein_greet(channel, &to, "write", 0, answer, sizeof answer) != 0 || skein_map(channel, answer) != 0 || skein_measure(channel, answer) != 0) return -1;
	int32_t number = skein_choose_number(channel), peer = 1;
	if (skein_greet(channel, &to, "share", number, answer, sizeof answer) != 0) return -1;
	while (peer < SKEIN_MOST_PEERS && !skein_swap(channel->words + SKEIN_PEERS + peer, 0, number + 1)) peer += 1;
	channel->peer = peer;
	return 0;
}

/** Returns a free slot to write into. NULL if there is none within so many milliseconds (-1 for no limit), or at all: see `why`. */
static inline void *skein_claim(skein_channel *channel, int milliseconds) { return skein_next(channel, SKEIN_ROOM, skein_try_claim, milliseconds); }

/** Sends what was written into a slot: at most `message_bytes`. */
static inline void skein_commit(skein_channel *channel, void *message, size_t bytes) {
	int32_t *state = (int32_t *)message - 2;
	memcpy((char *)message + bytes, channel->trace, channel->trace_bytes);
	state[1] = (int32_t)(bytes + channel->trace_bytes);
	skein_store(state, (skein_load(state) & ~SKEIN_STATE) | SKEIN_READY);
	skein_wake(channel, SKEIN_ITEMS);
}

/**
 * Returns the next message, which is valid until `skein_release`. NULL if there is none: see `why`. No writer can drop a message
 * that is held, so a slow reader of a channel that drops the oldest ones should copy it.
 */
static inline const void *skein_take(skein_channel *channel, size_t *bytes, int milliseconds) {
	int32_t *message = skein_next(channel, SKEIN_ITEMS, skein_try_take, milliseconds);
	if (message != NULL && bytes != NULL) *bytes = (size_t)message[-1] - channel->trace_bytes;
	return message;
}

/** The `traceparent` of a message that is held. It is empty if the message has none. */
static inline const char *skein_trace(const skein_channel *channel, const void *message) {
	return channel->trace_bytes == 0 ? "" : (const char *)message + ((const int32_t *)message)[-1] - SKEIN_TRACE_BYTES;
}

/** Gives the slot of a message back. */
static inline void skein_release(skein_channel *channel, const void *message) {
	int32_t *state = (int32_t *)message - 2;
	if (channel->places != NULL) skein_release_heard(channel, (uint32_t)((state - skein_slot(channel, 0)) / channel->stride));
	else skein_store(state, skein_freed(channel, skein_load(state)));
	skein_wake(channel, SKEIN_ROOM);
}

/** How many messages were dropped for all readers, and how many this one has missed. */
static inline uint64_t skein_dropped(const skein_channel *channel) {
	uint64_t missed = channel->place == NULL ? 0 : (uint32_t)skein_load(channel->place + SKEIN_MISSED);
	return missed + __atomic_load_n((const uint64_t *)(channel->words + SKEIN_DROPPED), __ATOMIC_SEQ_CST);
}

/** Closes the channel for everybody. Readers still get what was sent. */
static inline void skein_end(skein_channel *channel) {
	skein_swap(channel->words + SKEIN_END, 0, 1);
	skein_tell(channel);
}

/** Leaves the channel. What this thread still held is given back by the other program. */
static inline void skein_leave(skein_channel *channel) { skein_refuse(channel, "this end has left the channel"); }

#endif
