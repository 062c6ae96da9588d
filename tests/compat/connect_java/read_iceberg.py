"""Prints the rows of an Iceberg table as JSON. Arguments: the table, and PyIceberg's catalog properties as JSON."""

import json
import sys

from pyiceberg.catalog import load_catalog

catalog = load_catalog('iceberg', **json.loads(sys.argv[2]))
print(json.dumps(catalog.load_table(sys.argv[1]).scan().to_arrow().to_pylist()))
