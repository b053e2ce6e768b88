"""Makes calls in a directory tree. A call is a list: the name of a method, and its arguments.

As a program it is the job. Each line of input is a burst of calls with their expected results. The job answers with
a line that has the inode numbers and times that it has seen.
"""
import errno
import json
import os
import stat
import sys
import zlib

FILE_BYTES_MAX = 4 << 20


def describe(s):
    return f"{stat.filemode(s.st_mode)}, {s.st_nlink} links, {0 if stat.S_ISDIR(s.st_mode) else s.st_size} bytes"


def digest(data):
    return f"{len(data)} bytes, {data[:20]}, sum {zlib.crc32(data)}"


def data_of(source, size=None):
    """Repeats a text up to @size or, without a size, reads a file."""
    if size:
        return (source.encode() * (size // len(source) + 1))[:size]
    with open(source, "rb") as f:
        return f.read()


class Tree:
    def __init__(self, top):
        self.top = os.path.abspath(top) + "/"
        self.fds = {}  # by slot, a number that is the same in all trees
        self.seen = None  # inode number and mtime, if the last call was a stat

    def call(self, name, *args):
        self.seen = None
        try:
            return getattr(self, name)(*args)
        except OSError as e:
            return errno.errorcode[e.errno]

    def at(self, file):
        """Takes a slot or a path."""
        return self.fds[file] if isinstance(file, int) else self.top + file

    def open(self, slot, path, flags, mode):
        self.fds[slot] = os.open(self.at(path), sum(getattr(os, "O_" + f) for f in flags.split()), mode)

    def close(self, slot):
        os.close(self.fds.pop(slot))

    def write(self, slot, *source):
        return os.write(self.at(slot), data_of(*source))

    def seek(self, slot, offset, whence):
        return os.lseek(self.at(slot), offset, whence)

    def read(self, slot, offset, size):
        return digest(os.pread(self.at(slot), size, offset))

    def contents(self, path):
        fd = os.open(self.at(path), os.O_RDONLY)
        try:
            return digest(os.read(fd, FILE_BYTES_MAX))
        finally:
            os.close(fd)

    def stat(self, file):
        s = os.stat(self.at(file), follow_symlinks=isinstance(file, int))
        self.seen = s.st_ino % 2**48, s.st_mtime_ns  # /mfs numbers the disk in the upper bits
        return describe(s)

    def access(self, path, mode):
        return os.access(self.at(path), mode)

    def truncate(self, file, size):
        os.truncate(self.at(file), size)

    def chmod(self, file, mode):
        os.chmod(self.at(file), mode)

    def utime(self, file, ns):
        os.utime(self.at(file), **({"ns": (ns, ns)} if ns else {}))

    def fsync(self, slot):
        os.fsync(self.at(slot))

    def execute(self, path):
        return os.waitpid(os.posix_spawn(self.at(path), ["program"], {}), 0)[1]

    def unlink(self, path):
        os.unlink(self.at(path))

    def rename(self, old, new):
        os.rename(self.at(old), self.at(new))

    def link(self, old, new):
        os.link(self.at(old), self.at(new), follow_symlinks=False)

    def symlink(self, target, path):
        os.symlink(target, self.at(path))

    def readlink(self, path):
        return os.readlink(self.at(path))

    def mkdir(self, path, mode):
        os.mkdir(self.at(path), mode)

    def rmdir(self, path):
        os.rmdir(self.at(path))

    def list(self, path):
        return sorted(os.listdir(self.at(path)))

    def walk(self, path="."):
        """Yields the entries below a directory as (path, is a directory); a directory follows its entries."""
        for entry in sorted(os.scandir(self.at(path)), key=lambda e: e.name):
            is_directory = entry.is_dir(follow_symlinks=False)
            if is_directory:
                yield from self.walk(f"{path}/{entry.name}")
            yield f"{path}/{entry.name}", is_directory


def main():
    tree = Tree(sys.argv[1])
    # No log holds up the name of a process, so it tells the test of each fsync.
    comm = os.open("/proc/self/comm", os.O_WRONLY)
    os.write(comm, b"synced-0")
    for line in sys.stdin:
        seen = []
        for number, call, want in json.loads(line):
            got = tree.call(*call)
            if got != want:
                sys.exit(f"call {number}, {call}, gives the job {got!r} instead of {want!r}")
            if call[0] == "fsync":
                os.write(comm, b"synced-%d" % number)
            if tree.seen:
                seen.append((number, tree.seen))
        print(json.dumps(seen), flush=True)


if __name__ == "__main__":
    main()
