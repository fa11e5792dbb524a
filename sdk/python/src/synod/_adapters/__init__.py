"""What the public modules for agent frameworks are made of."""
