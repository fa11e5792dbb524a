"""Values and their encodings, without I/O."""
