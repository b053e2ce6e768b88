#!/usr/bin/env python3
"""Looks up the user carol from two threads until the file "stop" exists. Fails at a wrong answer."""
import grp
import os
import pwd
import time
from concurrent.futures import ThreadPoolExecutor


def look_up():
    for _ in range(10):
        assert pwd.getpwnam("carol").pw_uid == 5001
        assert grp.getgrgid(5002).gr_mem == ["carol"]
        assert os.getgrouplist("carol", 5001) in ([5001, 5002], [5002, 5001])


with ThreadPoolExecutor() as pool:
    while not os.path.exists("stop"):
        for r in [pool.submit(look_up) for _ in range(2)]:
            r.result()
        print("right", flush=True)
        time.sleep(0.01)
