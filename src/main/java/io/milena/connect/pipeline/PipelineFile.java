package io.milena.connect.pipeline;

import io.milena.common.files.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The unparsed text of a pipeline.
 *
 * @param directory the absolute path of the directory that it was read from, or empty if it was
 *     submitted through a form
 * @param fileName the pipeline's name followed by {@code .properties} or {@code .json}
 */
public record PipelineFile(String directory, String fileName, String text) {

  /** The maximum size of a pipeline file, in bytes. */
  public static final int BYTES_MAX = 256 * 1024;

  /**
   * The file names to read. Unsupported formats that users may try are included, so that they are
   * rejected with an error instead of being ignored.
   */
  private static final Pattern NAMES =
      Pattern.compile("(?i)[^.#].*\\.(properties|json|conf|ya?ml)");

  /** Returns the name of the pipeline, which is also the name of its connector. */
  public String name() {
    return fileName.replaceFirst("\\.[^.]*$", "");
  }

  /** Reads one file, or all pipeline files in a directory in name order. */
  public static List<PipelineFile> read(Path path) throws IOException {
    if (!Files.isDirectory(path)) {
      return List.of(readOne(path));
    }
    List<PipelineFile> files = new ArrayList<>();
    try (Stream<Path> all = Files.list(path)) {
      for (Path each : all.sorted().toList()) {
        if (NAMES.matcher(each.getFileName().toString()).matches()) {
          files.add(readOne(each));
        }
      }
    }
    return files.stream().filter(file -> files.stream().noneMatch(file::hasSecretsOf)).toList();
  }

  /**
   * Checks whether this file holds the secrets of another. If it were treated as a pipeline, it
   * would be sent through the cluster.
   */
  private boolean hasSecretsOf(PipelineFile other) {
    return !text.contains(Pipeline.CONNECTOR)
        && Pattern.compile("\\$\\{file:([^:}]*/)?" + Pattern.quote(fileName) + ":")
            .matcher(other.text)
            .find();
  }

  /** Returns a path in the form that {@link #directory} uses. */
  public static String nameOf(Path directory) {
    return directory.toAbsolutePath().normalize().toString();
  }

  private static PipelineFile readOne(Path file) throws IOException {
    if (Files.size(file) > BYTES_MAX) {
      throw new IOException(
          "%s is too large for a pipeline file: the limit is %d bytes".formatted(file, BYTES_MAX));
    }
    return new PipelineFile(
        nameOf(file.resolve("..")), file.getFileName().toString(), TextFile.read(file));
  }
}
