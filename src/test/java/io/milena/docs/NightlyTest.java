package io.milena.docs;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checks the list of nightly suites, and runs {@code .ci/nightly} with a fake Maven. */
@Timeout(60)
@EnabledOnOs(OS.LINUX)
class NightlyTest {
  /** Reports one test for each argument CLASS:METHOD:ELEMENT, where the element is its outcome. */
  private static final String FAKE_MAVEN =
      """
      #!/usr/bin/env bash
      echo "mvn $*"
      mkdir -p target/surefire-reports
      for test in "${@:3}"; do
        IFS=: read -r class method element <<< "$test"
        printf '<testcase name="%s" classname="p.%s">\\n  <%s/>\\n</testcase>\\n' "$method" "$class" "$element" \\
          >> "target/surefire-reports/TEST-p.$class.xml"
      done
      """;

  @TempDir Path project;

  private record Result(int status, String output) {}

  @BeforeEach
  void createProject() throws IOException {
    write(".ci/install", "install_test_programs() { :; }; install_program() { :; }");
    for (String script : List.of(".ci/nightly", ".ci/test-classes")) {
      Files.copy(Path.of(script), project.resolve(script), COPY_ATTRIBUTES);
    }
    write("src/test/java/p/A.java", "  @Test");
    write("src/multi-jvm/java/p/B.java", "  @Test");
    Files.setPosixFilePermissions(
        write("bin/mvn", FAKE_MAVEN), PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void everyProfileIsRunOrExempt() throws IOException {
    String suites = Files.readString(Path.of(".ci/suites"));
    List<String> known = new ArrayList<>(find("(?m)^# exempt ([\\w-]+): \\w", suites));
    for (String profiles : find(" -P([\\w,-]+)", suites.replaceAll("(?m)^#.*", ""))) {
      known.addAll(List.of(profiles.split(",")));
    }
    String pom = Files.readString(Path.of("pom.xml")).replaceAll("(?s)<!--.*?-->", "");

    assertThat(find("<profile>\\s*<id>(.+)</id>", pom))
        .as("the profiles of pom.xml, each of which .ci/suites must run or exempt")
        .hasSameSizeAs(find("(<profile>)", pom))
        .hasSameElementsAs(known);
  }

  @Test
  void continuesAfterAFailureAndKeepsTheFilesOfEachSuite() throws Exception {
    suites(
        "broken 1m - mvn && exit 1",
        "red 1m - mvn A:a:failure A:b:error A:c:ok",
        "green 1m bash mvn B:a:ok B:b:skipped");

    Result result = nightly();

    assertThat(result.status()).isOne();
    assertThat(result.output())
        .containsPattern("broken +failed +0 +0 +0 ")
        .containsPattern("red +failed +3 +2 +0 ")
        .containsPattern("green +passed +1 +0 +1 +0:00:\\d\\d\n");
    assertThat(project.resolve("target/nightly/red/log")).content().startsWith("mvn -B -ntp A:a");
    assertThat(project.resolve("target/nightly/red/surefire-reports/TEST-p.A.xml")).exists();
  }

  @Test
  void aSuiteWithoutItsPrerequisitesIsNotRunAndDoesNotSucceed() throws Exception {
    suites("all 1m - mvn A:a:ok B:a:ok", "needy 1m bash,absent-program mvn A:a:ok");

    Result result = nightly();

    assertThat(result.status()).isOne();
    assertThat(result.output()).containsPattern("needy +not run[ -]+needs absent-program\n");
  }

  @Test
  void theTimeLimitEndsASuiteAndItsDaemons() throws Exception {
    suites("slow 1s - setsid sleep 600 & echo $! > daemon; sleep 600");

    Result result = nightly("slow");

    assertThat(result.status()).isOne();
    assertThat(result.output()).containsPattern("slow +timed out .* the limit is 1s");
    long daemon = Long.parseLong(Files.readString(project.resolve("daemon")).strip());
    Await.until(
        () -> ProcessHandle.of(daemon).flatMap(process -> process.info().command()).isEmpty(),
        "the end of the daemon");
  }

  @Test
  void failsIfAClassOrAMethodRanInNoSuite() throws Exception {
    suites("one 1m - mvn A::skipped A:a:ok A:b:skipped A:c:skipped", "two 1m - mvn A:b:ok");
    write("target/surefire-reports/TEST-p.B.xml", "<testcase name=\"stale\" classname=\"p.B\"/>");

    Result result = nightly();

    assertThat(result.status()).isOne();
    assertThat(result.output()).contains("ran in no suite").endsWith(":\n  p.A#c\n  p.B\n");
  }

  @Test
  void combinesTheResultsOfSeveralInvocationsOnTheSameCommit() throws Exception {
    suites("one 1m - mvn A:a:ok B:a:ok", "two 1m - mvn B:a:ok");

    assertThat(nightly("one").status()).isZero();
    Result partial = nightly("--report");
    assertThat(partial.status()).isOne();
    assertThat(partial.output()).containsPattern("one +passed").containsPattern("two +not run");

    assertThat(nightly("two").status()).isZero();
    assertThat(nightly("--report").status()).isZero();

    write("target/nightly/two/result", "passed\t5\tabc\t");
    Result outdated = nightly("--report");
    assertThat(outdated.status()).isOne();
    assertThat(outdated.output()).contains("outdated: ran on commit abc");
  }

  @Test
  void rejectsAnUnknownSuite() throws Exception {
    suites("one 1m - mvn");

    assertThat(nightly("one", "tow"))
        .isEqualTo(new Result(2, ".ci/nightly: there is no suite tow. The suites are: one\n"));
  }

  private void suites(String... lines) throws IOException {
    write(".ci/suites", String.join("\n", lines));
  }

  private Path write(String name, String text) throws IOException {
    Path file = project.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text + "\n");
  }

  private Result nightly(String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("bash", ".ci/nightly"));
    command.addAll(List.of(arguments));
    Path output = project.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(project.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().put("PATH", project.resolve("bin") + ":" + System.getenv("PATH"));
    return new Result(builder.start().waitFor(), Files.readString(output));
  }

  private static List<String> find(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
