"""Reads and writes the channels of Skein programs on this machine. Messages are numpy arrays.

    from skein.channels import channel

    with channel("ipc://frames") as frames:
        for frame in frames:
            print(frame.mean())

A program of Skein must have opened the channel. Its messages are numbers, structs or bytes.
"""

import contextlib
import json
import os
import re
import socket
import struct
import tempfile
import warnings
from typing import Any, Iterator, Optional

import numpy

from .errors import SkeinError

_END, _CLOSE, _CONFIRM = 0xFFFFFFFF, 0xFFFFFFFE, 0xFFFFFFFB
#: What the host tells a writer.
_CLOSING, _REFUSED, _CONFIRMED = b"\1", b"\2", b"\3"
_TRACE_BYTES = 56


class Channel:
    """Each message goes to one reader, or to all of them if the channel was opened so."""

    def __init__(self, address: str):
        self.address = address
        #: If the channel has `trace: true`, the traceparent of the last message that was received.
        self.trace: Optional[str] = None
        self._reading: Optional[_Connection] = None
        self._writing: Optional[_Connection] = None

    def receive(self) -> Any:
        """Returns the next message. None if the channel is closed and everything was read."""
        if self._reading is None:
            self._reading = _Connection(self.address, "read")
            self._reading.ask(self._reading.slots)
        message = self._reading.message()
        if message is not None:
            self.trace = self._reading.trace
            self._reading.ask(1)
        return message

    def __iter__(self) -> Iterator[Any]:
        while (message := self.receive()) is not None:
            yield message

    def send(self, values: Any, trace: Optional[str] = None) -> None:
        """Sends numbers in the shape that the messages have, or bytes. A channel with `trace: true` carries the traceparent.

        Warns if the channel was closed. Its readers get the end only when this writer has left it.
        """
        if self._writing is None:
            self._writing = _Connection(self.address, "write")
        self._writing.send(values, trace)

    def close(self) -> None:
        """Closes the channel for everybody. Readers still get what was sent."""
        if self._writing is None:
            self._writing = _Connection(self.address, "write")
        self._leave(_CLOSE)

    def __enter__(self) -> "Channel":
        return self

    def __exit__(self, *_: Any) -> None:
        self._leave(_END)

    def _leave(self, mark: int) -> None:
        reading, self._reading = self._reading, None
        writing, self._writing = self._writing, None
        try:
            if writing is not None:
                writing.end(mark)
        finally:
            if reading is not None:
                reading.socket.close()


def channel(address: str) -> Channel:
    """Opens `ipc://NAME`, `ipc:///path.sock` or `tcp://127.0.0.1:PORT`."""
    return Channel(address)


class _Connection:
    """Sends or receives messages. Each one is its length and its bytes."""

    def __init__(self, address: str, does: str):
        self.address = address
        self.socket = _connect(address)
        greeting = json.dumps({"channel": 1, "does": does, "process": os.getpid()}).encode()
        self.socket.sendall(struct.pack("<I", len(greeting)) + greeting)
        self._file = self.socket.makefile("rb")
        answer = json.loads(self._exactly(*struct.unpack("<I", self._exactly(4))))
        if "refused" in answer:
            raise SkeinError(f"the channel {address} refused the connection: {answer['refused']}", answer)
        self.slots: int = answer["slots"]
        self._max_bytes: Optional[int] = answer.get("longest")
        self._confirms = "confirm" in answer.get("offers", ())
        self._type, self._shape = _type_of(address, answer["of"])
        self._is_refused = False
        self._is_traced: bool = answer["of"].get("trace", False)
        self.trace: Optional[str] = None

    def ask(self, count: int) -> None:
        # A host that has exited may have sent everything. If it has not, the next read says so.
        with contextlib.suppress(ConnectionError):
            self.socket.sendall(struct.pack("<I", count))

    def message(self) -> Any:
        (length,) = struct.unpack("<I", self._exactly(4))
        if length in (_END, _CLOSE):
            return None
        content = bytearray(self._exactly(length))
        if self._is_traced:
            self.trace = content[-_TRACE_BYTES:].rstrip(b"\0").decode("latin1") or None
            del content[-_TRACE_BYTES:]
        return bytes(content) if self._type is None else numpy.frombuffer(content, self._type).reshape(self._shape)

    def send(self, values: Any, trace: Optional[str]) -> None:
        content = bytes(values) if self._type is None else self._array(values).tobytes()
        if self._is_traced:
            content += (trace or "").encode("latin1")[: _TRACE_BYTES - 1].ljust(_TRACE_BYTES, b"\0")
        # The host would drop this message and the connection.
        if self._max_bytes is not None and len(content) > self._max_bytes:
            raise ValueError(f"the message is {len(content) - self._max_bytes} bytes too long for the channel {self.address}")
        self._check_host()
        self.socket.sendall(struct.pack("<I", len(content)) + content)

    def end(self, mark: int) -> None:
        """Returns when the other program has everything. Warns if it has not confirmed that."""
        is_whole = not self._confirms
        with self.socket, self._file:
            if self._is_refused:
                raise self._occupied()
            self.socket.sendall(struct.pack("<II", _CONFIRM, mark) if self._confirms else struct.pack("<I", mark))
            while byte := self._file.read(1):
                if byte == _REFUSED:
                    raise self._occupied()
                is_whole = is_whole or byte == _CONFIRMED
        if not is_whole:
            message = f"messages to the channel {self.address} may be lost: it was closed, or the process that hosts it is gone"
            warnings.warn(message, RuntimeWarning)

    def _check_host(self) -> None:
        """Reads what the host has sent to this writer, without waiting."""
        timeout = self.socket.gettimeout()
        self.socket.settimeout(0)
        try:
            byte = self._file.read(1)
        finally:
            self.socket.settimeout(timeout)
        self._is_refused = self._is_refused or byte == _REFUSED
        if self._is_refused:
            raise self._occupied()
        if byte == _CLOSING:
            message = f"the channel {self.address} was closed, so its messages may never be read; stop sending, and leave it"
            warnings.warn(message, RuntimeWarning, stacklevel=4)

    def _occupied(self) -> SkeinError:
        message = f"another thread or process already writes to the channel {self.address}, which was opened for one producer"
        return SkeinError(message, {"code": "SKEIN_CHANNEL_OCCUPIED", "retryable": True})

    def _array(self, values: Any) -> "numpy.ndarray":
        array = numpy.asarray(values, self._type)
        if array.size == numpy.prod(self._shape, dtype=int):
            return array
        raise ValueError(f"a message of {self.address} has the shape {self._shape}, not {array.shape}")

    def _exactly(self, length: int) -> bytes:
        content = self._file.read(length)
        if len(content) == length:
            return content
        message = f"the process that hosts the channel {self.address} is gone"
        raise SkeinError(message, {"code": "SKEIN_CHANNEL_LOST", "retryable": True})


def _connect(address: str) -> socket.socket:
    local = re.fullmatch(r"tcp://(127\.[\d.]+|localhost|\[::1\]):(\d+)", address)
    path = re.fullmatch(r"ipc://(/.+|[\w.-]+)", address)
    try:
        if local:
            return socket.create_connection((local[1].strip("[]"), int(local[2])))
        if path:
            connection = socket.socket(socket.AF_UNIX)
            connection.connect(path[1] if path[1].startswith("/") else f"{_own_folder()}/{path[1]}.sock")
            return connection
    except OSError as error:
        message = f"no program has opened the channel {address}: {error}"
        raise SkeinError(message, {"code": "SKEIN_CHANNEL_LOST", "retryable": True}) from error
    raise ValueError(f"{address!r}: write ipc://NAME, ipc:///path.sock or tcp://127.0.0.1:PORT")


def _own_folder() -> str:
    return f"{os.environ.get('XDG_RUNTIME_DIR') or tempfile.gettempdir()}/skein-channels-{os.getuid()}"


def _type_of(address: str, of: dict) -> "tuple[Optional[numpy.dtype], tuple]":
    """The type and shape of the arrays. No type means bytes."""
    if of["kind"] == "bytes":
        return None, ()
    if of["kind"] == "tensor":
        return _number(of["element"]), tuple(of["shape"])
    if of["kind"] == "struct":
        # The longest fields are stored first.
        fields = sorted(((name, _number(element)) for name, element in of["fields"]), key=lambda one: -one[1].itemsize)
        return numpy.dtype(fields), ()
    raise ValueError(f"the channel {address} has messages of the kind {of['kind']}; Python reads numbers, structs and bytes")


def _number(element: str) -> "numpy.dtype":
    return numpy.dtype(f"<{element[0]}{int(element[1:]) // 8}")
