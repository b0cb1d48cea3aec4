// The first steps with librdkafka, as npm packages build it: librdkafka.js BOOTSTRAP PACKAGE, where PACKAGE is node-rdkafka or
// @confluentinc/kafka-javascript, which keeps the same interface. Exits with 0 if all checks pass.
'use strict'

const assert = require('assert')
const { promisify } = require('util')

const [bootstrap, name] = process.argv.slice(2)
const rdkafka = require(name)
const topic = 'steps-' + name.replace(/\W/g, '')
const RECORDS = 3
const TIMEOUT_MS = 20_000
const common = { 'bootstrap.servers': bootstrap, 'client.id': 'steps' }

const call = (object, method, ...args) => promisify(object[method].bind(object))(...args)

async function within(what, promise) {
  let timer
  const late = new Promise((_, reject) => { timer = setTimeout(() => reject(new Error('not in time: ' + what)), TIMEOUT_MS) })
  try {
    return await Promise.race([promise, late])
  } finally {
    clearTimeout(timer)
  }
}

async function createTopic() {
  const admin = rdkafka.AdminClient.create(common)
  await call(admin, 'createTopic', { topic, num_partitions: 2, replication_factor: 1 })
  await call(admin, 'createPartitions', topic, 3)
  return admin
}

async function produce() {
  const producer = new rdkafka.Producer({ ...common, dr_cb: true, 'enable.idempotence': true })
  await within('connect', call(producer, 'connect', {})) // requests the metadata of all topics
  const { topics } = await call(producer, 'getMetadata', { allTopics: true, timeout: TIMEOUT_MS })
  assert(topics.some(found => found.name === topic), 'all topics: ' + JSON.stringify(topics))
  const named = await call(producer, 'getMetadata', { topic, allTopics: false, timeout: TIMEOUT_MS })
  assert.strictEqual(named.topics.find(found => found.name === topic).partitions.length, 3)
  const delivered = new Promise((resolve, reject) => {
    let count = 0
    producer.on('delivery-report', failure => {
      if (failure) reject(failure)
      else if (++count === RECORDS) resolve()
    })
  })
  producer.setPollInterval(10)
  for (let i = 0; i < RECORDS; i++) producer.produce(topic, 0, Buffer.from('v' + i), 'k' + i)
  await within('deliveries', delivered)
  const { lowOffset, highOffset } = await call(producer, 'queryWatermarkOffsets', topic, 0, TIMEOUT_MS)
  assert.deepStrictEqual([lowOffset, highOffset], [0, RECORDS])
  await call(producer, 'disconnect')
}

async function consume(group, subscription) {
  const consumer = new rdkafka.KafkaConsumer(
    { ...common, 'group.id': group, 'enable.auto.commit': false, 'fetch.wait.max.ms': 10 },
    { 'auto.offset.reset': 'earliest' })
  await within('connect', call(consumer, 'connect', {}))
  const values = []
  const all = new Promise(resolve => consumer.on('data', ({ value }) => {
    values.push(value.toString())
    if (values.length === RECORDS) resolve()
  }))
  consumer.subscribe([subscription])
  consumer.consume()
  await within('records of ' + subscription, all)
  assert.deepStrictEqual(values, ['v0', 'v1', 'v2'])
  consumer.commitSync([{ topic, partition: 0, offset: RECORDS }])
  const [committed] = await call(consumer, 'committed', [{ topic, partition: 0 }], TIMEOUT_MS)
  assert.strictEqual(committed.offset, RECORDS)
  await call(consumer, 'disconnect')
}

/** Tests the APIs that only Confluent's package provides. */
async function administer(admin, group) {
  if (admin.listGroups) {
    const { groups } = await call(admin, 'listGroups', {})
    assert(groups.some(({ groupId }) => groupId === group), JSON.stringify(groups))
    assert.strictEqual((await call(admin, 'describeGroups', [group], {})).groups[0].groupId, group)
    await call(admin, 'deleteGroups', [group], {})
  }
  await call(admin, 'deleteTopic', topic)
  admin.disconnect()
}

async function main() {
  const admin = await createTopic()
  await produce()
  await consume(topic + '-named', topic)
  await consume(topic + '-regex', new RegExp('^' + topic.slice(0, -1)))
  await administer(admin, topic + '-named')
}

main().then(() => process.exit(0), failure => {
  console.error(rdkafka.librdkafkaVersion, failure)
  process.exit(1)
})
