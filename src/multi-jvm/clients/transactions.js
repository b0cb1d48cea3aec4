// KafkaJS's transactions against a node: node transactions.js BOOTSTRAP. Exits with 0 if all checks pass.
const assert = require('node:assert')
const { Kafka, Partitioners, logLevel } = require('kafkajs')

const INPUT = 'kafkajs-lines'
const OUTPUT = 'kafkajs-copies'
const GROUP = 'kafkajs-copiers'
const COUNT = 60
const kafka = new Kafka({ clientId: 'kafkajs', brokers: [process.argv[2]], logLevel: logLevel.NOTHING })

async function transactional(transactionalId) {
  const producer = kafka.producer({
    transactionalId, idempotent: true, maxInFlightRequests: 1, createPartitioner: Partitioners.DefaultPartitioner,
  })
  await producer.connect()
  return producer
}

const messages = (name, count) => Array.from({ length: count }, (_, i) => ({ key: `${i}`, value: `${name}-${i}`, partition: i % 2 }))

// Reads the given number of records with read_committed isolation.
async function read(topic, groupId, count, eachRecord = async () => {}) {
  const values = []
  const consumer = kafka.consumer({ groupId, readUncommitted: false, maxWaitTimeInMs: 100 })
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  const over = new Promise((resolve, reject) => {
    setTimeout(() => reject(new Error(`${values.length} of ${count} records of ${topic} in time`)), 40_000).unref()
    consumer.run({
      autoCommit: false,
      eachMessage: async ({ partition, message }) => {
        await eachRecord(consumer, partition, message)
        values.push(message.value.toString())
        if (values.length >= count) resolve()
      },
    })
  })
  await over
  await consumer.disconnect()
  return values
}

async function main() {
  const admin = kafka.admin()
  await admin.connect()
  await admin.createTopics({ topics: [{ topic: INPUT, numPartitions: 2 }, { topic: OUTPUT, numPartitions: 2 }] })

  const writer = await transactional('kafkajs-writer')
  for (const [name, counts] of [['lost', false], ['kept', true], ['undone', false]]) {
    const transaction = await writer.transaction()
    await transaction.send({ topic: INPUT, messages: messages(name, COUNT) })
    await (counts ? transaction.commit() : transaction.abort())
  }
  const kept = messages('kept', COUNT).map(({ value }) => value).sort()

  // Each record and its offset are one transaction; every third is aborted, and tried again.
  const copier = await transactional('kafkajs-copier')
  let attempts = 0
  await read(INPUT, GROUP, COUNT, async (_, partition, message) => {
    for (let copied = false; !copied;) {
      const transaction = await copier.transaction()
      await transaction.send({ topic: OUTPUT, messages: [{ key: message.key, value: message.value, partition }] })
      await transaction.sendOffsets({
        consumerGroupId: GROUP,
        topics: [{ topic: INPUT, partitions: [{ partition, offset: `${Number(message.offset) + 1}` }] }],
      })
      copied = attempts++ % 3 !== 0
      await (copied ? transaction.commit() : transaction.abort())
    }
  })
  assert.deepStrictEqual((await read(OUTPUT, 'kafkajs-judge', COUNT)).sort(), kept)
  const [{ partitions }] = await admin.fetchOffsets({ groupId: GROUP, topics: [INPUT] })
  // This offset follows the first abort marker and the committed records.
  assert.deepStrictEqual(partitions.map(({ offset }) => Number(offset)), [COUNT + 1, COUNT + 1])

  // A new producer with the same transactional ID fences the old one and aborts its transaction.
  const zombie = await writer.transaction()
  await zombie.send({ topic: INPUT, messages: messages('zombie', 2) })
  const next = await transactional('kafkajs-writer')
  const transaction = await next.transaction()
  await assert.rejects(async () => {
    await zombie.send({ topic: INPUT, messages: messages('late', 2) })
    await zombie.commit()
  })
  await transaction.send({ topic: INPUT, messages: messages('next', 2) })
  await transaction.commit()
  assert.deepStrictEqual((await read(INPUT, 'kafkajs-last', COUNT + 2)).sort(), [...kept, 'next-0', 'next-1'].sort())

  for (const each of [writer, copier, next, admin]) await each.disconnect()
}

main().then(() => process.exit(0), failure => {
  console.error(failure)
  process.exit(1)
})
