"""Computes through one of Slurm's clients, and prints the result and the number of nodes that took part.

usage: clients.py dask | submitit | requeue | parsl HOME-ADDRESS

Each piece of work waits for the two others, so all three run at once. Each takes a whole node.
"""
import os
import sys


def work(number, folder, home):
    import os
    import socket
    import time
    open(f"{folder}/began-{number}", "w").close()
    while not all(os.path.exists(f"{folder}/began-{i}") for i in range(3)):
        time.sleep(0.2)
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        probe.connect((home, 9))  # sends nothing; unlike the host name, the address tells the real node
        return sum(range(number * 1000, number * 1000 + 1000)), probe.getsockname()[0]


def dask():
    from dask_jobqueue import SLURMCluster
    from distributed import Client
    with SLURMCluster(cores=1, job_cpu=2, memory="300MB", worker_extra_args=["--memory-limit", "0"],
                      scheduler_options={"host": sys.argv[2], "dashboard_address": None}) as cluster:
        cluster.scale(jobs=3)
        with Client(cluster) as client:
            client.wait_for_workers(3)
            parts = [client.submit(work, i, os.getcwd(), sys.argv[2], workers=[worker])
                     for i, worker in enumerate(client.scheduler_info()["workers"])]
            return client.submit(list, parts).result()  # one worker fetches from the others


def submitit():
    import submitit
    executor = submitit.AutoExecutor(folder="logs")
    assert executor.cluster == "slurm"
    executor.update_parameters(timeout_min=20, cpus_per_task=2)
    jobs = executor.map_array(work, range(3), [os.getcwd()] * 3, [sys.argv[2]] * 3)
    results = [job.result() for job in jobs]
    while any(job.get_info(mode="force")["State"] != "COMPLETED" for job in jobs):
        assert {job.state for job in jobs} <= {"RUNNING", "COMPLETED"}
    return results


class Resumable:
    def __call__(self, tries=0):
        import signal
        while not tries:
            signal.pause()
        return tries, os.environ["SLURM_RESTART_COUNT"]

    def checkpoint(self, tries=0):
        import submitit
        return submitit.helpers.DelayedSubmission(self, tries + 1)


def requeue():
    import submitit
    executor = submitit.AutoExecutor(folder="logs")
    executor.update_parameters(timeout_min=1, slurm_signal_delay_s=40)
    return [executor.submit(Resumable()).result()]


def parsl():
    import parsl
    from parsl.launchers import SrunLauncher
    provider = parsl.providers.SlurmProvider(exclusive=False, cores_per_node=2, init_blocks=3, max_blocks=3,
                                             launcher=SrunLauncher())
    executor = parsl.HighThroughputExecutor(provider=provider, max_workers_per_node=1, address=sys.argv[2])
    with parsl.load(parsl.Config(executors=[executor], usage_tracking=0)):
        parts = [parsl.python_app(work)(i, os.getcwd(), sys.argv[2]) for i in range(3)]
        results = [part.result() for part in parts]
        assert [s.state.name for s in provider.status(list(provider.resources))] == ["RUNNING"] * 3
        return results


if __name__ == "__main__":
    found = {"dask": dask, "submitit": submitit, "requeue": requeue, "parsl": parsl}[sys.argv[1]]()
    print(sum(part for part, _ in found), len({place for _, place in found}))
