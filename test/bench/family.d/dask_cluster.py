"""Maps a function that only computes over dask's workers, and prints the results.

usage: dask_cluster.py WORKERS TASKS STEPS [HOST...]     each HOST gets one of the workers, over ssh
       dask_cluster.py SCHEDULER                         is such a worker
"""
import asyncio
import socket
import subprocess
import sys

import distributed

from pools import task

distributed.utils.get_ip.__defaults__ = ("127.0.0.1", 9)  # by default it asks for the route to a public address


async def serve(scheduler):
    async with distributed.Nanny(scheduler, nthreads=1, host=socket.gethostname()) as nanny:
        await nanny.finished()


def run(workers, tasks, steps, hosts):
    cluster = distributed.LocalCluster(n_workers=0, threads_per_worker=1, dashboard_address=None,
                                       host=socket.gethostname() if hosts else "127.0.0.1")
    with cluster, cluster.get_client() as client:
        logins = [subprocess.Popen(["ssh", "-n", host, "python3", __file__, cluster.scheduler_address])
                  for host in hosts]
        cluster.scale(workers - len(hosts))
        client.wait_for_workers(workers, timeout=600)
        print(client.gather(client.map(task, [steps] * tasks, range(1, tasks + 1))))
    for login in logins:
        login.wait()


if __name__ == "__main__":
    if len(sys.argv) == 2:
        asyncio.run(serve(sys.argv[1]))
    else:
        run(*map(int, sys.argv[1:4]), sys.argv[4:])
