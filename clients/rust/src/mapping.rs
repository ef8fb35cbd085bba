//! Finds the memory of a channel through its socket, and lets threads sleep until a word in it changes.

use crate::ring::{MAX_PEERS, PEERS};
use std::fs::{File, OpenOptions};
use std::io::{ErrorKind, Read, Write};
use std::os::raw::{c_int, c_long, c_void};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::os::unix::io::AsRawFd;
use std::os::unix::net::UnixStream;
use std::sync::atomic::{AtomicI32, AtomicU32, Ordering::SeqCst};
use std::time::Duration;

extern "C" {
    fn mmap(start: *mut c_void, bytes: usize, rights: c_int, flags: c_int, file: c_int, from: i64) -> *mut c_void;
    fn munmap(start: *mut c_void, bytes: usize) -> c_int;
    fn syscall(number: c_long, ...) -> c_long;
    fn getuid() -> u32;
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
const FUTEX: c_long = 202;
#[cfg(all(target_os = "linux", target_arch = "aarch64"))]
const FUTEX: c_long = 98;
#[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
compile_error!("shared-memory channels are supported only on Linux, with x86_64 or aarch64");

const WAIT: c_long = 0;
const WAKE: c_long = 1;
const READ_AND_WRITE: c_int = 3;
const SHARED: c_int = 1;
const NEVER_BLOCKS: c_int = 0o4000;
const MAX_HANDSHAKE_BYTES: usize = 64 * 1024;

/// How often this program has opened a channel.
static OPENED: AtomicU32 = AtomicU32::new(0);

type Failure = Box<dyn std::error::Error>;

pub struct Mapping {
    start: *mut AtomicI32,
    pub words: usize,
    pub slots: u32,
    /// The bytes of the longest message. Programs older than 0.3.0 do not say this.
    pub longest: Option<usize>,
    pub trace_bytes: usize,
    /// The number of this end in the states of slots.
    pub peer: i32,
    connection: UnixStream,
    bell: File,
}

// The memory belongs to no thread.
unsafe impl Send for Mapping {}

impl Mapping {
    pub fn open(address: &str) -> Result<Mapping, Failure> {
        let path = find_socket(address);
        let (connection, answer) = greet(&path, "write", 0)?;
        let number_of = |key: &str| number_behind(&answer, key).ok_or("the other program shares no memory; it needs koffi");
        let form = number_of("\"identity\":\"")?;
        if !(2..=4).contains(&form) {
            return Err(format!("its memory layout has version {form}, but only 2 to 4 are supported").into());
        }
        let open = |key: &str| -> Result<File, Failure> {
            let name = format!("/proc/{}/fd/{}", number_of("\"process\":")?, number_of(key)?);
            // A pipe that this program could read, too, does not end it with a signal when the other one is gone.
            Ok(OpenOptions::new().read(true).write(true).custom_flags(NEVER_BLOCKS).open(name)?)
        };
        let (file, bell, slots) = (open("\"memory\":")?, open("\"bell\":")?, number_of("\"slots\":")? as u32);
        let (found, bytes) = (file.metadata()?, number_of("\"bytes\":")?);
        if found.len() != bytes || found.ino() != number_of(&format!("\"identity\":\"{form}:"))? {
            return Err("its memory cannot be opened from this container".into());
        }
        let start = unsafe { mmap(std::ptr::null_mut(), bytes as usize, READ_AND_WRITE, SHARED, file.as_raw_fd(), 0) };
        if start as isize == -1 {
            return Err(std::io::Error::last_os_error().into());
        }
        let longest = number_behind(&answer, "\"longest\":").map(|bytes| bytes as usize);
        let trace_bytes = if form == 4 { crate::TRACE_BYTES } else { 0 };
        let (start, words) = (start.cast(), bytes as usize / 4);
        let mut mapping = Mapping { start, words, slots, longest, trace_bytes, peer: 0, connection, bell };
        mapping.enter(&path)?;
        Ok(mapping)
    }

    /// Takes a number that nobody else has in this ring. When the connection ends, the other program frees what it held.
    fn enter(&mut self, path: &str) -> Result<(), Failure> {
        let number = loop {
            let own = OPENED.fetch_add(1, SeqCst) % (1 << 9);
            let number = ((1 << 20) + std::process::id() % (1 << 21) * (1 << 9) + own) as i32;
            if (1..MAX_PEERS).all(|peer| self.word(PEERS + peer).load(SeqCst) != number + 1) {
                break number;
            }
        };
        self.connection = greet(path, "share", number)?.0;
        self.connection.set_nonblocking(true)?;
        let takes = |peer: &usize| self.word(PEERS + peer).compare_exchange(0, number + 1, SeqCst, SeqCst).is_ok();
        self.peer = (1..MAX_PEERS).find(takes).unwrap_or(MAX_PEERS) as i32;
        Ok(())
    }

    pub fn word(&self, at: usize) -> &AtomicI32 {
        unsafe { &*self.address(at) }
    }

    pub fn address(&self, at: usize) -> *mut AtomicI32 {
        assert!(at < self.words, "the memory of a channel was overwritten and is corrupt");
        unsafe { self.start.add(at) }
    }

    /// Hears what the other program has told this one.
    pub fn is_connected(&self) -> bool {
        loop {
            match (&self.connection).read(&mut [0; 4096]) {
                Ok(0) => return false,
                Ok(_) => continue,
                Err(error) => return matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted),
            }
        }
    }

    /// Returns when somebody wakes this word, and at once if it has another value. The time is less than a second.
    pub fn sleep(&self, at: usize, value: i32, time: Duration) {
        let pause = [0, i64::from(time.subsec_nanos())];
        unsafe { syscall(FUTEX, self.address(at), WAIT, c_long::from(value), pause.as_ptr()) };
    }

    pub fn wake(&self, at: usize) {
        unsafe { syscall(FUTEX, self.address(at), WAKE, c_long::from(i32::MAX)) };
        self.tell();
    }

    /// Tells the event loops of other programs to look.
    pub fn tell(&self) {
        // A full pipe wakes its reader as well.
        let _ = (&self.bell).write(&[1]);
    }
}

impl Drop for Mapping {
    fn drop(&mut self) {
        unsafe { munmap(self.start.cast(), 4 * self.words) };
    }
}

fn find_socket(address: &str) -> String {
    match address.strip_prefix("ipc://") {
        Some(name) if !name.starts_with('/') => {
            let read = |name: &&str| std::env::var(name).ok().filter(|folder| !folder.is_empty());
            let folder = ["XDG_RUNTIME_DIR", "TMPDIR", "TMP", "TEMP"].iter().find_map(read);
            format!("{}/skein-channels-{}/{name}.sock", folder.as_deref().unwrap_or("/tmp"), unsafe { getuid() })
        }
        path => path.unwrap_or(address).to_owned(),
    }
}

/// Connects, sends the greeting, and reads the answer.
fn greet(path: &str, does: &str, number: i32) -> Result<(UnixStream, String), Failure> {
    let mut connection = UnixStream::connect(path).map_err(|error| format!("no program has opened this channel: {error}"))?;
    let greeting = format!(r#"{{"channel":1,"does":"{does}","knows":2,"number":{number}}}"#);
    connection.write_all(&[&(greeting.len() as u32).to_le_bytes(), greeting.as_bytes()].concat())?;
    let mut length = [0; 4];
    connection.read_exact(&mut length)?;
    let mut answer = vec![0; (u32::from_le_bytes(length) as usize).min(MAX_HANDSHAKE_BYTES)];
    connection.read_exact(&mut answer)?;
    let answer = String::from_utf8(answer)?;
    if answer.contains("\"refused\":") {
        return Err(answer.into());
    }
    Ok((connection, answer))
}

fn number_behind(answer: &str, key: &str) -> Option<u64> {
    answer.split_once(key)?.1.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}
