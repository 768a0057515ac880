"""Times every command and every kind of request beside its peer, for docs/TIMINGS.md."""
