// Starts each image. The module uses ZooKeeper for a tag below 8.0.0, and otherwise KRaft.
const { execFileSync } = require('node:child_process');
const { KafkaContainer } = require('@testcontainers/kafka');
const { Wait } = require('testcontainers');

(async () => {
  for (const image of process.argv.slice(2)) {
    const container = new KafkaContainer(image);
    if (process.env.DOCKER_HOST?.includes('podman')) {
      // Podman 4.3 reports every EXPOSE of an image as a binding, and the module waits until all are published.
      container.withExposedPorts(8081, 8082, 8083, 9000, 9092).withWaitStrategy(Wait.forLogMessage('Kafka Server started'));
    }
    const broker = await container.start();
    try {
      execFileSync(process.env.ROUND_TRIP, [`${broker.getHost()}:${broker.getMappedPort(9093)}`], { stdio: 'inherit' });
    } finally {
      await broker.stop();
    }
  }
})();
