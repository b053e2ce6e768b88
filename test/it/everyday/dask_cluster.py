#!/usr/bin/python3
"""dask's workers connect to their scheduler, and fetch the terms of a sum from each other."""
import distributed

from collatz import longest

distributed.utils.get_ip.__defaults__ = ("127.0.0.1", 9)  # by default it asks for the route to a public address

if __name__ == "__main__":
    cluster = distributed.LocalCluster(n_workers=4, threads_per_worker=1, host="127.0.0.1", dashboard_address=None)
    with cluster, cluster.get_client() as client:
        terms = client.map(longest, range(160))
        print(client.submit(sum, terms).result(), client.gather(terms))
