//! Reads and writes an `ipc://` channel of Skein, in the memory that its programs share. Nothing is copied.
//!
//! ```no_run
//! let mut frames = skein_channel::Channel::open("ipc://frames")?;
//! while let Some(frame) = frames.take()? {
//!     println!("{}", frame.numbers::<f32>().iter().sum::<f32>());
//! }
//! # Ok::<(), skein_channel::Error>(())
//! ```
//!
//! A program of Skein must have opened the channel, on Linux and with `koffi`. `docs/RING.md` describes the memory. A
//! [`Channel`] holds one slot at a time. To hold more, or to use the channel in several threads, open it several times.

mod mapping;
mod readers;
mod ring;

use mapping::Mapping;
use ring::{Ring, ITEMS, ROOM};
use std::ops::{Deref, DerefMut};
use std::time::{Duration, Instant};

/// With `trace: true`, so many bytes stand behind each message: a `traceparent` and a zero, or only zeros.
const TRACE_BYTES: usize = 56;
/// A thread that sleeps looks after this time whether the other program is still there.
const PAUSE: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Error {
    /// The channel cannot be opened, for this reason.
    Refused(String),
    /// There was no message, or no free slot, within [`Channel::patience`].
    TimedOut,
    /// The channel takes no more messages.
    Closed,
    /// This side of the channel takes no further thread.
    Occupied,
    /// The program that has the channel is gone, or its memory was overwritten.
    Lost,
}

impl std::fmt::Display for Error {
    fn fmt(&self, out: &mut std::fmt::Formatter) -> std::fmt::Result {
        out.write_str(match self {
            Error::Refused(why) => why,
            Error::TimedOut => "timed out waiting for a message or a free slot",
            Error::Closed => "the channel is closed",
            Error::Occupied => "this side of the channel accepts no more threads",
            Error::Lost => "the program that hosts the channel is gone",
        })
    }
}

impl std::error::Error for Error {}

/// When it is dropped, this end leaves the channel, which stays open for the others.
pub struct Channel {
    /// How long `take` and `claim` wait. The default is no limit.
    pub patience: Option<Duration>,
    /// Whether `claim` drops the oldest message if all slots are full, as `whenFull: "drop-oldest"` does.
    pub drops_oldest: bool,
    ring: Ring,
}

impl Channel {
    /// Opens `ipc://NAME`, `ipc:///path.sock`, or the path of the socket.
    pub fn open(address: &str) -> Result<Channel, Error> {
        let mapping = Mapping::open(address).map_err(|why| Error::Refused(format!("{address}: {why}")))?;
        Ok(Channel { patience: None, drops_oldest: false, ring: Ring::new(mapping) })
    }

    /// The bytes of the longest message.
    pub fn message_bytes(&self) -> usize {
        self.ring.longest - self.ring.mapping.trace_bytes
    }

    /// Waits for the next message. Returns `None` if the channel is closed and everything was read.
    pub fn take(&mut self) -> Result<Option<Frame<'_>>, Error> {
        let slot = match self.wait(ITEMS, Ring::take) {
            Err(Error::Closed) => return Ok(None),
            other => other?,
        };
        let ring = &self.ring;
        let length = ring.length(slot).checked_sub(ring.mapping.trace_bytes);
        let frame = Frame { ring, slot, length: length.unwrap_or(0) };
        if length.is_none() || frame.length > self.message_bytes() {
            return Err(Error::Lost);
        }
        Ok(Some(frame))
    }

    /// Waits for a free slot to write into.
    pub fn claim(&mut self) -> Result<Slot<'_>, Error> {
        let drops_oldest = self.drops_oldest;
        let slot = self.wait(ROOM, |ring| ring.claim(drops_oldest))?;
        Ok(Slot { ring: &self.ring, slot, length: self.message_bytes() })
    }

    /// How many messages were dropped for all readers, and how many this one has missed.
    pub fn dropped(&self) -> u64 {
        self.ring.dropped() + self.ring.missed()
    }

    /// Closes the channel for everybody. Readers still get what was sent.
    pub fn close(&self) {
        self.ring.close();
    }

    fn wait(&self, gate: usize, attempt: impl Fn(&Ring) -> Result<Option<u32>, Error>) -> Result<u32, Error> {
        let ring = &self.ring;
        if let Some(slot) = attempt(ring)? {
            return Ok(slot);
        }
        ring.count(gate + 2);
        let began = Instant::now();
        loop {
            let is_connected = ring.mapping.is_connected();
            let round = ring.announce(gate);
            if let Some(slot) = attempt(ring)? {
                return Ok(slot);
            }
            if !is_connected {
                return Err(Error::Lost);
            }
            let left = self.patience.map_or(PAUSE, |timeout| timeout.saturating_sub(began.elapsed()));
            if left.is_zero() {
                return Err(Error::TimedOut);
            }
            ring.mapping.sleep(gate, round, left.min(PAUSE));
        }
    }
}

/// The types of numbers that messages can have.
///
/// # Safety
/// Any bytes must be a value of the type, and it must need no alignment of more than 8.
pub unsafe trait Number: Copy {}
macro_rules! numbers { ($($name:ty)*) => { $(unsafe impl Number for $name {})* } }
numbers!(f32 f64 i8 u8 i16 u16 i32 u32 i64 u64);

/// The bytes of a message, where they were written. They are released when this is dropped. No writer can drop a message
/// that is held, so a slow reader of a channel that drops the oldest ones should copy it.
pub struct Frame<'a> {
    ring: &'a Ring,
    slot: u32,
    length: usize,
}

impl Frame<'_> {
    pub fn numbers<T: Number>(&self) -> &[T] {
        // The length was checked, and nobody writes to a slot that is held.
        unsafe { std::slice::from_raw_parts(self.ring.message(self.slot).cast(), self.length / std::mem::size_of::<T>()) }
    }

    /// With `trace: true`, the `traceparent` of the span in which the message was sent, if there was one.
    pub fn trace(&self) -> Option<&str> {
        let letters = self.ring.mapping.trace_bytes.checked_sub(1)?;
        let bytes = unsafe { std::slice::from_raw_parts(self.ring.message(self.slot).add(self.length), letters) };
        std::str::from_utf8(bytes).ok().filter(|text| !text.starts_with('\0'))
    }
}

impl Deref for Frame<'_> {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        self.numbers()
    }
}

impl Drop for Frame<'_> {
    fn drop(&mut self) {
        self.ring.release(self.slot);
    }
}

/// Room for the longest message. If it is dropped without a commit, nothing is sent.
pub struct Slot<'a> {
    ring: &'a Ring,
    slot: u32,
    length: usize,
}

impl Slot<'_> {
    pub fn numbers<T: Number>(&mut self) -> &mut [T] {
        // Nobody else reads or writes a slot that is claimed.
        unsafe { std::slice::from_raw_parts_mut(self.ring.message(self.slot).cast(), self.length / std::mem::size_of::<T>()) }
    }

    /// Sends the whole slot.
    pub fn commit(self) {
        let length = self.length;
        self.commit_with(length, None);
    }

    /// Sends the first bytes, in a channel of `bytes`, and with `trace: true` also a `traceparent`.
    ///
    /// # Panics
    /// If the slot has not so many bytes.
    pub fn commit_with(self, bytes: usize, trace: Option<&str>) {
        assert!(bytes <= self.length, "a message of this channel can have at most {} bytes", self.length);
        let mut behind = [0; TRACE_BYTES];
        for (byte, letter) in behind[..TRACE_BYTES - 1].iter_mut().zip(trace.unwrap_or("").bytes()) {
            *byte = letter;
        }
        let trace_bytes = self.ring.mapping.trace_bytes;
        unsafe { self.ring.message(self.slot).add(bytes).copy_from(behind.as_ptr(), trace_bytes) };
        self.ring.commit(self.slot, bytes + trace_bytes);
        std::mem::forget(self);
    }
}

impl Deref for Slot<'_> {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        unsafe { std::slice::from_raw_parts(self.ring.message(self.slot), self.length) }
    }
}

impl DerefMut for Slot<'_> {
    fn deref_mut(&mut self) -> &mut [u8] {
        self.numbers()
    }
}

impl Drop for Slot<'_> {
    fn drop(&mut self) {
        self.ring.abandon(self.slot);
    }
}
