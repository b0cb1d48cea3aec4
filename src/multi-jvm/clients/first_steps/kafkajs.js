// The first steps with KafkaJS: kafkajs.js BOOTSTRAP. Exits with 0 if all checks pass.
'use strict'

const assert = require('assert')
const { Kafka, logLevel } = require('kafkajs')

const topic = 'steps-kafkajs'
const kafka = new Kafka({ clientId: 'steps', brokers: [process.argv[2]], logLevel: logLevel.ERROR })

async function consume(groupId, subscription) {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 10 })
  await consumer.connect()
  await consumer.subscribe({ topics: [subscription], fromBeginning: true })
  const values = []
  await new Promise((resolve, reject) => {
    setTimeout(() => reject(new Error('not in time: ' + subscription)), 20_000).unref()
    consumer.run({
      eachMessage: async ({ message }) => {
        if (values.push(message.value.toString()) === 3) resolve()
      },
    })
  })
  assert.deepStrictEqual(values, ['v0', 'v1', 'v2'])
  await consumer.commitOffsets([{ topic, partition: 0, offset: '3' }])
  await consumer.disconnect()
}

async function main() {
  const admin = kafka.admin()
  await admin.connect()
  await admin.createTopics({ topics: [{ topic, numPartitions: 2 }] })
  await admin.createPartitions({ topicPartitions: [{ topic, count: 3 }] })
  assert((await admin.listTopics()).includes(topic))
  assert.strictEqual((await admin.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions.length, 3)
  const producer = kafka.producer({ idempotent: true })
  await producer.connect()
  await producer.send({ topic, messages: [0, 1, 2].map(i => ({ key: 'k' + i, value: 'v' + i, partition: 0 })) })
  await producer.disconnect()
  await consume('steps-kafkajs-named', topic)
  await consume('steps-kafkajs-regex', /^steps-kafka-?js$/)
  const [committed] = await admin.fetchOffsets({ groupId: 'steps-kafkajs-named', topics: [topic] })
  for (const offsets of [committed.partitions, await admin.fetchTopicOffsets(topic)]) {
    assert.strictEqual(offsets.find(({ partition }) => partition === 0).offset, '3')
  }
  await admin.describeCluster()
  await admin.listGroups()
  await admin.describeGroups(['steps-kafkajs-named'])
  await admin.deleteGroups(['steps-kafkajs-named', 'steps-kafkajs-regex'])
  await admin.deleteTopics({ topics: [topic] })
  await admin.disconnect()
}

main().then(() => process.exit(0), failure => {
  console.error(failure)
  process.exit(1)
})
