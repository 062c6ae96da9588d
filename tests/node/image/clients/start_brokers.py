"""Starts the image with the module's defaults, which include ZooKeeper, and with KRaft."""

import os
import subprocess
import sys

from testcontainers.community.kafka import KafkaContainer

for container in KafkaContainer(sys.argv[1]), KafkaContainer(f'{sys.argv[1]}:8.0.0').with_kraft():
    with container:
        subprocess.run([os.environ['ROUND_TRIP'], container.get_bootstrap_server()], check=True)
