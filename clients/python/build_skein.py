"""Packs the client for pip (PEP 517 and 660). It needs no other package, so pip needs no index to install this folder."""

import base64
import hashlib
import io
import tarfile
import zipfile
from pathlib import Path

FOLDER = Path(__file__).resolve().parent
VERSION = "0.4.0"
NAME = f"skein_client-{VERSION}"
METADATA = f"""Metadata-Version: 2.1
Name: skein-client
Version: {VERSION}
Summary: Calls the functions of a Skein program.
License: Apache-2.0
Requires-Python: >=3.8
Requires-Dist: grpcio>=1.48
""".encode()
WHEEL = b"Wheel-Version: 1.0\nGenerator: build_skein\nRoot-Is-Purelib: true\nTag: py3-none-any\n"


def build_wheel(wheel_directory, config_settings=None, metadata_directory=None):
    return _wheel(wheel_directory, _read("skein/*.py", "skein/py.typed"))


def build_editable(wheel_directory, config_settings=None, metadata_directory=None):
    return _wheel(wheel_directory, {"skein_client.pth": bytes(FOLDER)})


def build_sdist(sdist_directory, config_settings=None):
    files = {**_read("skein/*.py", "skein/py.typed", "*.py", "*.toml"), "PKG-INFO": METADATA}
    with tarfile.open(Path(sdist_directory, f"{NAME}.tar.gz"), "w:gz") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(f"{NAME}/{name}")
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return f"{NAME}.tar.gz"


def _read(*patterns):
    paths = sorted(path for pattern in patterns for path in FOLDER.glob(pattern))
    return {path.relative_to(FOLDER).as_posix(): path.read_bytes() for path in paths}


def _wheel(directory, files):
    about = f"{NAME}.dist-info"
    files = {**files, f"{about}/METADATA": METADATA, f"{about}/WHEEL": WHEEL}
    record = ""
    with zipfile.ZipFile(Path(directory, f"{NAME}-py3-none-any.whl"), "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
            digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
            record += f"{name},sha256={digest},{len(content)}\n"
        archive.writestr(f"{about}/RECORD", f"{record}{about}/RECORD,,\n")
    return f"{NAME}-py3-none-any.whl"
