#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage: shared_memory.py STEP...

Maps 2 MiB of each kind of shared memory. At each SIGUSR1 it takes the next step, and prints its name. The step "check"
fails if contents or attributes differ from those after the previous step. The program exits after the last step.
"""
import ctypes
import fcntl
import mmap
import os
import signal
import subprocess
import sys
import zlib

PAGE = 4096
MAP_FIXED = 0x10
RING = 300 * PAGE
SIZE = 512 * PAGE + 100  # the last page is incomplete
IPC_CREAT, IPC_RMID, IPC_STAT, MREMAP_MAYMOVE, F_SEAL_FUTURE_WRITE = 0o1000, 0, 2, 1, 16
libc = ctypes.CDLL(None)
libc.mmap.restype = libc.mremap.restype = libc.shmat.restype = ctypes.c_void_p


def map_file(fd, prot=mmap.PROT_READ | mmap.PROT_WRITE, flags=mmap.MAP_SHARED):
    return libc.mmap(None, SIZE, prot, flags | (mmap.MAP_ANONYMOUS if fd < 0 else 0), fd, ctypes.c_long(0))


def scribble(address, size=8):
    ctypes.memmove(address, os.urandom(size), size)


class Memory:
    def __init__(self, fd=-1, key=None):
        self.fd, self.segment = fd, None if key is None else libc.shmget(key, SIZE, IPC_CREAT | 0o640)
        if fd >= 0:
            os.ftruncate(fd, SIZE)
        self.address = map_file(fd) if key is None else libc.shmat(self.segment, None, 0)
        scribble(self.page(1), SIZE - PAGE)
        ctypes.memmove(self.page(100), self.page(101), PAGE)

    def page(self, number):
        return ctypes.c_void_p(self.address + number * PAGE)

    def state(self):
        if self.fd < 0:
            status = ctypes.create_string_buffer(256)
            assert self.segment is None or libc.shmctl(self.segment, IPC_STAT, status) == 0
            key_and_owner, mode = status.raw[:12], int.from_bytes(status.raw[20:22], "little") & 0o777
            return zlib.crc32(ctypes.string_at(self.address, SIZE)), key_and_owner, mode
        st = os.fstat(self.fd)
        assert ctypes.string_at(self.page(1), PAGE) == os.pread(self.fd, PAGE, PAGE)
        return (zlib.crc32(os.pread(self.fd, st.st_size, 0)), st.st_size, st.st_uid, st.st_gid, st.st_mode,
                st.st_nlink, os.readlink(f"/proc/self/fd/{self.fd}"),
                os.listxattr(self.fd), fcntl.fcntl(self.fd, fcntl.F_GET_SEALS), os.lseek(self.fd, PAGE, os.SEEK_HOLE))


def in_shm(name):
    return Memory(os.open(f"/dev/shm/{name}", os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o640))


def files():
    return [m.fd for m in memory.values() if m.fd >= 0]


def write():
    """Changes pages in each way that leaves no trace in the page tables of this process."""
    if os.fork() == 0:
        for m in memory.values():
            scribble(m.page(1))
        os._exit(0)
    assert os.wait()[1] == 0
    for m in memory.values():
        second = ctypes.c_void_p(libc.mremap(m.page(2), 0, PAGE, MREMAP_MAYMOVE))
        scribble(second)
        libc.munmap(second, PAGE)
        scribble(m.page(3))
        assert libc.madvise(m.page(3), PAGE, mmap.MADV_DONTNEED) == 0
        assert libc.madvise(m.page(200), 8 * PAGE, mmap.MADV_REMOVE) == 0
        assert libc.madvise(m.page(511), PAGE, mmap.MADV_REMOVE) == 0
        for number in 0, 101, 204, 512:
            scribble(m.page(number))
    for fd in files():
        os.pwrite(fd, os.urandom(8), 4 * PAGE)


def store():
    for m in memory.values():
        for number in 1, 101, 300, 511, 512:
            scribble(m.page(number))


def store_in_mirror():
    """Maps a page a second time, as for a ring buffer. No userfaultfd hears of that."""
    mirror = ctypes.c_void_p(ring + RING)
    assert libc.munmap(mirror, PAGE) == 0
    assert libc.mremap(ctypes.c_void_p(ring), RING, RING + PAGE, 0) != -1
    assert libc.remap_file_pages(mirror, PAGE, 0, 7, 0) == 0
    ctypes.memmove(mirror, b"mirrored", 8)
    assert libc.munmap(mirror, PAGE) == 0


def check_mirror():
    assert ctypes.string_at(ring + 7 * PAGE, 8) == b"mirrored"


def punch_and_spawn():
    """The new process makes the source add a round."""
    global child
    assert libc.madvise(ctypes.c_void_p(sparse), PAGE, mmap.MADV_REMOVE) == 0
    child = subprocess.Popen([sys.executable, "-uc", "import os; print(); os.read(0, 1)"], stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE)
    child.stdout.readline()


def read_holes():
    for number in 0, 500:
        assert ctypes.string_at(sparse + number * PAGE, PAGE) == bytes(PAGE)


def shrink():
    for fd in files():
        os.ftruncate(fd, 300 * PAGE + 7)


def cut():
    """criu's images lack the size of a deleted file below 12 KiB."""
    for fd in files():
        os.ftruncate(fd, 2 * PAGE + 7)


def punch():
    for m in memory.values():
        assert libc.madvise(m.page(200), 8 * PAGE, mmap.MADV_REMOVE) == 0


def grow():
    for fd in files():
        os.pwrite(fd, os.urandom(3 * PAGE), 2 * SIZE)


def reshape():
    """Changes what the destination has been told about the files."""
    os.rename("/dev/shm/a", "/dev/shm/renamed")
    os.chmod("/dev/shm/renamed", 0o400)
    os.unlink("/dev/shm/b")
    os.link("/dev/shm/c", "/dev/shm/linked")
    os.setxattr("/dev/shm/d", "user.note", b"1")
    fcntl.fcntl(memory["sealable"].fd, fcntl.F_ADD_SEALS, fcntl.F_SEAL_GROW | F_SEAL_FUTURE_WRITE)
    map_file(memory["memfd"].fd, flags=mmap.MAP_PRIVATE)
    map_file(memory["deleted"].fd, prot=mmap.PROT_READ | mmap.PROT_EXEC)
    libc.shmctl(memory["keyed"].segment, IPC_RMID, None)
    memory["same key"] = Memory(key=41)
    libc.munmap(memory["anonymous"].page(0), SIZE)
    memory["anonymous"] = Memory()


def state():
    return {name: m.state() for name, m in memory.items()} | {
        "names": sorted(os.listdir("/dev/shm")), "segments": len(open("/proc/sysvipc/shm").readlines()),
        "next segment": open("/proc/sys/kernel/shm_next_id").read()}


def times():
    return {entry.name: entry.stat().st_mtime_ns for entry in os.scandir("/dev/shm")}


def check_with_times():
    """A file whose pages travel with a process gets a new time."""
    check()
    assert times() == times_before


def check():
    for name, now in state().items():
        assert now == before[name], (name, now, before[name])


signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
memory = {name: in_shm(name) for name in ("a", "b", "c", "d", "deleted")}
os.unlink("/dev/shm/deleted")
memory["private segment"] = Memory(key=0)
libc.shmget(0, PAGE, 0o600)  # criu creates this one between the two others
memory |= {"keyed": Memory(key=41), "anonymous": Memory(), "memfd": Memory(os.memfd_create("twin")),
           "sealable": Memory(os.memfd_create("twin", os.MFD_ALLOW_SEALING))}
sparse = libc.mmap(None, 2 * SIZE, mmap.PROT_READ | mmap.PROT_WRITE, mmap.MAP_SHARED | mmap.MAP_ANONYMOUS, -1,
                   ctypes.c_long(0))
scribble(sparse, 400 * PAGE)
ring = libc.mmap(None, RING + PAGE, 0, mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS, -1, ctypes.c_long(0))
libc.mmap(ctypes.c_void_p(ring), RING, mmap.PROT_READ | mmap.PROT_WRITE,
          mmap.MAP_SHARED | mmap.MAP_ANONYMOUS | MAP_FIXED, -1, ctypes.c_long(0))
scribble(ring, RING)
done = "ready"
for step in sys.argv[1:]:
    before, times_before = state(), times()
    print(done, flush=True)
    signal.sigwait([signal.SIGUSR1])
    globals()[step]()
    done = step
print(done)
