"""pytest plug-ins that select, prepare and report the tests."""
