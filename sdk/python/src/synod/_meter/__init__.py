"""Counts the calls of models where they leave the process, and lets the node admit each first."""
