// KafkaJS over each mechanism that it has; prints NAME=OUTCOME. Arguments: the directory of the certificates, the SSL and the SASL_SSL address.
const fs = require('fs')
const { Kafka, logLevel } = require('kafkajs')

const [pki, mutual, withSasl] = process.argv.slice(2)
const read = name => fs.readFileSync(`${pki}/${name}`, 'utf8')
const ca = [read('ca.crt')]
const password = (mechanism, secret = 'alice-canary') => ({ brokers: [withSasl], sasl: { mechanism, username: 'alice', password: secret } })
const token = name => ({ brokers: [withSasl], sasl: { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: read(name) }) } })
const cases = [
  ['client certificate', { brokers: [mutual], ssl: { ca, key: read('alice.key'), cert: read('alice.crt') } }],
  ['PLAIN', password('plain')],
  ['SCRAM-SHA-256', password('scram-sha-256')],
  ['SCRAM-SHA-512', password('scram-sha-512')],
  ['OAUTHBEARER', token('token')],
  ['wrong password', password('plain', 'wrong')],
]

async function main() {
  for (const [name, options] of cases) {
    const producer = new Kafka({ ssl: { ca }, logLevel: logLevel.NOTHING, connectionTimeout: 30000, reauthenticationThreshold: 500, retry: { retries: 1 }, ...options }).producer()
    const outcome = await producer.connect()
      .then(() => producer.send({ topic: 'kafkajs', messages: [{ value: name }] }))
      .then(() => 'stored', error => error.message)
    await producer.disconnect()
    console.log(`${name}=${outcome}`)
  }
}
main()
