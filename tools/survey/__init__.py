"""Times every command and every kind of request beside its peer, for docs/reference/timings.md."""
