package io.milena.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how the registry interprets the records of the schemas topic, and which records it writes.
 */
class RegistryTest {

  private static final String EMPTY = fields("");
  private static final String OPTIONAL = fields("{'name':'a','type':'int','default':0}");
  private static final String REQUIRED = fields("{'name':'a','type':'int'}");

  private Registry registry = Registry.EMPTY;

  /** The records that would remain after compaction. */
  private final Map<String, String> compacted = new LinkedHashMap<>();

  private static String fields(String fields) {
    return "{'type':'record','name':'R','fields':[%s]}".formatted(fields).replace('\'', '"');
  }

  private static Registration.Submission sent(String schema) {
    return new Registration.Submission(
        new SchemaContent(SchemaContent.AVRO, schema, List.of(), null, null), -1, -1, false);
  }

  private <T> T write(Decision<T> decision) {
    for (Change each : decision.changes()) {
      registry = registry.apply(each.key(), each.value(), 1);
      compacted.remove(each.key());
      compacted.compute(each.key(), (_, _) -> each.value());
    }
    return decision.result();
  }

  private SchemaVersion register(String schema) {
    return write(new Registration(registry).register("s", sent(schema)));
  }

  private static JsonNode json(String text) {
    return assertDoesNotThrow(() -> RecordFormat.parse(text.replace('\'', '"')));
  }

  private void configure(String subject, String body) {
    write(new Administration(registry).configure(subject, SubjectConfig.fromRequest(json(body))));
  }

  /**
   * Registers a schema.
   *
   * @param more additional fields of the request body
   */
  private SchemaVersion register(String subject, String schema, String more) {
    ObjectNode body =
        ((ObjectNode) json("{" + more + "}")).put("schema", schema.replace('\'', '"'));
    return write(
        new Registration(registry).register(subject, Registration.Submission.of(body, false)));
  }

  @Test
  void theIdsThatMissingRecordsMayHaveAssignedAreNotReused() {
    assertThat(register("a", "'int'", "").id()).isEqualTo(1);
    assertThat(register(":.other:a", "'int'", "").id()).isEqualTo(1);

    registry = registry.skip(2);

    assertThat(register("b", "'long'", "").id()).isEqualTo(4);
    assertThat(register("c", "'float'", "").id()).isEqualTo(5);
    assertThat(register(":.other:b", "'long'", "").id()).isEqualTo(4);
  }

  @Test
  void aChangedDecimalScaleIsIncompatible() {
    String price =
        fields(
            "{'name':'a','type':{'type':'bytes','logicalType':'decimal','precision':%d,'scale':%d}}");
    register(price.formatted(10, 2));
    assertThatThrownBy(() -> register(price.formatted(12, 4)))
        .hasMessageContaining("field 'a' is written as a decimal(10, 2)");
    assertThat(register(price.formatted(12, 2)).version()).isEqualTo(2);
  }

  private static long allocatedBy(Runnable work) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    work.run();
    return threads.getCurrentThreadAllocatedBytes() - before;
  }

  private void registerOptionalField(int number) {
    register(fields("{'name':'f%d','type':'int','default':0}".formatted(number)));
  }

  @Test
  void aRegistrationDoesNotParseTheEarlierVersionsAgain() {
    IntStream.range(0, 10).forEach(this::registerOptionalField);
    long small = allocatedBy(() -> registerOptionalField(10));
    IntStream.range(11, 300).forEach(this::registerOptionalField);

    assertThat(allocatedBy(() -> registerOptionalField(300))).isLessThan(4 * small);
    assertThat(register(fields("{'name':'f7',  'default':0, 'type':'int'}")).version())
        .isEqualTo(8);
  }

  @Test
  void theReferrersOfAVersionFollowRegistrationsAndDeletions() {
    SchemaVersion shared = register("shared", "{'type':'fixed','name':'F','size':1}", "");
    String reference = "'references':[{'name':'F','subject':'shared','version':1}]";
    int first = register("first", "{'type':'array','items':'F'}", reference).id();
    int second = register("second", "{'type':'map','values':'F'}", reference).id();
    assertThat(registry.referringTo(shared, false)).containsExactly(first, second);

    write(new Administration(registry).deleteSubject("first", false));
    assertThat(registry.referringTo(shared, false)).containsExactly(second);
    assertThat(registry.referringTo(shared, true)).containsExactly(first, second);

    write(new Administration(registry).deleteSubject("first", true));
    write(new Administration(registry).deleteSubject("second", false));
    write(new Administration(registry).deleteSubject("second", true));
    assertThat(registry.referrers()).isEmpty();
  }

  private static String chain(int records) {
    return IntStream.range(0, records)
        .mapToObj(i ->
            "{'type':'record','name':'R%d','fields':[{'name':'f','type':'%s'}]}"
                .formatted(i, i == 0 ? "int" : "R" + (i - 1)))
        .collect(Collectors.joining(",", "[", "]"))
        .replace('\'', '"');
  }

  @Test
  void longChainsOfAvroRecordsAreRefusedBeforeTheyAreParsed() {
    assertThatThrownBy(() -> register(chain(9_000)))
        .hasMessageContaining("more than 5000 named types");
    assertThatThrownBy(() -> register(chain(1_500)))
        .hasMessageContaining("chains that are too long");
    assertThatThrownBy(() -> new Registration(registry).incompatibilities("s", sent(chain(1_500))))
        .hasMessageContaining("chains that are too long");
    assertThat(register(chain(300)).version()).isEqualTo(1);
  }

  private void read(String key, String value) {
    registry =
        registry.apply(key.replace('\'', '"'), value == null ? null : value.replace('\'', '"'), 1);
  }

  /**
   * The subject has two versions: the first has a required field {@code a}, and the second has no
   * fields. The columns show which of five schemas may follow: another required field; an optional
   * field; {@code a} as a string; both required fields; and a type that is not a record.
   */
  @ParameterizedTest
  @CsvSource({
    "NONE,                yes yes yes yes yes",
    "BACKWARD,            no  yes yes no  no",
    "BACKWARD_TRANSITIVE, no  yes no  no  no",
    "FORWARD,             yes yes yes yes no",
    "FORWARD_TRANSITIVE,  no  no  no  yes no",
    "FULL,                no  yes yes no  no",
    "FULL_TRANSITIVE,     no  no  no  no  no"
  })
  void compatibilityLevelDeterminesAcceptedVersions(CompatibilityLevel level, String expected) {
    configure("s", "{'compatibility':'NONE'}");
    register(REQUIRED);
    register(EMPTY);
    configure("s", "{'compatibility':'" + level + "'}");
    String b = "{'name':'b','type':'int'}";
    assertThat(
            Stream.of(
                    fields(b),
                    fields("{'name':'b','type':'int','default':1}"),
                    fields("{'name':'a','type':'string','default':''}"),
                    fields("{'name':'a','type':'int'}," + b),
                    "\"int\"")
                .map(each -> new Registration(registry).incompatibilities("s", sent(each)))
                .map(reason -> reason.isEmpty() ? "yes" : "no"))
        .containsExactly(expected.split(" +"));
  }

  @Test
  void compatibilityIgnoresDeletedVersions() {
    register(EMPTY);
    assertThatThrownBy(() -> register(REQUIRED)).hasMessageContaining("version 1 (BACKWARD)");
    write(new Administration(registry).deleteSubject("s", false));
    assertThat(register(REQUIRED).version()).isEqualTo(2);
  }

  @Test
  void subjectDeletionAffectsOnlyEarlierVersions() {
    SchemaVersion first = register(EMPTY);
    read("{'keytype':'DELETE_SUBJECT','subject':'s','magic':0}", "{'subject':'s','version':1}");
    assertThat(registry.versions("s", false)).isEmpty();
    write(new Decision<>(List.of(RecordFormat.schema(first)), 0));
    assertThat(registry.versions("s", false)).hasSize(1);
  }

  /**
   * Two registries that each assumed they were the only writer have assigned one id to two schemas.
   */
  @Test
  void firstSchemaKeepsConflictingId() {
    register(EMPTY);
    read(
        "{'keytype':'SCHEMA','subject':'t','version':1,'magic':1}",
        "{'subject':'t','version':1,'id':1,'schema':'3','deleted':false}");
    assertThat(registry.versions("t", true)).isEmpty();
    assertThat(registry.schema(".", 1).orElseThrow().content().text()).isEqualTo(EMPTY);
  }

  @Test
  void omittedMetadataIsInheritedFromLatestVersion() throws Exception {
    SchemaContent content =
        new SchemaContent(
            SchemaContent.AVRO,
            EMPTY,
            List.of(),
            RecordFormat.parse("{\"properties\":{\"owner\":\"ana\"}}"),
            null);
    write(
        new Registration(registry)
            .register("s", new Registration.Submission(content, -1, -1, false)));
    assertThat(register(EMPTY).version()).isEqualTo(1);
    assertThat(register(OPTIONAL).content().metadata()).isEqualTo(content.metadata());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'type':'record','name':'A','namespace':'my-db.shop','fields':[]}                 | my-db.shop.A
          {'type':'record','name':'A','fields':[{'name':'a','type':'string','default':null}]} | A
          """)
  void anImportedSchemaCanBeRegisteredAgainAndReferredTo(String lax, String name) {
    write(new Administration(registry).setMode(Subjects.ALL, "IMPORT", false));
    register("s", lax, "'id':7,'version':1");
    write(new Administration(registry).setMode(Subjects.ALL, "READWRITE", false));
    assertThat(register("s", lax, "").id()).isEqualTo(7);
    assertThat(new Registration(registry).incompatibilities("s", sent(lax.replace('\'', '"'))))
        .isEmpty();
    String referring = fields("{'name':'a','type':'%s'}".formatted(name));
    assertThat(
            register("r", referring, "'references':[{'name':'a','subject':'s','version':1}]").id())
        .isEqualTo(8);

    assertThatThrownBy(() -> register("t", lax, "")).hasMessageContaining("validateNewSchemas");
    configure("t", "{'validateNewSchemas':false}");
    assertThat(register("t", lax, "").version()).isEqualTo(1);
  }

  @Test
  void metadataAloneCreatesAVersionWithTheLatestSchema() {
    Registration.Submission metadata =
        Registration.Submission.of(json("{'metadata':{'properties':{'owner':'ana'}}}"), false);
    assertThatThrownBy(() -> new Registration(registry).register("s", metadata))
        .hasMessageContaining("Empty schema");
    SchemaVersion first = register("s", "{'type':'string'}", "'schemaType':'JSON'");
    SchemaVersion second = write(new Registration(registry).register("s", metadata));
    assertThat(second.version()).isEqualTo(2);
    assertThat(second.content().hasSameText(first.content())).isTrue();
    assertThat(second.content().metadata()).isEqualTo(metadata.content().metadata());
    assertThat(new Registration(registry).register("s", metadata).changes()).isEmpty();
  }

  @Test
  void aSettingThatWouldHaveNoEffectIsRejected() {
    assertThatThrownBy(() -> configure("s", "{'compatibility':'FULL','validateFields':true}"))
        .hasMessageContaining("not supported");
    assertThatThrownBy(() -> configure("s", "{'compatibility':'FULL','normalize':'true'}"))
        .hasMessageContaining("BOOLEAN");
  }

  @Test
  void allSubjectsAreReadOnlyWhateverTheirOwnModeIs() {
    write(new Administration(registry).setMode("s", "READWRITE", false));
    write(new Administration(registry).setMode(Subjects.ALL, "READONLY", false));
    register(EMPTY);
    write(new Administration(registry).setMode(Subjects.ALL, "READONLY_OVERRIDE", false));
    assertThatThrownBy(() -> register(OPTIONAL)).hasMessageContaining("read-only");
  }

  @Test
  void onlyVersionsOfOneGroupAreComparedAndSettingsAddMetadata() {
    configure(
        Subjects.ALL,
        "{'defaultMetadata':{'properties':{'major':'1'}},'overrideMetadata':{'properties':{'owner':'ana'}}}");
    configure("s", "{'compatibilityGroup':'major'}");
    configure("s", "{'compatibility':'FULL'}");
    register(EMPTY);
    assertThatThrownBy(() -> register(REQUIRED)).hasMessageContaining("version 1 (FULL)");
    String next = "'metadata':{'properties':{'major':'2','owner':'bob'}}";
    assertThat(register("s", REQUIRED, next).content().metadata())
        .isEqualTo(json("{'properties':{'major':'2','owner':'ana'}}"));
    assertThat(register("s", REQUIRED, next).version()).isEqualTo(2);
  }

  @Test
  void lenientSubjectAcceptsNewPropertiesInOpenSchema() {
    String type = "'schemaType':'JSON'";
    String more = "{'type':'object','properties':{'a':{'type':'string'}}}";
    register("s", "{'type':'object'}", type);
    assertThatThrownBy(() -> register("s", more, type)).hasMessageContaining("it is new");
    configure("s", "{'compatibilityPolicy':'LENIENT'}");
    register("s", more, type);
    assertThatThrownBy(() -> register("s", more.replace("string", "number"), type))
        .hasMessageContaining("incompatible");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          AVRO     | {'type':'int','a':1,'b':2} | {'type':'int','b':2,'a':1}
          JSON     | {'title':'a','type':'null'} | {'type':'null','title':'a'}
          PROTOBUF | message A { optional A a = 1; optional bool b = 2; } | message A { optional bool b = 2; optional .A a = 1; }
          """)
  void normalizedSchemasHaveOneId(String type, String one, String other) {
    String more = "'schemaType':'" + type + "'";
    int first = register("a", one, more).id();
    assertThat(register("b", other, more).id()).isNotEqualTo(first);
    configure(Subjects.ALL, "{'normalize':true}");
    assertThat(register("a", other, more).id()).isEqualTo(first);
    assertThat(register("c", one, more).id()).isEqualTo(register("d", other, more).id());
  }

  @Test
  void rejectsExponentialSchemaQuickly() {
    String avro = "{'type':'record','name':'R0','fields':[{'name':'a','type':'int','default':0}]}";
    String definitions = "'d0':{'type':'integer'}";
    for (int i = 1; i <= 50; i++) {
      avro =
          "{'type':'record','name':'R%d','fields':[{'name':'a','type':%s#},{'name':'b','type':'R%d'#}]}"
              .formatted(i, avro, i - 1);
      definitions +=
          ",'d%d':{'properties':{'a':{'$ref':'#/$defs/d%2$d'},'b':{'$ref':'#/$defs/d%2$d'}}}"
              .formatted(i, i - 1);
    }
    String withDefaults = avro.replace("#", ",'default':{}");
    assertThatThrownBy(() -> register("a", withDefaults, "")).hasMessageContaining("too complex");
    String plain = avro.replace("#", "");
    register("a", plain.replace("int", "long"), "");
    assertThatThrownBy(() -> register("a", plain, "")).hasMessageContaining("too complex");
    String json = "{'$ref':'#/$defs/d50','$defs':{" + definitions + "}}";
    register("j", json, "'schemaType':'JSON'");
    assertThatThrownBy(
            () -> register("j", json.replace("integer", "string"), "'schemaType':'JSON'"))
        .hasMessageContaining("incompatible");
    assertThatThrownBy(() -> register(OPTIONAL.replace("0", "[]")))
        .hasMessageContaining("Invalid default");
  }

  @Test
  void terminatesOnReferenceCycleWrittenByAnotherRegistry() {
    String references = "'schemaType':'JSON','references':[{'name':'t','subject':'t','version':1}]";
    read(
        "{'keytype':'SCHEMA','subject':'t','version':1,'magic':1}",
        "{'id':1,'schema':'{}'," + references + "}");
    assertThat(register("s", "{'$ref':'t'}", references).id()).isEqualTo(2);
  }

  /** Compaction compares keys as bytes, so every other registry depends on the exact bytes. */
  @Test
  void recordsMatchConfluentByteForByte() {
    Decision<SchemaVersion> first = new Registration(registry).register(":.eu:s", sent("\"int\""));
    write(first);
    Administration administration = new Administration(registry);
    assertThat(
            Stream.of(
                    first,
                    administration.configure(
                        Subjects.ALL, SubjectConfig.fromRequest(json("{'compatibility':'full'}"))),
                    administration.setMode("s", "READONLY", false),
                    administration.deleteSubject(":.eu:s", false))
                .flatMap(each -> each.changes().stream())
                .map(each -> (each.key() + " " + each.value()).replace('"', '\'')))
        .containsExactly(
            "{'keytype':'CONTEXT','tenant':'default','context':'.eu','magic':0}"
                + " {'tenant':'default','context':'.eu'}",
            "{'keytype':'SCHEMA','subject':':.eu:s','version':1,'magic':1}"
                + " {'subject':':.eu:s','version':1,'id':1,'schema':'\\'int\\'','deleted':false}",
            "{'keytype':'CONFIG','magic':0} {'compatibilityLevel':'FULL'}",
            "{'keytype':'MODE','subject':'s','magic':0} {'subject':'s','mode':'READONLY'}",
            "{'keytype':'DELETE_SUBJECT','subject':':.eu:s','magic':0}"
                + " {'subject':':.eu:s','version':1}");
  }

  @Test
  void importStartsWithoutDeletedSchemas() {
    register(EMPTY);
    assertThatThrownBy(() -> new Administration(registry).setMode(Subjects.ALL, "IMPORT", false))
        .hasMessageContaining("existing subjects");
    write(new Administration(registry).deleteSubject("s", false));
    write(new Administration(registry).setMode(Subjects.ALL, "IMPORT", false));
    assertThat(registry.versions("s", true)).isEmpty();
    assertThat(registry.schema(".", 1)).isEmpty();
  }

  private void restartAfterCompaction() {
    registry = Registry.EMPTY;
    compacted.forEach((key, value) -> registry = registry.apply(key, value, 1));
  }

  private void delete(String subject, boolean forGood) {
    write(new Administration(registry).deleteSubject(subject, forGood));
  }

  @Test
  void doesNotReuseIdOfDeletedSchema() {
    int id = register(EMPTY).id();
    delete("s", false);
    delete("s", true);
    restartAfterCompaction();
    assertThat(register(REQUIRED).id()).isGreaterThan(id);
  }

  @Test
  void schemasClearedByImportDoNotReappear() {
    register(EMPTY);
    delete("s", false);
    write(new Administration(registry).setMode(Subjects.ALL, "IMPORT", false));
    register("other", REQUIRED, "'id':1,'version':1");
    register("s", OPTIONAL, "'id':2,'version':2");
    delete("s", false);
    restartAfterCompaction();
    assertThat(registry.latest("other")).isPresent();
    assertThatThrownBy(() -> register("other", EMPTY, "'id':3,'version':1"))
        .hasMessageContaining("has a different schema");
  }

  @ParameterizedTest
  @CsvSource({"., :.::.:s", "., :.::.::.:s", ".::., s"})
  void alternativeSpellingsDoNotBypassSubject(String context, String name) {
    register(EMPTY);
    assertThatThrownBy(() -> register(Subjects.within(context, name), REQUIRED, ""))
        .hasMessageContaining("incompatible");
  }

  @Test
  void referenceFromAnotherContextPreventsDeletion() {
    register(":.shared:item", EMPTY, "");
    register(
        ":.eu:order",
        "['null','R']",
        "'references':[{'name':'R','subject':':.shared:item','version':1}]");
    assertThatThrownBy(() -> delete(":.shared:item", false))
        .hasMessageContaining("references exist");
    delete(":.eu:order", false);
    delete(":.shared:item", false);
    assertThatThrownBy(() -> delete(":.shared:item", true))
        .hasMessageContaining("references exist");
  }

  /** Each of these schemas used to take gigabytes of memory or hours of time. */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  @Tag("extended")
  void frequentlyReferencedNamesAreCheap() {
    String name = "n".repeat(300_000);
    assertThatThrownBy(() ->
            register(
                "p",
                "package %s; message Outer { %s }".formatted(name, many("message M%d {}", " ")),
                "'schemaType':'PROTOBUF'"))
        .hasMessageContaining("500 characters");
    assertThatThrownBy(() ->
            register(
                "a",
                "{'type':'record','name':'%s.R','fields':[{'name':'a','type':[%s]}]}"
                    .formatted(name, many("{'type':'fixed','name':'F%d','size':1}", ",")),
                ""))
        .hasMessageContaining("500 characters");
    register(
        "j",
        "{'$id':'http://a/%s','$defs':{%s},'properties':{%s}}"
            .formatted(
                name, many("'d%1$d':{'$id':'d%1$d'}", ","), many("'p%d':{'$ref':'d9999'}", ",")),
        "'schemaType':'JSON'");
  }

  private static String many(String pattern, String between) {
    return IntStream.range(0, 10_000)
        .mapToObj(pattern::formatted)
        .collect(Collectors.joining(between));
  }

  @Test
  void aRequestedVersionMustBeTheNextOne() {
    register(EMPTY);
    for (String schema : List.of(EMPTY, OPTIONAL)) {
      assertThatThrownBy(() -> register("s", schema, "'version':7"))
          .isInstanceOfSatisfying(
              RegistryException.class, e -> assertThat(e.status()).isEqualTo(422));
    }
    assertThat(register("s", OPTIONAL, "'version':2").version()).isEqualTo(2);
    assertThat(register("s", OPTIONAL, "'version':2").version()).as("a retry").isEqualTo(2);
  }
}
