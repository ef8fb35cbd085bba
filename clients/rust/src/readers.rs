//! The steps of a ring in which each reader gets each message. Each reader has a place behind the slots.

use crate::ring::{Ring, Seen, FREE, HEAD, ITEMS, LAP, PHASE, READY, ROOM, TAKEN, WRITING};
use crate::Error;
use std::sync::atomic::Ordering::SeqCst;

const HEARD: usize = 40;
const JOINS: usize = 41;
const PLACES: usize = 42;
pub const PLACE_WORDS: usize = 16;
pub const MAX_READERS: usize = 128;

const OWNER: usize = 0;
const NEXT: usize = 1;
const HELD: usize = 2;
const MISSED: usize = 3;
const NONE: i32 = -1;

impl Ring {
    /// Takes the next message for this reader. It stays ready for the others.
    pub fn hear(&self, places: usize) -> Result<Option<u32>, Error> {
        let place = self.place.get().or_else(|| self.join(places)).ok_or(Error::Occupied)?;
        let part = self.part(0);
        loop {
            let seen = self.look(part, place + NEXT)?;
            let phase = seen.state & PHASE;
            if seen.ahead == 0 && phase == READY {
                self.store(place + HELD, seen.position);
                if self.swap(place + NEXT, seen.position, self.after(part, seen.position)) {
                    return Ok(Some(seen.slot));
                }
                self.store(place + HELD, NONE);
                continue;
            }
            let writing = self.load(WRITING);
            if self.load(self.state_of(seen.slot)) != seen.state {
                continue;
            }
            if seen.ahead == 0 && phase != FREE {
                return Ok(None);
            }
            if seen.ahead == 0 || seen.ahead == self.lap_mask {
                return if writing & 1 == 0 { Ok(None) } else { Err(self.why_closed()) };
            }
            self.catch_up(part, place + NEXT, seen);
            self.wake(ROOM);
        }
    }

    pub fn release_heard(&self, place: usize) {
        self.store(place + HELD, NONE);
        self.wake(ROOM);
    }

    pub fn missed(&self) -> u64 {
        self.place.get().map_or(0, |place| u64::from(self.load(place + MISSED) as u32))
    }

    /// Frees the slot of a message that all readers have released. Returns false if the message has to stay.
    pub fn free_heard(&self, places: usize, seen: Seen, drops_oldest: bool) -> bool {
        let position = seen.state >> LAP << self.index_bits | seen.slot as i32;
        let joins = self.load(JOINS);
        if !self.is_over(places, position, drops_oldest) {
            return false;
        }
        if !self.hold(seen, TAKEN) {
            return true;
        }
        let is_over = self.load(JOINS) == joins || self.is_over(places, position, drops_oldest);
        if is_over {
            self.store(HEAD, self.after(self.part(0), position));
        }
        self.store(self.state_of(seen.slot), if is_over { self.freed(seen.state) } else { seen.state });
        self.wake(if is_over { ROOM } else { ITEMS });
        is_over
    }

    fn join(&self, places: usize) -> Option<usize> {
        let peer = self.mapping.peer;
        let i = (0..MAX_READERS).find(|i| self.swap(places + i * PLACE_WORDS + OWNER, 0, -peer))?;
        let place = places + i * PLACE_WORDS;
        self.mapping.word(PLACES).fetch_max(i as i32 + 1, SeqCst);
        self.store(place + NEXT, self.load(HEAD));
        self.store(place + HELD, NONE);
        self.store(place + MISSED, 0);
        self.store(place + OWNER, peer);
        self.count(JOINS);
        self.place.set(Some(place));
        Some(place)
    }

    /// Whether no reader needs the message any more.
    fn is_over(&self, places: usize, position: i32, drops_oldest: bool) -> bool {
        if drops_oldest {
            self.pass_over(places, position);
        }
        let mut has_reader = false;
        for place in self.readers(places) {
            // NEXT must be read first.
            let (next, held) = (self.load(place + NEXT), self.load(place + HELD));
            if !self.is_behind(position, if held == NONE { next } else { held }) {
                return false;
            }
            has_reader = true;
        }
        if has_reader || self.is_behind(position, self.load(HEARD)) {
            return true;
        }
        if drops_oldest && self.load(JOINS) == 0 {
            self.count_dropped();
        }
        drops_oldest
    }

    /// Moves on all readers that have not begun to read the message, unless one of them holds it.
    fn pass_over(&self, places: usize, position: i32) {
        let mut held = self.readers(places).map(|place| self.load(place + HELD));
        if held.any(|held| held != NONE && !self.is_behind(position, held)) {
            return;
        }
        for place in self.readers(places) {
            while self.load(place + OWNER) > 0 {
                let next = self.load(place + NEXT);
                if self.is_behind(position, next) {
                    break;
                }
                if self.swap(place + NEXT, next, self.after(self.part(0), next)) && next == position {
                    self.count(place + MISSED);
                }
            }
        }
    }

    /// The places that have a reader.
    fn readers(&self, places: usize) -> impl Iterator<Item = usize> + '_ {
        let used = (0..self.load(PLACES) as usize).map(move |i| places + i * PLACE_WORDS);
        used.filter(|place| self.load(place + OWNER) > 0)
    }

    /// Whether `other` comes later in the order of messages. Laps wrap around, so beyond half of them it comes earlier.
    fn is_behind(&self, position: i32, other: i32) -> bool {
        match ((other >> self.index_bits) - (position >> self.index_bits)) & self.lap_mask {
            0 => self.slot_of(other) > self.slot_of(position),
            laps => laps <= self.lap_mask / 2,
        }
    }
}
