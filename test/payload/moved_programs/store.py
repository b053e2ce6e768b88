#!/usr/bin/python3
"""Changes an LMDB database for each number on standard input, while a reader holds the state before."""
import hashlib
import subprocess
import sys

import lmdb


def digest(transaction):
    return hashlib.sha256(b"".join(key + value for key, value in transaction.cursor())).hexdigest()


with lmdb.open("store", map_size=64 << 20) as store:
    for number in map(int, sys.stdin):
        with store.begin() as reader:
            before = digest(reader)
            # The third commit would reuse the reader's pages if LMDB had forgotten that reader.
            for commit in range(3):
                with store.begin(write=True) as writer:
                    for i in range(20):
                        writer.put(b"%d" % ((number * 7 + i * 13) % 300), b"%d.%d " % (number, commit) * (i * 9))
                    writer.delete(b"%d" % (number % 300))
            assert digest(reader) == before
        print("round", number, before, flush=True)
        if number % 5 == 0:
            print(hashlib.sha256(subprocess.check_output(["mdb_dump", "store"])).hexdigest(), flush=True)
