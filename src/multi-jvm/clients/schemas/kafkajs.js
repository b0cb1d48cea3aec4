// KafkaJS's registry client against the registry at the URL given. SchemaClientsIT checks the output.
const assert = require('node:assert');
const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');

const client = () => new SchemaRegistry({ host: process.argv[2] });

async function written(topic, type, schema) {
  const register = () => client().register({ type, schema }, { subject: `${topic}-value` });
  const { id } = await register();
  assert.equal((await register()).id, id);
  const bytes = await client().encode(id, { name: 'tea' });
  assert.equal((await client().decode(bytes)).name, 'tea');
  return `record ${topic} ${bytes.toString('base64')}`;
}

async function main() {
  const record = { type: 'record', namespace: 'shop', name: 'Item', fields: [{ name: 'name', type: 'string' }] };
  console.log(await written('kafkajs-avro', 'AVRO', JSON.stringify(record)));
  console.log(await written('kafkajs-jsonschema', 'JSON', '{"type":"object","properties":{"name":{"type":"string"}}}'));
  // This record is not printed, because the client omits the message indexes of the wire format.
  await written('kafkajs-protobuf', 'PROTOBUF', 'syntax = "proto3"; package shop; message Item { string name = 1; }');
}

main();
