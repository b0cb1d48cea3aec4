// KafkaJS authenticates and produces. For the arguments and the exit status: see SaslClientsIT.
const assert = require('node:assert')
const fs = require('node:fs')
const { Kafka, Partitioners, logLevel } = require('kafkajs')

const [bootstrap, trusted, mechanism, username, right, wrong] = process.argv.slice(2)

function producer(secret) {
  const sasl = { mechanism: mechanism.toLowerCase(), username, password: secret, oauthBearerProvider: async () => ({ value: secret }) }
  const kafka = new Kafka({
    brokers: [bootstrap], ssl: { ca: fs.readFileSync(trusted) }, sasl,
    connectionTimeout: 30000, retry: { retries: 0 }, logLevel: logLevel.NOTHING,
  })
  return kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
}

async function main() {
  const accepted = producer(right)
  await accepted.connect()
  await accepted.send({ topic: 'sasl', messages: [{ value: 'of KafkaJS' }] })
  await accepted.disconnect()
  // KafkaJS ignores the error response for a rejected token (RFC 7628, 3.2.2), and continues until the connection is closed.
  const rejection = mechanism === 'OAUTHBEARER' ? /Closed connection|Connection error/ : { name: 'KafkaJSSASLAuthenticationError' }
  const rejected = producer(wrong)
  await assert.rejects(rejected.connect().then(() => rejected.send({ topic: 'sasl', messages: [{ value: 'of nobody' }] })), rejection)
}

main().then(() => process.exit(0), failure => {
  console.error(failure)
  process.exit(1)
})
