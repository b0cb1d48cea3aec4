package io.milena.connect.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Published connector files. In the tables, a tilde separates the lines of a file. */
class TranslationTest {

  private static final String UNWRAP =
      "transforms=u~transforms.u.type=io.debezium.transforms.ExtractNewRecordState~";
  private static final String ELASTICSEARCH =
      "connector.class=io.confluent.connect.elasticsearch.ElasticsearchSinkConnector~topics=t~";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          MySql     | database.whitelist=a                      | database.include.list=a
          MySql     | table.blacklist=a.b                       | table.exclude.list=a.b
          Postgres  | column.blacklist=a.b.secret               | column.exclude.list=a.b.secret
          MySql     | database.server.name=db                   | topic.prefix=db
          MongoDb   | mongodb.name=db                           | topic.prefix=db
          MySql     | database.history.kafka.topic=h            | schema.history.internal.kafka.topic=h
          MySql     | database.history.producer.ssl.protocol=x  | schema.history.internal.producer.ssl.protocol=x
          MySql     | database.history=a.FileDatabaseHistory    | schema.history.internal=io.debezium.storage.file.history.FileSchemaHistory
          MySql     | snapshot.mode=schema_only                 | snapshot.mode=no_data
          Postgres  | snapshot.mode=never                       | snapshot.mode=no_data
          SqlServer | database.dbname=a                         | database.names=a
          MySql     | sanitize.field.names=true                 | field.name.adjustment.mode=avro
          MySql     | database.server.name=old~topic.prefix=new | topic.prefix=new
          """)
  void anOutdatedSettingOfDebeziumTakesEffectAndIsReportedAtItsLine(
      String database, String old, String expected) {
    Pipeline pipeline = translated("connector.class=" + database + "Connector~" + old);
    assertThat(settings(pipeline)).containsEntry(expected.split("=")[0], expected.split("=")[1]);
    assertThat(findings(pipeline)).startsWith("a.properties:2: warning: ").contains("is outdated");
    assertThat(pipeline.isExplained(old.split("=")[0])).isTrue();
  }

  @Test
  void settingsOfOtherConnectorsKeepTheirMeaning() {
    Pipeline pipeline =
        translated("connector.class=JdbcSourceConnector~table.whitelist=a~batch.size=1");
    assertThat(pipeline.findings()).isEmpty();
    assertThat(pipeline.settings()).hasSize(3);
  }

  @ParameterizedTest
  @CsvSource({
    "rewrite, , rewrite", "rewrite, false, rewrite-with-tombstone", "none, , tombstone",
        "none, false, tombstone",
    "drop, , drop", "drop, false, tombstone", ", false, tombstone", ", true, drop"
  })
  void deletesAreHandledAsTheOldTransformDid(String mode, String dropsTombstones, String expected) {
    Pipeline pipeline =
        translated(
            UNWRAP
                + (mode == null ? "" : "transforms.u.delete.handling.mode=" + mode)
                + (dropsTombstones == null
                    ? ""
                    : "~transforms.u.drop.tombstones=" + dropsTombstones));
    assertThat(pipeline.settings())
        .containsEntry("transforms.u.delete.tombstone.handling.mode", expected);
    assertThat(findings(pipeline).contains("deletes are not delivered"))
        .isEqualTo(expected.equals("drop"));
  }

  @Test
  void anUnknownDeleteModeIsAFault() {
    assertThat(translated(UNWRAP + "transforms.u.delete.handling.mode=rewite").errors()).hasSize(1);
  }

  @Test
  void replaceFieldStillRemovesTheFieldsOfItsBlacklist() {
    assertThat(
            translated(
                    "transforms=r~transforms.r.type=ReplaceField$Value~transforms.r.blacklist=password")
                .settings())
        .containsEntry("transforms.r.exclude", "password");
  }

  @Test
  void theSearchSinkReplacesConfluentsConnectorUnlessThatIsInstalled() {
    Pipeline written =
        new Pipeline(new PipelineFile("", "a.properties", ELASTICSEARCH.replace('~', '\n')));
    assertThat(written.translated(_ -> true).settings()).isEqualTo(written.settings());
    assertThat(written.translated(_ -> false).settings())
        .containsEntry(Pipeline.CONNECTOR, "SearchSinkConnector");
    assertThat(findings(written.translated(_ -> false)))
        .contains("a tombstone deletes its document", "infers field types");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          connection.url=a:9200,https://b:9200 | connection.url=https://a:9200
          connection.url=${env:URL}            | connection.url=${env:URL}
          behavior.on.malformed.documents=warn | errors.deadletterqueue.topic.name=a-errors
          drop.invalid.message=true            | errors.tolerance=all
          type.name=_doc~batch.size=5          | topics=t
          elastic.https.ssl.truststore.type=PEM~elastic.https.ssl.truststore.location=/ca | connection.ca.file=/ca
          """)
  void settingsOfConfluentsConnectorAreMapped(String given, String expected) {
    Pipeline pipeline = translated(ELASTICSEARCH + given);
    assertThat(pipeline.errors()).isEmpty();
    assertThat(settings(pipeline)).containsEntry(expected.split("=")[0], expected.split("=")[1]);
  }

  @ParameterizedTest
  @CsvSource({
    "topic.key.ignore=t",
    "data.stream.type=logs",
    "external.version.header=v",
    "proxy.host=p",
    "compact.map.entries=false",
    "elastic.security.protocol=SSL~connection.url=http://a",
    "elastic.https.ssl.keystore.location=/k",
    "topic.index.map=t:i"
  })
  void aSettingThatWouldChangeDocumentsOrSecurityIsRejected(String given) {
    for (String head : Set.of(ELASTICSEARCH, "connector.class=SearchSink~topics=t~")) {
      assertThat(translated(head + given).errors())
          .singleElement()
          .extracting(Finding::line)
          .isEqualTo(3);
    }
  }

  @Test
  void aNameThatDiffersFromTheFilesIsOnlyAWarning() {
    Pipeline pipeline = translated("name=inventory-connector");
    assertThat(findings(pipeline))
        .contains(":1: warning: the pipeline is named 'a' after its file");
    assertThat(settings(pipeline)).containsEntry("name", "a");
  }

  private static Pipeline translated(String text) {
    return new Pipeline(new PipelineFile("", "a.properties", text.replace('~', '\n')))
        .translated(_ -> false);
  }

  private static Map<String, String> settings(Pipeline pipeline) {
    return ConnectorSettings.of(pipeline, new WorkerGroup("connect"), Set.of());
  }

  private static String findings(Pipeline pipeline) {
    return pipeline.findings().stream()
        .map(each -> each.in("a.properties"))
        .collect(Collectors.joining("\n"));
  }
}
