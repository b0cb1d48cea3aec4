package io.milena.apply;

import io.milena.apply.plan.Export;
import io.milena.apply.plan.InternalTopics;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.common.notation.Utf8;
import io.milena.connect.cli.local.GroupOption;
import io.milena.connect.pipeline.WorkerGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Writes the files for which {@code apply} finds no difference. */
@Command(
    name = "export",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Write the cluster's topics, schemas, users and more as files for 'apply'.",
      "Passwords become references to environment variables. Records are not exported."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena export cluster"})
public final class ExportCommand implements Callable<Integer> {

  @Parameters(paramLabel = "DIR", description = "A directory that is new, or has no declarations.")
  private Path path = Path.of("");

  @Option(
      names = "--service",
      paramLabel = "ID",
      description = "The ksql.service.id whose SQL is exported. Required if there are several.")
  private @Nullable String service;

  @Mixin private GroupOption group = new GroupOption();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException {
    requireEmpty();
    Map<String, String> files = new TreeMap<>();
    try (Admin admin = connection.admin()) {
      ClusterReader cluster = new ClusterReader(connection, admin);
      cluster.topics(topic -> !InternalTopics.contains(topic, cluster.actual));
      cluster.subjects(_ -> true, Map.of());
      cluster.users();
      var _ = cluster.acls();
      cluster.quotas();
      cluster.groups(Set.of());
      cluster.links(false);
      files.putAll(DeclarationWriter.files(Export.of(cluster.actual)));
      Pipelines.groups(cluster.actual).forEach(each -> addPipelines(each, files));
      addSql(SqlCatalog.services(cluster.actual), files);
    }
    if (files.isEmpty()) {
      files.put("topics.yaml", "topics: {}\n");
    }
    write(files, path);
    output.either(
        "exported: %d file(s) in %s".formatted(files.size(), path),
        Output.object().put("directory", path.toString()).putPOJO("files", files.keySet()));
    return ExitCode.OK;
  }

  /** Writes new files, by their paths relative to a directory. */
  static void write(Map<String, String> files, Path directory) throws IOException {
    for (Map.Entry<String, String> file : files.entrySet()) {
      Path target = directory.resolve(file.getKey());
      Files.createDirectories(target.toAbsolutePath().getParent());
      Files.writeString(target, file.getValue(), StandardOpenOption.CREATE_NEW);
    }
  }

  /** Files of an earlier export would declare what has been deleted since. */
  private void requireEmpty() throws IOException {
    if (Files.exists(path)) {
      try (Stream<Path> entries = Files.isDirectory(path) ? Files.list(path) : Stream.of(path)) {
        if (!entries.allMatch(entry -> !entry.equals(path) && Directory.isIgnored(entry))) {
          throw new CliException(
              ExitCode.CONFLICT,
              path + " already has files: export to a new directory, and compare the two");
        }
      }
    }
  }

  private void addPipelines(WorkerGroup found, Map<String, String> files) {
    String skipped =
        Utf8.printable("the pipelines of group '%s' are not exported: ".formatted(found.name()));
    if (!found.equals(group.group())) {
      output.warning(skipped + "select it with --group");
      return;
    }
    try {
      files.putAll(new Pipelines(group, connection, List.of()).export(output::warning));
    } catch (CliException failure) {
      if (failure.exitCode() != ExitCode.UNREACHABLE) {
        throw failure;
      }
      output.warning(skipped + failure.getMessage());
    }
  }

  private void addSql(List<String> services, Map<String, String> files) {
    if (service == null ? services.size() > 1 : !services.contains(service)) {
      throw CliException.usage(
          "specify --service with one of the cluster's SQL services: " + services);
    }
    if (!services.isEmpty()) {
      String script =
          SqlCatalog.read(connection, Objects.requireNonNullElse(service, services.getFirst()))
              .script();
      if (!script.isEmpty()) {
        files.put(Directory.SQL + "/statements.sql", script);
      }
    }
  }
}
