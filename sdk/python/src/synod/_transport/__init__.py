"""Connections to a node, and what every call carries: retries, traces, leases."""
