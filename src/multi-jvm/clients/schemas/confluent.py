"""Confluent's Python serializers against the registry at the URL given. SchemaClientsIT checks the output."""
import base64
import json
import sys

from confluent_kafka.schema_registry import SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, message_factory, text_format

ORDER = {"id": 2**53 + 1, "item": {"name": "tea"}}
AVRO = json.dumps({"type": "record", "name": "Order", "fields": [
    {"name": "id", "type": "long"},
    {"name": "item", "type": ["null", {"type": "record", "name": "Item", "fields": [{"name": "name", "type": "string"}]}]}]})
JSON = json.dumps({"title": "Order", "type": "object", "properties": {"id": {"type": "integer"}}})
FILES = [
    'name: "item.proto" syntax: "proto3" message_type { name: "Item" field { name: "name" number: 1 type: TYPE_STRING } }',
    '''name: "order.proto" syntax: "proto3" dependency: "item.proto" message_type { name: "Order"
       field { name: "id" number: 1 type: TYPE_INT64 } field { name: "item" number: 2 type: TYPE_MESSAGE type_name: ".Item" } }''']
Order = message_factory.GetMessages([text_format.Parse(each, descriptor_pb2.FileDescriptorProto()) for each in FILES])["Order"]


def client():
    """Creates a new client each time, so that no schema is served from its cache."""
    return SchemaRegistryClient({"url": sys.argv[1]})


def check(topic, serializer, deserializer, value):
    context = SerializationContext(topic, MessageField.VALUE, {})
    written = serializer(value, context)
    assert deserializer(written, context) == value, topic
    print("record", topic, *(base64.b64encode(each).decode() for each in [written, *context.headers.values()]))


for place, settings in ("prefix", {}), ("header", {"schema.id.serializer": header_schema_id_serializer}):
    check(f"python-{place}-avro", AvroSerializer(client(), AVRO, conf=settings), AvroDeserializer(client()), ORDER)
    check(f"python-{place}-jsonschema", JSONSerializer(JSON, client(), conf=settings),
          JSONDeserializer(None, schema_registry_client=client()), ORDER)
    check(f"python-{place}-protobuf", ProtobufSerializer(Order, client(), settings),
          ProtobufDeserializer(Order, {}, client()), Order(**ORDER))
