#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Changes and checks 256 MiB of arrays and solves equations, until the file "end" exists."""
import os

import numpy

first = numpy.arange(1 << 20)
rows = numpy.array([first * n for n in range(32)])
rounds = 0
while not os.path.exists("end"):
    rounds += 1
    rows += 1
    assert all((row == first * n + rounds).all() for n, row in enumerate(rows))
    matrix = numpy.random.rand(200, 200) + 200 * numpy.eye(200)
    assert numpy.allclose(numpy.linalg.solve(matrix, matrix), numpy.eye(200))
    print(rounds, flush=True)
