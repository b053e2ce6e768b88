"""Maps a function that only computes over one of Python's pools, and prints the results.

usage: pools.py fork|forkserver|spawn|futures|joblib WORKERS TASKS STEPS
       pools.py steps MS       prints the STEPS of a task that takes MS of CPU time
"""
import concurrent.futures
import functools
import multiprocessing
import sys
import time


def task(steps, x):
    for _ in range(steps):
        x = x * 48271 % 2147483647
    return x


def steps_for(ms):
    begin = time.process_time()
    task(3000000, 1)
    return int(3000 * ms / (time.process_time() - begin))


def run(kind, workers, tasks, steps):
    function, inputs = functools.partial(task, steps), range(1, tasks + 1)
    if kind == "joblib":
        import joblib
        return joblib.Parallel(workers)(map(joblib.delayed(function), inputs))
    if kind == "futures":
        with concurrent.futures.ProcessPoolExecutor(workers) as pool:
            return list(pool.map(function, inputs))
    with multiprocessing.get_context(kind).Pool(workers) as pool:
        return pool.map(function, inputs, chunksize=1)


if __name__ == "__main__":
    numbers = map(int, sys.argv[2:])
    print(steps_for(*numbers) if sys.argv[1] == "steps" else run(sys.argv[1], *numbers))
