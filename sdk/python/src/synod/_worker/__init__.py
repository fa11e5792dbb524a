"""Workers, and what they give to their functions."""
