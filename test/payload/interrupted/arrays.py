#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Passes an array from step to step through temporary files. See test/it/interrupted.t."""
import os
import tempfile
import time

import numpy

STEPS = int(os.environ["STEPS"])
random = numpy.random.default_rng(1)
with tempfile.TemporaryDirectory() as tmp, open("sums", "a") as sums:
    numpy.save(f"{tmp}/0.npy", random.integers(1000, size=(200, 200)))
    for step in range(1, STEPS + 1):
        array = numpy.load(f"{tmp}/{step - 1}.npy", mmap_mode="r")
        time.sleep(0.03)
        array = array @ random.integers(1000, size=(200, 200)) % 1009
        numpy.save(f"{tmp}/{step}.npy", array)
        os.remove(f"{tmp}/{step - 1}.npy")
        time.sleep(0.03)
        print(array.sum(), file=sums, flush=True)
        print(step, array.trace(), flush=True)
    while not os.path.exists(os.environ["END"]):
        time.sleep(0.05)
    numpy.save("result.npy", numpy.load(f"{tmp}/{STEPS}.npy"))
