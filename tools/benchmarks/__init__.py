"""The workloads, tables and plot of `tools/benchmark.py`."""
