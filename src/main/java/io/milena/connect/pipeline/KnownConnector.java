package io.milena.connect.pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A connector that can be referred to by a short name.
 *
 * @param coordinates space-separated Maven coordinates, each GROUP:ARTIFACT:VERSION, followed by
 *     :TYPE:CLASSIFIER for an archive of jars; empty for a connector that is built into the worker
 * @param classes the simple names of its connector classes
 */
public record KnownConnector(
    String name, String purpose, String coordinates, String licences, List<String> classes) {

  private static final String APACHE = "Apache-2.0";

  /** All known connectors, in display order. */
  public static final List<KnownConnector> ALL =
      List.of(
          new KnownConnector(
              "debezium-mariadb",
              "changes from MariaDB",
              debezium("mariadb", "3.8.0"),
              APACHE + "; its driver LGPL-2.1",
              List.of("MariaDbConnector")),
          new KnownConnector(
              "debezium-mysql",
              "changes from MySQL",
              debezium("mysql", "3.8.0"),
              APACHE + "; its driver GPL-2.0 with the FOSS exception",
              List.of("MySqlConnector")),
          new KnownConnector(
              "debezium-postgres",
              "changes from PostgreSQL",
              debezium("postgres", "3.8.0"),
              APACHE + "; its driver BSD-2-Clause",
              List.of("PostgresConnector")),
          new KnownConnector(
              "debezium-sqlserver",
              "changes from SQL Server",
              debezium("sqlserver", "3.6.1"),
              APACHE + "; its driver MIT",
              List.of("SqlServerConnector")),
          new KnownConnector(
              "debezium-mongodb",
              "changes from MongoDB",
              debezium("mongodb", "3.8.0"),
              APACHE,
              List.of("MongoDbConnector")),
          new KnownConnector(
              "jdbc",
              "into tables of SQL databases",
              "io.debezium:debezium-connector-jdbc:3.6.0.Final:tar.gz:plugin",
              APACHE + "; drivers under their vendors' licenses",
              List.of("JdbcSinkConnector")),
          new KnownConnector(
              "mongodb",
              "from and into MongoDB",
              "org.mongodb.kafka:mongo-kafka-connect:2.0.1",
              APACHE,
              List.of("MongoSourceConnector", "MongoSinkConnector")),
          new KnownConnector(
              "iceberg",
              "into Apache Iceberg tables",
              iceberg(),
              APACHE,
              List.of("IcebergSinkConnector")),
          new KnownConnector(
              "files",
              "lines from and into a file",
              // StandaloneWorkerIT uses it as its connector that was built before Kafka 4.4.
              "org.apache.kafka:connect-file:4.3.2",
              APACHE,
              List.of("FileStreamSourceConnector", "FileStreamSinkConnector")),
          new KnownConnector(
              "mirror-maker",
              "topics from another cluster",
              "org.apache.kafka:connect-mirror:4.4.0",
              APACHE,
              List.of(
                  "MirrorSourceConnector",
                  "MirrorCheckpointConnector",
                  "MirrorHeartbeatConnector")),
          new KnownConnector(
              "search",
              "into Elasticsearch or OpenSearch",
              "",
              APACHE,
              List.of("SearchSinkConnector")));

  private static String debezium(String database, String version) {
    return "io.debezium:debezium-connector-" + database + ":" + version + ".Final";
  }

  /**
   * Returns the Iceberg artifacts. The connector also needs separate libraries for file formats and
   * storage.
   */
  private static String iceberg() {
    return Stream.concat(
            Stream.of(
                    "kafka-connect",
                    "kafka-connect-transforms",
                    "parquet",
                    "orc",
                    "aws",
                    "aws-bundle")
                .map("org.apache.iceberg:iceberg-%s:1.12.0"::formatted),
            Stream.of("api", "runtime").map("org.apache.hadoop:hadoop-client-%s:3.5.0"::formatted))
        .collect(Collectors.joining(" "));
  }

  /** Returns the connector with the given short name. */
  public static Optional<KnownConnector> named(String name) {
    return ALL.stream().filter(each -> each.name.equals(name)).findFirst();
  }

  /** Returns the connector that provides a class, given in any form that Connect accepts. */
  public static Optional<KnownConnector> ofClass(String className) {
    String simple = simpleName(className);
    return ALL.stream()
        .filter(
            each -> each.classes.contains(simple) || each.classes.contains(simple + "Connector"))
        .findFirst();
  }

  /** Returns a class name without its package. */
  public static String simpleName(String className) {
    return className.substring(className.lastIndexOf('.') + 1);
  }

  /**
   * Returns the coordinates for another release of the connector. Libraries with the same group ID
   * get that release's version too.
   */
  public String coordinatesWith(String release) {
    List<String> parts = List.of(release.split(":"));
    Stream<String> libraries =
        Stream.of(coordinates.split(" "))
            .skip(1)
            .map(each ->
                each.startsWith(parts.getFirst() + ":")
                    ? each.replaceFirst("[^:]+$", parts.get(2))
                    : each);
    return Stream.concat(Stream.of(release), libraries).collect(Collectors.joining(" "));
  }

  /** Returns an example pipeline in properties format. */
  public String example() {
    try (InputStream text = KnownConnector.class.getResourceAsStream(name + ".properties")) {
      return new String(requireNonNull(text, name).readAllBytes(), UTF_8);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
