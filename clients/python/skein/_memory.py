"""The memory of shared values and kept results. On the gateway's machine it is mapped, and elsewhere it is fetched once."""

import itertools
import json
import mmap
import os
import threading
from typing import Any, Callable, Dict, List, Mapping, Optional

#: How many memories a process keeps for later calls. Each mapping needs an open file.
_MAX_MAPPINGS = 128


def map_file(said: Mapping[str, Any], access: int = mmap.ACCESS_READ) -> Optional[memoryview]:
    """None if the memory has no file that this process can open. On another machine the same numbers may mean another file."""
    file = said.get("file")
    if file is None:
        return None
    path = f"/proc/{int(file['process'])}/fd/{int(file['number'])}"
    try:
        if not os.readlink(path).startswith("/memfd:skein "):
            return None
        with open(path, "rb", buffering=0) as opened:
            if opened.read(len(file["id"])) != file["id"].encode():
                return None
            return memoryview(mmap.mmap(opened.fileno(), said["length"], access=access, offset=file["start"]))
    except OSError:
        return None


class Memory:
    def __init__(self, said: Mapping[str, Any]):
        #: What the gateway has said of it last.
        self.said = said
        self._lock = threading.Lock()
        self._view: Optional[memoryview] = None

    def view(self, ask: Callable[[str, int], memoryview]) -> memoryview:
        """The memory for one call, which may write to that of a kept result. `ask` gives a part of it, by id and number."""
        is_kept = self.said["isKept"]
        with self._lock:
            if self._view is None:
                mapped = map_file(self.said, mmap.ACCESS_COPY if is_kept else mmap.ACCESS_READ)
                if mapped is not None and is_kept:
                    return mapped
                self._view = self._fetch(ask) if mapped is None else mapped
        return memoryview(bytearray(self._view)) if is_kept else self._view

    def _fetch(self, ask: Callable[[str, int], memoryview]) -> memoryview:
        whole = memoryview(bytearray(self.said["length"]))
        at, numbers = 0, itertools.count()
        while at < len(whole):
            part = ask(self.said["id"], next(numbers))
            whole[at : at + len(part)] = part
            at += len(part)
        return whole.toreadonly()


class Memories:
    """Those that one connection has told of, the one that was used last at the end. Only the thread that reads it calls this."""

    def __init__(self) -> None:
        self._known: Dict[str, Memory] = {}

    def of_call(self, described: str) -> List[Memory]:
        return [self._use(said) for said in json.loads(described or "[]")]

    def forget(self, name: str) -> None:
        """Calls that still run keep it until they end."""
        self._known.pop(name, None)

    def _use(self, said: Mapping[str, Any]) -> Memory:
        memory = self._known[said["id"]] = self._known.pop(said["id"], None) or Memory(said)
        memory.said = said
        if len(self._known) > _MAX_MAPPINGS:
            del self._known[next(iter(self._known))]
        return memory
