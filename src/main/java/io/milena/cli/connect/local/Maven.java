package io.milena.cli.connect.local;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.connect.pipeline.Causes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Downloads jars with the user's Maven installation, so that its mirrors, proxies and credentials
 * apply.
 */
final class Maven {

  private static final Pattern COORDINATES =
      Pattern.compile("(\\w[\\w.-]*):(\\w[\\w.-]*):(\\w[\\w.+-]*)(:(zip|tar\\.gz)(:[\\w-]+)?)?");
  private static final String PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.9.0:";

  /** The libraries that the worker provides, which plugins must not duplicate. */
  private static final List<String> PROVIDED_BY_WORKER =
      List.of(
          "org.slf4j:*",
          "ch.qos.logback:*",
          "org.apache.kafka:kafka-clients",
          "org.apache.kafka:connect-api",
          "org.apache.kafka:connect-runtime",
          "org.apache.kafka:connect-json",
          "org.apache.kafka:connect-transforms");

  /** Matches the jars in an archive that the worker does not provide. */
  private static final Pattern OWN_JAR =
      Pattern.compile(
          "(?!slf4j-|logback-|kafka-clients-|connect-(api|runtime|json|transforms)-).*\\.jar");

  private Maven() {}

  /**
   * Parses GROUP:ARTIFACT:VERSION into groups 1 to 3. For an archive, group 4 holds the type and
   * classifier.
   */
  static MatchResult parse(String coordinates) {
    Matcher parts = COORDINATES.matcher(coordinates);
    if (!parts.matches()) {
      throw CliException.usage("'%s' is not GROUP:ARTIFACT:VERSION".formatted(coordinates));
    }
    return parts;
  }

  /**
   * Downloads artifacts and their dependencies into a directory. Its parent is used for Maven's
   * working files.
   */
  static void fetch(List<String> coordinates, Path into) throws IOException, InterruptedException {
    Files.createDirectories(into);
    List<String> jars = coordinates.stream().filter(each -> parse(each).group(4) == null).toList();
    Path project = Files.writeString(into.resolveSibling("pom.xml"), project(jars));
    for (String archive : coordinates.stream().filter(each -> !jars.contains(each)).toList()) {
      Path unpacked = into.resolveSibling("unpacked");
      run(
          project,
          List.of(archive),
          PLUGIN + "unpack",
          "-Dartifact=" + archive,
          "-DoutputDirectory=" + unpacked);
      try (Stream<Path> files = Files.walk(unpacked)) {
        for (Path jar :
            files
                .filter(file -> OWN_JAR.matcher(file.getFileName().toString()).matches())
                .toList()) {
          Files.move(jar, into.resolve(jar.getFileName()), StandardCopyOption.REPLACE_EXISTING);
        }
      }
    }
    if (!jars.isEmpty()) {
      run(
          project,
          jars,
          PLUGIN + "copy-dependencies",
          "-DincludeScope=runtime",
          "-Dmdep.prependGroupId",
          "-DoutputDirectory=" + into);
    }
  }

  private static void run(Path project, List<String> coordinates, String... goal)
      throws IOException, InterruptedException {
    ProcessBuilder maven =
        new ProcessBuilder("mvn", "-B", "-q", "--strict-checksums", "-f", project.toString())
            .redirectErrorStream(true);
    maven.command().addAll(List.of(goal));
    maven
        .environment()
        .merge("MAVEN_OPTS", "-XX:TieredStopAtLevel=1", (theirs, ours) -> ours + " " + theirs);
    Process process;
    try {
      process = maven.start();
    } catch (IOException missing) {
      throw new CliException(
          ExitCode.FAILURE,
          "Maven is required to download connectors but was not found: install it, for example the"
              + " package maven",
          missing);
    }
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.waitFor() != 0) {
      String reason =
          output
              .lines()
              .filter(line -> line.contains("ERROR"))
              .takeWhile(line -> !line.contains("To see the full"))
              .map(line -> line.replaceFirst(".*?ERROR] *", ""))
              .collect(Collectors.joining(" "))
              .replaceFirst(".*local:plugin:jar:1:?", "")
              .replace("-> [Help 1]", "")
              .strip();
      throw new CliException(
          ExitCode.FAILURE,
          "Maven cannot fetch %s: %s"
              .formatted(
                  String.join(" ", coordinates),
                  Causes.shortened(reason.isEmpty() ? output : reason, 600)));
    }
  }

  private static String project(List<String> coordinates) {
    String exclusions =
        PROVIDED_BY_WORKER.stream()
            .map(each -> each.split(":"))
            .map(parts ->
                "<exclusion><groupId>%s</groupId><artifactId>%s</artifactId></exclusion>"
                    .formatted(parts[0], parts[1]))
            .collect(Collectors.joining());
    String dependencies =
        coordinates.stream()
            .map(Maven::parse)
            .map(parts ->
                """
                <dependency>
                  <groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version>
                  <exclusions>%s</exclusions>
                </dependency>
                """
                    .formatted(parts.group(1), parts.group(2), parts.group(3), exclusions))
            .collect(Collectors.joining());
    return """
    <project>
      <modelVersion>4.0.0</modelVersion>
      <groupId>local</groupId><artifactId>plugin</artifactId><version>1</version>
      <dependencies>%s</dependencies>
    </project>
    """
        .formatted(dependencies);
  }
}
