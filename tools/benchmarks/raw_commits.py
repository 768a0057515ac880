"""Times commits of FoundationDB itself, through its C API and without kvtool.

`kvtool bench --target fdb-per-put` also waits for a read version and a read, so it is no
lower limit.
"""

import ctypes
import os
import statistics
import sys
import threading
import time
from ctypes import byref, c_void_p

API_VERSION = 710
VALUE_BYTES = 256


class Database:
    """A process can connect only once, because the client's network cannot be restarted."""

    def __init__(self, cluster_file: str) -> None:
        self.api = ctypes.CDLL("libfdb_c.so")
        self.api.fdb_transaction_get_read_version.restype = c_void_p
        self.api.fdb_transaction_commit.restype = c_void_p

        self.call("fdb_select_api_version_impl", API_VERSION, API_VERSION)
        self.call("fdb_setup_network")
        self.network = threading.Thread(target=self.api.fdb_run_network)
        self.network.start()

        self.handle = c_void_p()
        self.call("fdb_create_database", cluster_file.encode(), byref(self.handle))

    def close(self) -> None:
        self.call("fdb_stop_network")
        self.network.join()

    def call(self, function: str, *arguments: object) -> None:
        if code := getattr(self.api, function)(*arguments):
            raise RuntimeError(f"{function} failed with FoundationDB's error {code}")

    def wait(self, address: int) -> None:
        future = c_void_p(address)
        self.call("fdb_future_block_until_ready", future)
        self.call("fdb_future_get_error", future)
        self.api.fdb_future_destroy(future)

    def time_commit(self, key: bytes, value: bytes) -> float:
        """Returns the seconds for one commit, without the wait for its read version."""
        transaction = c_void_p()
        self.call("fdb_database_create_transaction", self.handle, byref(transaction))
        self.wait(self.api.fdb_transaction_get_read_version(transaction))
        self.api.fdb_transaction_set(transaction, key, len(key), value, len(value))

        start = time.perf_counter()
        self.wait(self.api.fdb_transaction_commit(transaction))
        seconds = time.perf_counter() - start

        self.api.fdb_transaction_destroy(transaction)
        return seconds


def main() -> None:
    """Prints the median in microseconds. The arguments are a cluster file and seconds."""
    database = Database(sys.argv[1])
    end = time.monotonic() + float(sys.argv[2])
    times: list[float] = []
    try:
        while time.monotonic() < end:
            key = f"raw/{len(times)}".encode()
            times.append(database.time_commit(key, os.urandom(VALUE_BYTES)))
    finally:
        database.close()
    print(statistics.median(times) * 1e6)


if __name__ == "__main__":
    main()
