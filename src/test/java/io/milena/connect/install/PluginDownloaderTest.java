package io.milena.connect.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchException;

import eu.maveniverse.maven.mima.context.ContextOverrides;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Downloads from a repository in a directory, which a settings file configures as a mirror. */
class PluginDownloaderTest {

  @TempDir Path directory;

  @Test
  void downloadsRuntimeDependenciesExceptThoseOfTheWorker() throws Exception {
    publishJar(
        "plugin",
        dependency("acme", "driver", "runtime")
            + dependency("acme", "mocks", "test")
            + dependency("org.apache.kafka", "connect-api", "compile"));
    publishJar("driver", dependency("acme", "codec", "compile"));
    publishJar("codec", "");

    assertThat(download("acme:plugin:1"))
        .containsExactlyInAnyOrder("acme.plugin-1.jar", "acme.driver-1.jar", "acme.codec-1.jar");
  }

  @Test
  void downloadsJarWithoutItsDependenciesIfItsTypeIsSpecified() throws Exception {
    publishJar("library", dependency("acme", "missing", "compile"));

    assertThat(download("acme:library:1:jar")).containsExactly("acme.library-1.jar");
  }

  @Test
  void extractsOnlyThePluginsJarsAndKeepsThemInTheDirectory() throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
      for (String name : List.of("lib/a.jar", "../b.jar", "lib/slf4j-api-2.jar", "README")) {
        zip.putNextEntry(new ZipEntry(name));
      }
    }
    publish("plugin", "-all.zip", bytes.toByteArray());

    assertThat(download("acme:plugin:1:zip:all")).containsExactlyInAnyOrder("a.jar", "b.jar");
  }

  @Test
  void rejectsJarWithWrongChecksum() throws Exception {
    Files.writeString(publishJar("plugin", ""), "modified");

    assertThat(failureOf("acme:plugin:1")).contains("acme:plugin:jar:1", "Checksum");
  }

  @Test
  void rejectsJarWhoseDependenciesAreUnknown() throws Exception {
    publish("plugin", ".jar", new byte[1]);

    assertThat(failureOf("acme:plugin:1")).contains("acme:plugin:pom:1");
  }

  @Test
  void namesMissingDependencyAndFindsItOnceItIsPublished() throws Exception {
    publishJar("plugin", dependency("acme", "driver", "compile"));
    assertThat(failureOf("acme:plugin:1")).contains("Could not find artifact acme:driver");

    publishJar("driver", "");
    assertThat(download("acme:plugin:1")).hasSize(2);
  }

  private String failureOf(String coordinates) {
    return PluginDownloader.describe(catchException(() -> download(coordinates)));
  }

  private String[] download(String coordinates) throws Exception {
    Path settings =
        Files.writeString(
            directory.resolve("settings.xml"),
            """
            <settings>
              <localRepository>%s</localRepository>
              <mirrors><mirror><id>test</id><mirrorOf>*</mirrorOf><url>%s</url></mirror></mirrors>
            </settings>
            """
                .formatted(directory.resolve("local"), directory.resolve("remote").toUri()));
    Path jars = Files.createDirectories(directory.resolve("jars"));
    PluginDownloader.download(
        List.of(coordinates),
        jars,
        ContextOverrides.create().withUserSettings(true).withUserSettingsXmlOverride(settings));
    return jars.toFile().list();
  }

  private static String dependency(String group, String artifact, String scope) {
    return """
    <dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>1</version>
    <scope>%s</scope></dependency>
    """
        .formatted(group, artifact, scope);
  }

  private Path publishJar(String artifact, String dependencies) throws Exception {
    String pom =
        """
        <project><modelVersion>4.0.0</modelVersion>
        <groupId>acme</groupId><artifactId>%s</artifactId><version>1</version>
        <dependencies>%s</dependencies></project>
        """
            .formatted(artifact, dependencies);
    publish(artifact, ".pom", pom.getBytes(UTF_8));
    return publish(artifact, ".jar", artifact.getBytes(UTF_8));
  }

  private Path publish(String artifact, String suffix, byte[] content) throws Exception {
    Path file =
        Files.createDirectories(directory.resolve("remote/acme/" + artifact + "/1"))
            .resolve(artifact + "-1" + suffix);
    Files.writeString(
        Path.of(file + ".sha1"),
        HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(content)));
    return Files.write(file, content);
  }
}
