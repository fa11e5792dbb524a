"""Durable runs: `machine` decides without I/O, and `run` carries its decisions out."""
