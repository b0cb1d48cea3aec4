// KafkaJS logs in and produces. Arguments and status: see SaslClientsIT.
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
  // It does not read the answer that refuses a token (RFC 7628, 3.2.2), and goes on until the connection is closed.
  const refusal = mechanism === 'OAUTHBEARER' ? /Closed connection|Connection error/ : { name: 'KafkaJSSASLAuthenticationError' }
  const refused = producer(wrong)
  await assert.rejects(refused.connect().then(() => refused.send({ topic: 'sasl', messages: [{ value: 'of nobody' }] })), refusal)
}

main().then(() => process.exit(0), failure => {
  console.error(failure)
  process.exit(1)
})
