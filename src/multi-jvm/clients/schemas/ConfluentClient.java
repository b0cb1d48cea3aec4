import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.RestService;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;
import org.apache.flink.formats.avro.registry.confluent.ConfluentSchemaRegistryCoder;

/**
 * Confluent's Java client, as Flink's jar has it, against the registry at the URL given; run with
 * assertions. SchemaClientsIT checks the output. That jar has only an Avro serializer.
 */
void main(String[] arguments) throws Exception {
  String url = arguments[0];
  Schema schema = Schema.create(Schema.Type.STRING);
  ByteArrayOutputStream value = new ByteArrayOutputStream();
  coder(url).writeSchema(schema, value);
  EncoderFactory.get().directBinaryEncoder(value, null).writeString("tea");
  assert coder(url).readSchema(new ByteArrayInputStream(value.toByteArray())).equals(schema);
  IO.println("record java-avro " + Base64.getEncoder().encodeToString(value.toByteArray()));

  RestService rest = new RestService(url);
  evolve(rest, "AVRO", "\"long\"", "\"int\"");
  evolve(rest, "JSON", "{\"type\":\"number\"}", "{\"type\":\"integer\"}");
  evolve(rest, "PROTOBUF", "message A {}", "message B {}");
  assert rest.getClusterId().getScope().containsKey("clusters");
}

ConfluentSchemaRegistryCoder coder(String url) {
  return new ConfluentSchemaRegistryCoder(
      "java-avro-value", new CachedSchemaRegistryClient(url, 10));
}

void evolve(RestService rest, String type, String text, String incompatible) throws Exception {
  String subject = "java/" + type;
  int id = rest.registerSchema(text, type, List.of(), subject).getId();
  assert rest.getId(id).getSchemaString().equals(text);
  assert rest.lookUpSubjectVersion(text, type, List.of(), subject, false, false).getId() == id;
  assert !rest.testCompatibility(incompatible, type, List.of(), subject, "latest", true).isEmpty();
  rest.updateCompatibility("NONE", subject);
  rest.registerSchema(incompatible, type, List.of(), subject);
  assert rest.getLatestVersion(subject).getSchemaType().equals(type);
  assert rest.deleteSubject(Map.of(), subject).equals(List.of(1, 2));
}
