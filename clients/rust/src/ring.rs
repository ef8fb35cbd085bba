//! The steps by which slots are claimed, committed, taken and released. `docs/RING.md` names the words.

use crate::mapping::Mapping;
use crate::readers::{MAX_READERS, PLACE_WORDS};
use crate::Error;
use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

const TAIL: usize = 0;
pub const HEAD: usize = 16;
pub const WRITING: usize = 32;
const END: usize = 33;
const DROPPED: usize = 34;
const WRITER: usize = 36;
const READER: usize = 37;
const READING: usize = 38;
const FEWEST: usize = 39;
pub const ITEMS: usize = 48;
pub const ROOM: usize = 64;
pub const PEERS: usize = 80;
pub const MAX_PEERS: usize = 255;
const SLOTS: usize = 336;

const ENDED_BY_HOST: i32 = 2;
const NOBODY: i32 = 256;
const ALL: i32 = 512;
const TURNS: i32 = 1 << 20;

pub const FREE: i32 = 0;
const CLAIMED: i32 = 1;
pub const READY: i32 = 2;
pub const TAKEN: i32 = 3;
pub const PHASE: i32 = 7;
pub const LAP: u32 = 11;

/// A range of slots that is a ring by itself. Only a ring that grows has more than one.
#[derive(Clone, Copy)]
pub struct Part {
    first: u32,
    last: u32,
    tail: usize,
    head: usize,
}

/// What a thread has seen of the slot at a position.
#[derive(Clone, Copy)]
pub struct Seen {
    pub position: i32,
    pub slot: u32,
    pub state: i32,
    /// By how many laps the slot is ahead of the position. `lap_mask` stands for the lap before.
    pub ahead: i32,
}

pub struct Ring {
    pub mapping: Mapping,
    /// The bytes of the longest message, with its trace.
    pub longest: usize,
    stride: usize,
    fewest: u32,
    parts: i32,
    pub index_bits: u32,
    pub lap_mask: i32,
    /// If each reader gets each message, the word at which their places begin, and that of this reader.
    pub places: Option<usize>,
    pub place: Cell<Option<usize>>,
}

impl Ring {
    pub fn new(mapping: Mapping) -> Ring {
        let slots = mapping.slots;
        let fewest = match mapping.word(FEWEST).load(SeqCst) {
            0 => slots,
            fewest => fewest as u32,
        };
        let parts = 1 + (0..).take_while(|i| fewest << i < slots).count();
        let is_for_all = mapping.word(READER).load(SeqCst) == ALL;
        let behind = mapping.words - if is_for_all { PLACE_WORDS * MAX_READERS } else { 32 * (parts - 1) };
        let stride = (behind - SLOTS) / slots as usize;
        let index_bits = 32 - (slots - 1).leading_zeros();
        Ring {
            longest: mapping.longest.unwrap_or(usize::MAX).min(4 * (stride - 2)),
            mapping,
            stride,
            fewest,
            parts: parts as i32,
            index_bits,
            lap_mask: (1 << (30 - index_bits).min(20)) - 1,
            places: is_for_all.then_some(behind),
            place: Cell::new(None),
        }
    }

    /// Returns no slot if all are full.
    pub fn claim(&self, drops_oldest: bool) -> Result<Option<u32>, Error> {
        self.occupy(WRITER)?;
        loop {
            let writing = self.load(WRITING);
            if writing & 1 != 0 {
                return Err(self.why_closed());
            }
            let part = self.part(writing / 2);
            let seen = self.look(part, part.tail)?;
            if seen.ahead == 0 && seen.state & PHASE == FREE {
                if !self.hold(seen, CLAIMED) {
                    continue;
                }
                self.swap(part.tail, seen.position, self.after(part, seen.position));
                if self.load(WRITING) == writing {
                    return Ok(Some(seen.slot));
                }
                // The turn has ended in between, so nobody would read this message.
                self.abandon(seen.slot);
            } else if seen.ahead != self.lap_mask {
                self.catch_up(part, part.tail, seen);
            } else if self.load(WRITING) == writing && !self.begin_turn(writing) && !self.make_room(seen, drops_oldest) {
                return Ok(None);
            }
        }
    }

    pub fn commit(&self, slot: u32, length: usize) {
        let at = self.state_of(slot);
        self.store(at + 1, length as i32);
        self.store(at, self.load(at) & !PHASE | READY);
        self.wake(ITEMS);
    }

    /// Gives back a claimed slot without a message.
    pub fn abandon(&self, slot: u32) {
        self.free(slot);
        self.wake(ITEMS);
    }

    /// Returns no slot if there is no message yet.
    pub fn take(&self) -> Result<Option<u32>, Error> {
        if let Some(places) = self.places {
            return self.hear(places);
        }
        self.occupy(READER)?;
        loop {
            let reading = self.load(READING);
            let part = self.part(reading);
            let seen = self.look(part, part.head)?;
            let phase = seen.state & PHASE;
            if self.load(READING) != reading {
                continue;
            }
            if seen.ahead == 0 && phase == READY {
                if !self.hold(seen, TAKEN) {
                    continue;
                }
                self.swap(part.head, seen.position, self.after(part, seen.position));
                return Ok(Some(seen.slot));
            }
            let writing = self.load(WRITING);
            if self.load(self.state_of(seen.slot)) != seen.state {
                continue;
            }
            if seen.ahead == 0 && phase == CLAIMED {
                return Ok(None);
            }
            if seen.ahead != self.lap_mask && (seen.ahead != 0 || phase != FREE) {
                self.catch_up(part, part.head, seen);
            } else if !self.leave_turn(reading, writing) {
                return if writing & 1 == 0 { Ok(None) } else { Err(self.why_closed()) };
            }
        }
    }

    pub fn release(&self, slot: u32) {
        match self.place.get() {
            Some(place) => self.release_heard(place),
            None => self.free(slot),
        }
    }

    pub fn close(&self) {
        self.swap(END, 0, 1);
        self.mapping.tell();
    }

    /// Other ends close the ring, too, when they find that its host is gone.
    pub fn why_closed(&self) -> Error {
        if self.load(END) == ENDED_BY_HOST { Error::Closed } else { Error::Lost }
    }

    pub fn message(&self, slot: u32) -> *mut u8 {
        self.mapping.address(self.state_of(slot) + 2).cast()
    }

    pub fn length(&self, slot: u32) -> usize {
        self.load(self.state_of(slot) + 1) as usize
    }

    pub fn dropped(&self) -> u64 {
        self.dropped_word().load(SeqCst)
    }

    pub fn count_dropped(&self) {
        self.dropped_word().fetch_add(1, SeqCst);
    }

    /// Says that this thread goes to sleep at a gate. It must look once more after that. Returns the round in which it sleeps.
    pub fn announce(&self, gate: usize) -> i32 {
        loop {
            let (asleep, round) = (self.load(gate + 1), self.load(gate));
            if asleep == round.wrapping_add(1) || self.swap(gate + 1, asleep, round.wrapping_add(1)) {
                return round;
            }
        }
    }

    pub fn wake(&self, gate: usize) {
        let (asleep, round) = (self.load(gate + 1), self.load(gate));
        if asleep == round.wrapping_add(1) && self.swap(gate, round, asleep) {
            self.mapping.wake(gate);
        }
    }

    fn free(&self, slot: u32) {
        let at = self.state_of(slot);
        self.store(at, self.freed(self.load(at)));
        self.wake(ROOM);
    }

    /// Called for a slot that still has the message of the lap before. Returns false if that has to stay there.
    fn make_room(&self, seen: Seen, drops_oldest: bool) -> bool {
        if seen.state & PHASE != READY {
            return false;
        }
        if let Some(places) = self.places {
            return self.free_heard(places, seen, drops_oldest);
        }
        let drops = drops_oldest && self.parts == 1;
        if drops && self.swap(self.state_of(seen.slot), seen.state, self.freed(seen.state)) {
            self.count_dropped();
        }
        drops
    }

    /// Lets the writers go on in the next part. Returns false if there is none, or readers still use it.
    fn begin_turn(&self, writing: i32) -> bool {
        let turns = TURNS * self.parts;
        let next = (writing / 2 + 1) % turns;
        let is_free = self.parts > 1 && (next - self.load(READING)).rem_euclid(turns) < self.parts;
        if is_free {
            self.swap(WRITING, writing, 2 * next);
        }
        is_free
    }

    /// Called when the part of the readers is empty. Returns true if there may be a message in another one.
    fn leave_turn(&self, reading: i32, writing: i32) -> bool {
        let (turns, turn) = (TURNS * self.parts, writing / 2);
        if turn != reading {
            self.swap(READING, reading, (reading + 1) % turns);
        } else if turn % self.parts == 0 || writing & 1 != 0 {
            return false;
        } else {
            self.swap(WRITING, writing, 2 * ((turn - turn % self.parts + self.parts) % turns));
        }
        self.wake(ROOM);
        true
    }

    /// A side of the ring can be for one thread alone.
    fn occupy(&self, side: usize) -> Result<(), Error> {
        let peer = self.mapping.peer;
        let may = [0, peer].contains(&self.load(side)) || self.swap(side, NOBODY, peer);
        may.then_some(()).ok_or(Error::Occupied)
    }

    pub fn part(&self, turn: i32) -> Part {
        let i = turn.rem_euclid(self.parts);
        let end = if i == self.parts - 1 { self.mapping.slots } else { self.fewest << i };
        if i == 0 {
            return Part { first: 0, last: end - 1, tail: TAIL, head: HEAD };
        }
        let tail = self.state_of(self.mapping.slots) + 32 * (i as usize - 1);
        Part { first: self.fewest << (i - 1), last: end - 1, tail, head: tail + 16 }
    }

    /// Reads the position in the word `side`, and the state of its slot.
    pub fn look(&self, part: Part, side: usize) -> Result<Seen, Error> {
        let position = self.load(side);
        let slot = self.slot_of(position);
        if slot > part.last {
            return Err(Error::Lost);
        }
        let state = self.load(self.state_of(slot));
        Ok(Seen { position, slot, state, ahead: ((state >> LAP) - (position >> self.index_bits)) & self.lap_mask })
    }

    /// Returns false if another thread was faster.
    pub fn hold(&self, seen: Seen, phase: i32) -> bool {
        self.swap(self.state_of(seen.slot), seen.state, seen.state >> LAP << LAP | self.mapping.peer << 3 | phase)
    }

    /// Moves a position on from a slot that is over, because another thread was stopped before it could do so.
    pub fn catch_up(&self, part: Part, side: usize, seen: Seen) {
        let lap = ((seen.position >> self.index_bits) + (seen.ahead - 2).max(0)) & self.lap_mask;
        self.swap(side, seen.position, self.after(part, lap << self.index_bits | seen.slot as i32));
    }

    pub fn after(&self, part: Part, position: i32) -> i32 {
        if self.slot_of(position) != part.last {
            return position + 1;
        }
        (((position >> self.index_bits) + 1) & self.lap_mask) << self.index_bits | part.first as i32
    }

    /// The state of a slot when it is free in the next lap.
    pub fn freed(&self, state: i32) -> i32 {
        (((state >> LAP) + 1) & self.lap_mask) << LAP
    }

    pub fn slot_of(&self, position: i32) -> u32 {
        position as u32 & ((1 << self.index_bits) - 1)
    }

    pub fn state_of(&self, slot: u32) -> usize {
        SLOTS + slot as usize * self.stride
    }

    fn dropped_word(&self) -> &AtomicU64 {
        unsafe { &*self.mapping.address(DROPPED).cast() }
    }

    pub fn load(&self, at: usize) -> i32 {
        self.mapping.word(at).load(SeqCst)
    }

    pub fn store(&self, at: usize, value: i32) {
        self.mapping.word(at).store(value, SeqCst);
    }

    pub fn count(&self, at: usize) {
        self.mapping.word(at).fetch_add(1, SeqCst);
    }

    pub fn swap(&self, at: usize, from: i32, to: i32) -> bool {
        self.mapping.word(at).compare_exchange(from, to, SeqCst, SeqCst).is_ok()
    }
}
