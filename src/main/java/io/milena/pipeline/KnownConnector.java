package io.milena.pipeline;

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
 * A connector that has a short name.
 *
 * @param coordinates GROUP:ARTIFACT:VERSION for Maven, then :TYPE:CLASSIFIER if it is an archive of
 *     jars; of several, with spaces between them; empty for what every worker has
 * @param classes the simple names of its connectors
 */
public record KnownConnector(
    String name, String purpose, String coordinates, String licences, List<String> classes) {

  private static final String APACHE = "Apache-2.0";

  /** In the order in which they are shown. */
  public static final List<KnownConnector> ALL =
      List.of(
          new KnownConnector(
              "debezium-mariadb",
              "changes from MariaDB",
              debezium("mariadb", "3.7.1"),
              APACHE + "; its driver LGPL-2.1",
              List.of("MariaDbConnector")),
          new KnownConnector(
              "debezium-mysql",
              "changes from MySQL",
              debezium("mysql", "3.7.1"),
              APACHE + "; its driver GPL-2.0 with the FOSS exception",
              List.of("MySqlConnector")),
          new KnownConnector(
              "debezium-postgres",
              "changes from PostgreSQL",
              debezium("postgres", "3.7.1"),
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
              debezium("mongodb", "3.6.1"),
              APACHE,
              List.of("MongoDbConnector")),
          new KnownConnector(
              "jdbc",
              "into tables of SQL databases",
              "io.debezium:debezium-connector-jdbc:3.6.0.Final:tar.gz:plugin",
              APACHE + "; drivers under their makers' terms",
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
              "org.apache.kafka:connect-file:4.3.1",
              APACHE,
              List.of("FileStreamSourceConnector", "FileStreamSinkConnector")),
          new KnownConnector(
              "mirror-maker",
              "topics from another cluster",
              "org.apache.kafka:connect-mirror:4.3.1",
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

  /** The connector alone writes nothing: formats and storage are libraries of their own. */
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

  /** The one of this short name. */
  public static Optional<KnownConnector> named(String name) {
    return ALL.stream().filter(each -> each.name.equals(name)).findFirst();
  }

  /** The one that has a class, named in any way that Connect takes. */
  public static Optional<KnownConnector> ofClass(String className) {
    String simple = simpleName(className);
    return ALL.stream()
        .filter(
            each -> each.classes.contains(simple) || each.classes.contains(simple + "Connector"))
        .findFirst();
  }

  /** A class's name without its package. */
  public static String simpleName(String className) {
    return className.substring(className.lastIndexOf('.') + 1);
  }

  /**
   * Its coordinates with another release of the connector, whose version its maker's libraries
   * take.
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

  /** A pipeline to begin with, as a properties file. */
  public String example() {
    try (InputStream text = KnownConnector.class.getResourceAsStream(name + ".properties")) {
      return new String(requireNonNull(text, name).readAllBytes(), UTF_8);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
