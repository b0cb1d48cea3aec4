// Confluent's JavaScript serializers against the registry at the URL given. SchemaClientsIT checks the output.
const assert = require('node:assert');
const { create, createFileRegistry, fromBinary } = require('@bufbuild/protobuf');
const { FileDescriptorProtoSchema } = require('@bufbuild/protobuf/wkt');
const confluent = require('@confluentinc/schemaregistry');

const { VALUE } = confluent.SerdeType;
// Creates a new client each time, so that no schema is served from its cache.
const client = () => new confluent.SchemaRegistryClient({ baseURLs: [process.argv[2]] });

async function check(topic, serializer, Deserializer, value) {
  const written = await serializer.serialize(topic, value);
  assert.equal((await new Deserializer(client(), VALUE, {}).deserialize(topic, written)).name, 'tea');
  console.log('record', topic, written.toString('base64'));
}

async function main() {
  const registering = () => ({ autoRegisterSchemas: true });
  await check('npm-avro', new confluent.AvroSerializer(client(), VALUE, registering()), confluent.AvroDeserializer, { name: 'tea' });
  await check('npm-jsonschema', new confluent.JsonSerializer(client(), VALUE, registering()), confluent.JsonDeserializer, { name: 'tea' });

  // The schema is registered as text, as the Java client does, but fetched and looked up as a descriptor.
  const subject = 'npm-protobuf-value';
  const schema = 'syntax = "proto3"; package shop; message Item { string name = 1; map<string, int32> counts = 2; }';
  const id = await client().register(subject, { schemaType: 'PROTOBUF', schema });
  const descriptor = Buffer.from((await client().getBySubjectAndId(subject, id, 'serialized')).schema, 'base64');
  const Item = createFileRegistry(fromBinary(FileDescriptorProtoSchema, descriptor), () => undefined).getMessage('shop.Item');
  const serializer = new confluent.ProtobufSerializer(client(), VALUE, { autoRegisterSchemas: false });
  serializer.registry.add(Item);
  await check('npm-protobuf', serializer, confluent.ProtobufDeserializer, create(Item, { name: 'tea', counts: { green: 2 } }));
}

main();
