"""Production incidents on real clusters: each case breaks one, repairs it and checks every key."""
