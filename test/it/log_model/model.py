"""The model is a twin of the job's tree on a local tmpfs. It makes up random calls, and notes their results there."""
import collections
import os
import random

from tree import FILE_BYTES_MAX, Tree

NAMES = "abcd"
OLD_DIRECTORIES = ["./public", "./private"]
MODES = [0o666, 0o644, 0o644, 0o600, 0o600, 0o755, 0o755, 0o444, 0o400]
ENTRIES_MAX = 120
OPEN_MAX = 5
# Calls set times below STAMPS_NS. The model's stamps lie between that and PRESENT_NS.
STAMPS_NS = 10**18
PRESENT_NS = 11 * 10**17

Step = collections.namedtuple("Step", "call result seen")


class Twin(Tree):
    """tmpfs reuses no inode number, and stat replaces the clock's time by a stamp. So both identify a version."""
    stamp = STAMPS_NS

    def stat(self, file):
        result = super().stat(file)
        if self.seen[1] > PRESENT_NS:
            self.stamp += 1
            os.utime(self.at(file), ns=(0, self.stamp), follow_symlinks=isinstance(file, int))
            self.seen = self.seen[0], self.stamp
        return result


class Model:
    def __init__(self, top, seed):
        self.twin, self.r = Twin(top), random.Random(seed)
        self.history = []
        self.server_may_die = self.syncs_often = False
        self.flags = {}  # of the open slots
        self.directory, self.last_name = OLD_DIRECTORIES[0], NAMES[0]

    def do(self, *call):
        """Returns whether a call without a result has succeeded."""
        if call[0] in ("unlink", "rename") and os.path.lexists(self.twin.at(call[-1])):
            self.close_if_endangered(lambda s: os.path.samestat(s, os.lstat(self.twin.at(call[-1]))))
        result = self.twin.call(*call)
        self.history.append(Step(call, result, self.twin.seen))
        return result is None

    def chance(self, percent):
        return self.r.randrange(100) < percent

    def directories(self):
        return [path for path, is_directory in self.twin.walk() if is_directory]

    def inodes_being_written(self):
        return {os.stat(self.twin.at(slot)).st_ino for slot, flags in self.flags.items() if "RDONLY" not in flags}

    def path(self):
        """Prefers the last name, because its records may still be under way."""
        if self.chance(40):
            self.last_name = self.r.choice(NAMES)
        return f"{self.directory}/{self.last_name}"

    def other_path(self):
        return f"{self.r.choice(self.directories()) if self.chance(25) else self.directory}/{self.r.choice(NAMES)}"

    # ---- open files

    def open(self, path, flags, mode=0o644):
        slot = len(self.history)
        if not self.do("open", slot, path, flags, mode):
            return None
        self.flags[slot] = flags
        return slot

    def close(self, slot):
        del self.flags[slot]
        self.do("close", slot)

    def close_if_endangered(self, is_deleted):
        """Only mosix-mfsd holds a deleted file, so the file dies with it."""
        for slot in list(self.flags):
            if self.server_may_die and is_deleted(os.stat(self.twin.at(slot))):
                self.close(slot)

    def write(self, slot):
        size = self.r.choices([9, 700, 4096, 9000, 70000], [8, 8, 2, 3, 1])[0]
        for _ in range(16 if size == 70000 and self.chance(10) else 1):  # more than a log takes of one file
            self.do("write", slot, f"<{len(self.history)}>", size)

    def change_attributes(self, file):
        if self.chance(50):
            self.do("chmod", file, self.r.choice(MODES))
        else:
            self.do("utime", file, self.r.randrange(STAMPS_NS) if self.chance(70) else None)

    def use(self, slot):
        offset = self.r.randrange(os.stat(self.twin.at(slot)).st_size + 50)
        self.r.choice([
            *[lambda: self.write(slot)] * 4,
            *[lambda: self.change_attributes(slot)] * 2,
            lambda: self.do("seek", slot, offset, os.SEEK_SET),
            lambda: self.do("seek", slot, 0, self.r.choice([os.SEEK_SET, os.SEEK_END])),
            lambda: self.do("read", slot, offset, 5000),
            lambda: self.do("read", slot, 0, FILE_BYTES_MAX),
            lambda: self.do("truncate", slot, offset),
            lambda: self.do("stat", slot),
            lambda: self.do("fsync" if self.chance(40) else "stat", slot),
        ])()

    def session(self, path, flags, keep_percent=25):
        slot = self.open(path, flags, self.r.choice(MODES))
        if not slot:
            return
        if "RDONLY" not in flags and self.chance(80):
            self.write(slot)
        if self.syncs_often and self.chance(70):
            self.do("fsync", slot)
        while self.chance(45):
            self.use(slot)
        if len(self.flags) > OPEN_MAX or not self.chance(keep_percent):
            self.close(slot)

    # ---- actions

    def create(self):
        path = self.path()
        if self.chance(70):
            self.do("unlink", path)
        self.session(path, self.r.choice(["WRONLY", "RDWR"]) + " CREAT" +
                     self.r.choice(["", " EXCL", " EXCL", " TRUNC", " TRUNC", " APPEND"]))

    def create_many(self):
        if self.chance(70):
            self.make_directory()
        flags = self.r.choice(["WRONLY CREAT EXCL", "WRONLY CREAT TRUNC", "RDWR CREAT EXCL"])
        for _ in range(self.r.choice([10, 14, 30])):
            self.last_name = f"f{len(self.history)}"
            self.session(f"{self.directory}/{self.last_name}", flags, keep_percent=4)

    def open_again(self):
        self.session(self.path(), self.r.choice(["RDONLY", "RDONLY", "WRONLY", "RDWR", "WRONLY APPEND", "RDWR APPEND",
                                                 "WRONLY TRUNC", "RDWR TRUNC"]))

    def use_open_file(self):
        if self.flags:
            (self.close if self.chance(30) else self.use)(self.r.choice(list(self.flags)))

    def run_program(self):
        path, script = self.path(), f"#!/bin/sh\nexit {self.r.randrange(100)}\n"
        if self.chance(70):
            self.do("unlink", path)
        slot = self.open(path, self.r.choice(["WRONLY", "RDWR"]) + " CREAT TRUNC", self.r.choice([0o666, 0o777]))
        if not slot:
            return
        if self.chance(50):
            self.do("write", slot, script, len(script))
        else:
            self.do("write", slot, self.r.choice(["/bin/true", "/bin/false"]))
        self.close(slot)
        if self.chance(70):
            self.do("chmod", path, 0o755)
        self.do("execute", path)

    def look(self):
        path = self.path()
        self.do(*self.r.choice([*[("stat", path), ("contents", path)] * 3, ("readlink", path),
                                ("access", path, self.r.choice([os.R_OK, os.W_OK, os.X_OK])),
                                ("list", self.directory), ("stat", self.directory)]))

    def change_file(self):
        path, size = self.path(), self.r.choice([0, 5, 5000])
        # File systems disagree on the mtime after a truncate(2) that keeps the size.
        if self.chance(30) and os.path.exists(self.twin.at(path)) and os.path.getsize(self.twin.at(path)) != size:
            self.do("truncate", path, size)
        else:
            self.change_attributes(path)

    def change_name(self):
        path, other = self.path(), self.other_path()
        self.do(*self.r.choice([*[("unlink", path), ("rename", path, other)] * 3, ("link", path, other),
                                ("symlink", self.last_name, other)]))

    def make_directory(self):
        path = f"{self.r.choice(['.', self.directory, *OLD_DIRECTORIES])}/dir{self.r.randrange(4)}"
        self.do("mkdir", path, self.r.choice([0o777, 0o700]))
        self.directory = path

    def change_directory(self):
        path = self.r.choice(self.directories())
        if path not in OLD_DIRECTORIES and self.chance(40):
            self.do(*self.r.choice([("rmdir", path), ("rename", path, f"./dir{self.r.randrange(4)}")]))
        self.directory = self.r.choice(self.directories() if self.chance(60) else OLD_DIRECTORIES)

    def remove_tree(self):
        for path, is_directory in list(self.twin.walk(self.directory)):
            self.do("rmdir" if is_directory else "unlink", path)
        if self.directory not in OLD_DIRECTORIES:
            self.do("rmdir", self.directory)
        self.directory = self.r.choice(self.directories())

    # ---- each of these adds a series of calls to the history

    def set_up(self):
        for path, mode in zip(OLD_DIRECTORIES, [0o755, 0o700]):
            self.do("mkdir", path, mode)

    def burst(self):
        """Each burst leaves out some actions. Otherwise those that wait for home would keep the log short."""
        weights = {self.create_many: 2, self.open_again: 12, self.use_open_file: 20, self.run_program: 3,
                   self.look: 20, self.change_file: 6, self.change_name: 14, self.make_directory: 2,
                   self.change_directory: 3, self.remove_tree: 1}
        weights = {self.create: 14} | {action: w for action, w in weights.items() if self.chance(65)}
        self.close_if_endangered(lambda s: s.st_nlink == 0)
        while len(list(self.twin.walk())) > ENTRIES_MAX:
            self.remove_tree()
        for action in self.r.choices(list(weights), weights.values(), k=self.r.choice([1, 2, 3, 20, 60])):
            action()

    def interfere(self):
        """Changes files as a program at home would."""
        for _ in range(self.r.randint(1, 4)):
            flags = self.r.choice(["WRONLY CREAT", "WRONLY CREAT TRUNC", "WRONLY CREAT APPEND"])
            self.r.choice([self.change_file, self.change_name, lambda: self.session(self.path(), flags, 0)])()
