# SPDX-License-Identifier: GPL-2.0-or-later
"""Uses file handles as NFS servers do. "get PATH" prints one; "open MOUNT HANDLE" prints the file or the error."""
import ctypes
import os
import sys

libc = ctypes.CDLL(None, use_errno=True)
AT_FDCWD = -100


class Handle(ctypes.Structure):
    _fields_ = [("bytes", ctypes.c_uint), ("type", ctypes.c_int), ("data", ctypes.c_ubyte * 128)]


def get(path):
    handle, mount = Handle(bytes=128), ctypes.c_int()
    if libc.name_to_handle_at(AT_FDCWD, path.encode(), ctypes.byref(handle), ctypes.byref(mount), 0) < 0:
        sys.exit(os.strerror(ctypes.get_errno()))
    print(f"{handle.type}:{bytes(handle.data[:handle.bytes]).hex()}")


def open_it(mount, text):
    kind, data = text.split(":")
    data = bytes.fromhex(data)
    handle = Handle(bytes=len(data), type=int(kind))
    ctypes.memmove(handle.data, data, len(data))
    fd = libc.open_by_handle_at(os.open(mount, os.O_RDONLY), ctypes.byref(handle), os.O_RDONLY)
    print(os.strerror(ctypes.get_errno()) if fd < 0 else os.read(fd, 100).decode())


{"get": get, "open": open_it}[sys.argv[1]](*sys.argv[2:])
