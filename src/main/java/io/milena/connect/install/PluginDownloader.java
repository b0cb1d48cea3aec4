package io.milena.connect.install;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import eu.maveniverse.maven.mima.context.Context;
import eu.maveniverse.maven.mima.context.ContextOverrides;
import eu.maveniverse.maven.mima.context.Runtimes;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.ArchiveEntry;
import org.apache.commons.compress.archivers.ArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.zip.ZipArchiveInputStream;
import org.eclipse.aether.DefaultRepositorySystemSession;
import org.eclipse.aether.RepositoryException;
import org.eclipse.aether.artifact.Artifact;
import org.eclipse.aether.artifact.DefaultArtifact;
import org.eclipse.aether.collection.CollectRequest;
import org.eclipse.aether.graph.Dependency;
import org.eclipse.aether.graph.Exclusion;
import org.eclipse.aether.resolution.ArtifactRequest;
import org.eclipse.aether.resolution.ArtifactResult;
import org.eclipse.aether.resolution.DependencyRequest;
import org.eclipse.aether.transfer.AbstractTransferListener;
import org.eclipse.aether.transfer.ArtifactTransferException;
import org.eclipse.aether.transfer.TransferEvent;
import org.eclipse.aether.util.artifact.JavaScopes;
import org.eclipse.aether.util.filter.DependencyFilterUtils;
import org.eclipse.aether.util.repository.SimpleArtifactDescriptorPolicy;
import org.slf4j.LoggerFactory;

/**
 * Downloads the jars of a plugin, or of the SQL server, with Maven Resolver. It needs no Maven
 * installation, but uses the mirrors, proxies, credentials and local repository in {@code
 * ~/.m2/settings.xml}. A download with a missing or wrong checksum is rejected.
 */
public final class PluginDownloader {

  /** The libraries that the worker provides, which plugins must not duplicate. */
  private static final List<Exclusion> PROVIDED_BY_WORKER =
      Stream.of(
              "org.slf4j:*",
              "ch.qos.logback:*",
              "org.apache.kafka:kafka-clients",
              "org.apache.kafka:connect-api",
              "org.apache.kafka:connect-runtime",
              "org.apache.kafka:connect-json",
              "org.apache.kafka:connect-transforms")
          .map(name -> name.split(":"))
          .map(parts -> new Exclusion(parts[0], parts[1], "*", "*"))
          .toList();

  /** Matches the jars in an archive that the worker does not provide. */
  private static final Pattern PLUGIN_JAR =
      Pattern.compile(
          "(?!slf4j-|logback-|kafka-clients-|connect-(api|runtime|json|transforms)-).*\\.jar");

  /** Downloads of at least this size are reported, so that a long installation shows progress. */
  private static final long REPORTED_BYTES = 1_000_000;

  private PluginDownloader() {}

  /**
   * Downloads into the directory that is the first argument. The other arguments are coordinates.
   * Progress is printed to standard error. After a failure, the reason is printed to standard
   * output and the exit status is 1.
   */
  public static void main(String[] arguments) {
    ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.OFF);
    Path directory = Path.of(arguments[0]);
    ContextOverrides.Builder settings =
        ContextOverrides.create().withUserSettings(true).transferListener(new Progress());
    Path home = Path.of(System.getProperty("user.home"));
    if (!Files.isWritable(home) && !Files.isDirectory(home.resolve(".m2"))) {
      // Service accounts and containers often have no home directory.
      settings.withLocalRepositoryOverride(directory.resolveSibling("repository"));
    }
    try {
      SystemTrust.install();
      download(List.of(arguments).subList(1, arguments.length), directory, settings);
    } catch (IOException | GeneralSecurityException | RepositoryException failure) {
      System.out.println(describe(failure));
      System.exit(1);
    }
  }

  /**
   * Copies artifacts into a directory.
   *
   * @param coordinates each either GROUP:ARTIFACT:VERSION, which stands for a jar and its runtime
   *     dependencies, GROUP:ARTIFACT:VERSION:jar, which stands for the jar alone, or
   *     GROUP:ARTIFACT:VERSION:TYPE[:CLASSIFIER], which stands for the jars in a zip or tar.gz
   *     archive
   * @return the jars and archives that were downloaded, including the dependencies
   */
  public static List<Artifact> download(
      List<String> coordinates, Path directory, ContextOverrides.Builder settings)
      throws IOException, RepositoryException {
    settings
        .checksumPolicy(ContextOverrides.ChecksumPolicy.FAIL)
        // Otherwise an artifact that was missing once would be reported as missing for a day.
        .snapshotUpdatePolicy(ContextOverrides.SnapshotUpdatePolicy.ALWAYS);
    try (Context maven = Runtimes.INSTANCE.getRuntime().create(settings.build())) {
      List<Dependency> jars = new ArrayList<>();
      List<ArtifactRequest> singleJars = new ArrayList<>();
      List<Artifact> downloaded = new ArrayList<>();
      for (String each : coordinates) {
        String[] parts = each.split(":");
        String type = parts.length > 3 ? parts[3] : "jar";
        String classifier = parts.length > 4 ? parts[4] : "";
        Artifact artifact = new DefaultArtifact(parts[0], parts[1], classifier, type, parts[2]);
        ArtifactRequest request = new ArtifactRequest(artifact, maven.remoteRepositories(), null);
        if (parts.length == 3) {
          jars.add(new Dependency(artifact, JavaScopes.RUNTIME, false, PROVIDED_BY_WORKER));
        } else if (type.equals("jar")) {
          singleJars.add(request);
        } else {
          Artifact archive =
              maven
                  .repositorySystem()
                  .resolveArtifact(maven.repositorySystemSession(), request)
                  .getArtifact();
          extractJars(archive, directory);
          downloaded.add(archive);
        }
      }
      List<ArtifactResult> results = new ArrayList<>(resolveWithDependencies(maven, jars));
      results.addAll(
          maven.repositorySystem().resolveArtifacts(maven.repositorySystemSession(), singleJars));
      copy(results, directory);
      results.forEach(result -> downloaded.add(result.getArtifact()));
      return downloaded;
    }
  }

  private static List<ArtifactResult> resolveWithDependencies(Context maven, List<Dependency> jars)
      throws RepositoryException {
    DefaultRepositorySystemSession session =
        new DefaultRepositorySystemSession(maven.repositorySystemSession());
    // By default, a jar whose POM is missing would be installed without its dependencies.
    session.setArtifactDescriptorPolicy(
        new SimpleArtifactDescriptorPolicy(/* ignoreMissing= */ false, /* ignoreInvalid= */ false));
    DependencyRequest request =
        new DependencyRequest(
            new CollectRequest(jars, List.of(), maven.remoteRepositories()),
            DependencyFilterUtils.classpathFilter(JavaScopes.RUNTIME));
    return maven.repositorySystem().resolveDependencies(session, request).getArtifactResults();
  }

  private static void copy(List<ArtifactResult> results, Path directory) throws IOException {
    for (ArtifactResult result : results) {
      Artifact artifact = result.getArtifact();
      // Artifacts of different groups can have the same file name.
      Files.copy(
          artifact.getFile().toPath(),
          directory.resolve(artifact.getGroupId() + "." + artifact.getFile().getName()),
          StandardCopyOption.REPLACE_EXISTING);
    }
  }

  private static void extractJars(Artifact archive, Path directory) throws IOException {
    try (InputStream file =
            new BufferedInputStream(Files.newInputStream(archive.getFile().toPath()));
        ArchiveInputStream<?> entries =
            archive.getExtension().equals("zip")
                ? new ZipArchiveInputStream(file, "UTF-8", true, true)
                : new TarArchiveInputStream(new GZIPInputStream(file))) {
      for (ArchiveEntry entry; (entry = entries.getNextEntry()) != null; ) {
        // Only the file name is used, so no entry can be written outside the directory.
        String name = entry.getName().replaceFirst("(?s).*[/\\\\]", "");
        if (PLUGIN_JAR.matcher(name).matches()) {
          Files.copy(entries, directory.resolve(name), StandardCopyOption.REPLACE_EXISTING);
        }
      }
    }
  }

  /** Returns the innermost message that names an artifact, which also includes the cause. */
  static String describe(Exception failure) {
    String description = failure.toString();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof ArtifactTransferException transfer) {
        return String.valueOf(transfer.getMessage());
      } else if (cause instanceof RepositoryException) {
        description = String.valueOf(cause.getMessage());
      }
    }
    return description;
  }

  private static final class Progress extends AbstractTransferListener {
    @Override
    public void transferStarted(TransferEvent event) {
      long bytes = event.getResource().getContentLength();
      if (bytes >= REPORTED_BYTES) {
        System.err.printf(
            "  downloading %s (%d MB)%n",
            Path.of(event.getResource().getResourceName()).getFileName(),
            Math.ceilDiv(bytes, 1_000_000));
      }
    }
  }
}
