"""Production incidents on real clusters. Each is repaired with every key, or refused."""
