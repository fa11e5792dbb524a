"""Calls of outside agents over A2A."""
