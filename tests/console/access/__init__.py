"""A package, so that its files share one set of servers."""
