"""Clusters with slow disks, distant members or a lost leader."""
