// The npm package kafka-rest against a node: node kafka_rest.js URL. Exits with 0 if all checks pass.
const assert = require('node:assert')
const { promisify } = require('node:util')
const KafkaRest = require('kafka-rest')

const TOPIC = 'kafka-rest'
const kafka = new KafkaRest({ url: process.argv[2] })
const call = (target, method, ...parameters) => promisify(target[method].bind(target))(...parameters)

async function main() {
  const topics = await call(kafka.topics, 'list')
  assert(topics.some(topic => topic.name === TOPIC))
  assert.strictEqual((await call(kafka.brokers, 'list')).length, 1)
  const written = await call(kafka.topic(TOPIC), 'produce', 'a', { key: 'k', value: 'b' }, { partition: 0, value: 'c' })
  assert.deepStrictEqual(written.offsets.map(each => each.offset), [0, 1, 2])
  await assert.rejects(call(kafka.topic('new'), 'get'), { status: 404 })
  const created = await call(kafka.topic('new'), 'produce', 'a')
  assert.strictEqual(created.offsets[0].offset, 0)

  const consumer = await call(kafka.consumer('kafka-rest'), 'join', { format: 'binary', 'auto.offset.reset': 'smallest' })
  const read = []
  await new Promise((resolve, reject) => {
    consumer.subscribe(TOPIC).on('error', reject).on('data', messages => {
      read.push(...messages.map(message => message.value.toString()))
      if (read.length >= 3) resolve()
    })
  })
  assert.deepStrictEqual(read, ['a', 'b', 'c'])
  await call(consumer, 'commit')
  // A stream ends only when its pending request completes, which takes a second if there are no records.
  await call(consumer, 'shutdown')
}

main().catch(failure => {
  console.error(failure)
  process.exit(1)
})
