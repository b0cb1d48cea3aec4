package io.milena.build;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** A Git repository with the real scripts of {@code .ci}, in which a test fakes what they call. */
record FakeProject(Path directory) {

  /** The exit status of a command, and its standard output and standard error. */
  record Result(int status, String output) {}

  /** Creates the project. Git ignores all of its files except {@code source}. */
  static FakeProject create(Path directory) throws Exception {
    FakeProject project = new FakeProject(directory);
    project.write(
        ".ci/install",
        "install_test_programs() { :; }; install_search_programs() { :; }; install_program() { :;"
            + " }");
    for (String script : List.of(".ci/common", ".ci/qualify", ".ci/search", ".ci/test-classes")) {
      Files.copy(Path.of(script), directory.resolve(script), COPY_ATTRIBUTES);
    }
    project.write(".gitignore", "/*\n!/source");
    project.run("git init -q");
    project.commit("first");
    return project;
  }

  void commit(String source) throws Exception {
    write("source", source);
    run("git add source && git -c user.name=test -c user.email=test@example.com commit -qm test");
  }

  Path write(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text + "\n");
  }

  /** Writes a script to {@code bin}, which is on the PATH. */
  void writeProgram(String name, String text) throws IOException {
    Files.setPosixFilePermissions(
        write("bin/" + name, text), PosixFilePermissions.fromString("rwx------"));
  }

  Result run(String command) throws Exception {
    Path output = directory.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-c", command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().put("PATH", directory.resolve("bin") + ":" + System.getenv("PATH"));
    builder.environment().put("MILENA_SEARCH_DIR", directory.resolve("search").toString());
    return new Result(builder.start().waitFor(), Files.readString(output));
  }
}
