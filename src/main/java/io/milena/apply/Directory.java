package io.milena.apply;

import io.milena.apply.plan.Declared;
import io.milena.apply.plan.Kind;
import io.milena.cli.CliException;
import io.milena.cli.Failures;
import io.milena.common.files.TextFile;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.sql.cli.ScriptFiles;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The content of a directory, which is read once. Every file is a declaration, is named by one, or
 * is an error. Only hidden files and Markdown are ignored.
 *
 * @param pipelines the files in {@code pipelines}
 * @param sql the files in {@code sql}
 */
record Directory(
    Declared declared,
    Map<String, Password> passwords,
    List<PipelineFile> pipelines,
    ScriptFiles sql) {

  static final String PIPELINES = "pipelines";
  static final String SQL = "sql";

  /** Reads a directory, and throws a {@link CliException} with all problems that it finds. */
  static Directory read(Path root) throws IOException {
    if (!Files.isDirectory(root)) {
      throw CliException.usage(
          root + " is not a directory: specify one with YAML files, as 'bin/milena export' writes");
    }
    Path pipelines = root.resolve(PIPELINES);
    DeclarationReader reader = new DeclarationReader();
    List<Path> scripts = new ArrayList<>();
    List<Path> others = new ArrayList<>();
    for (Path file : files(root)) {
      String name = file.getFileName().toString();
      if (pipelines.equals(file.getParent()) && name.matches("[^#].*\\.(properties|json)")) {
        continue; // The rules of 'connect apply' read these.
      }
      if (file.startsWith(root.resolve(SQL)) && name.endsWith(".sql")) {
        scripts.add(file);
      } else if (!file.startsWith(pipelines) && name.matches("(?i).*\\.ya?ml")) {
        try {
          reader.read(file, TextFile.read(file));
        } catch (IOException unreadable) {
          reader.errors.add(Failures.reason(unreadable));
        }
      } else {
        others.add(file);
      }
    }
    // After an error, the files that its declaration names are not known.
    if (reader.errors.isEmpty()) {
      others.stream()
          .filter(file -> !reader.referenced.contains(file.toAbsolutePath().normalize()))
          .forEach(file ->
              reader.errors.add(
                  file
                      + " would not be applied, because it is not *.yaml, pipelines/*.properties,"
                      + " pipelines/*.json, sql/*.sql or a file that a declaration names: declare,"
                      + " rename or remove it"));
    }
    Report.requireNone(reader.errors);
    if (Files.isDirectory(pipelines)) {
      reader.declared.kinds().add(Kind.PIPELINE);
    }
    if (reader.declared.kinds().isEmpty() && scripts.isEmpty()) {
      throw CliException.usage(
          root + " declares nothing: check the path, or create the files with 'bin/milena export'");
    }
    return new Directory(
        reader.declared,
        reader.passwords,
        Files.isDirectory(pipelines)
            ? PipelineFile.read(pipelines).stream().map(Pipelines::withDecodedName).toList()
            : List.of(),
        new ScriptFiles(scripts));
  }

  /** Follows links, as in a mounted ConfigMap, and fails at a loop. */
  private static List<Path> files(Path root) throws IOException {
    List<Path> files = new ArrayList<>();
    Files.walkFileTree(
        root,
        Set.of(FileVisitOption.FOLLOW_LINKS),
        Integer.MAX_VALUE,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return !directory.equals(root) && isIgnored(directory)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (!isIgnored(file)) {
              files.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return files.stream().sorted().toList();
  }

  /** Returns whether a file belongs to the repository instead of the cluster. */
  static boolean isIgnored(Path file) {
    return file.getFileName().toString().matches("\\..*|.*\\.md|LICENSE|CODEOWNERS");
  }
}
