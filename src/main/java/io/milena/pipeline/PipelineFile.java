package io.milena.pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A pipeline as somebody wrote it.
 *
 * @param directory absolute, where it was read; empty for one from a form
 * @param fileName the pipeline's name, then {@code .properties} or {@code .json}
 */
public record PipelineFile(String directory, String fileName, String text) {

  /** Of a file. */
  public static final int BYTES_MAX = 256 * 1024;

  /** With what people may take for pipelines: those are refused aloud, not passed over. */
  private static final Pattern NAMES = Pattern.compile("[^.#].*\\.(properties|json|conf|ya?ml)");

  /** The name of the pipeline, which is that of its connector. */
  public String name() {
    return fileName.replaceFirst("\\.[^.]*$", "");
  }

  /** Reads a file, or the pipelines in a directory in the order of their names. */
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

  /** Taken for a pipeline, it would be sent through the cluster. */
  private boolean hasSecretsOf(PipelineFile other) {
    return !text.contains(Pipeline.CONNECTOR)
        && Pattern.compile("\\$\\{file:([^:}]*/)?" + Pattern.quote(fileName) + ":")
            .matcher(other.text)
            .find();
  }

  /** How a directory is named in {@link #directory}. */
  public static String nameOf(Path directory) {
    return directory.toAbsolutePath().normalize().toString();
  }

  private static PipelineFile readOne(Path file) throws IOException {
    if (Files.size(file) > BYTES_MAX) {
      throw new IOException(
          "%s is no pipeline: it has more than %d bytes".formatted(file, BYTES_MAX));
    }
    return new PipelineFile(
        nameOf(file.resolve("..")),
        file.getFileName().toString(),
        // Editors on Windows begin with a byte order mark.
        new String(Files.readAllBytes(file), UTF_8).replaceFirst("^\\uFEFF", ""));
  }
}
