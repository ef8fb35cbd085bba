"""Sums the orders with a Dask bag on two processes: `python with-dask.py FILE`."""
import json
import operator
import re
import sys

import dask.bag

SHOP = re.compile(r"^/shop/(\d+)")


def key_of(order):
    return order["city"] + " " + SHOP.match(order["path"])[1]


if __name__ == "__main__":
    orders = dask.bag.read_text(sys.argv[1], blocksize="16MiB").map(json.loads)
    folded = orders.foldby(key_of, lambda total, order: total + order["cents"], 0, operator.add, 0)
    # By default, a process takes six partitions at once, which leaves the other one idle at the end.
    sums = dict(folded.compute(scheduler="processes", num_workers=2, chunksize=1))
    print(json.dumps({"keys": len(sums), "total": sum(sums.values())}))
