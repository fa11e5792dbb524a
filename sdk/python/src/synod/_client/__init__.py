"""The clients, and their methods that are not generated."""
