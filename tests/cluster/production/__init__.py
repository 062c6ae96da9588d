"""A package, so that the deployment stops when its tests have run."""
