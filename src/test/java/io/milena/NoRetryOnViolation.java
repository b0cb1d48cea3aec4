package io.milena;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension, applied to every test, that prevents retries from hiding a {@link
 * InvariantViolation}. The build reruns a failed test once, because the machine may have stalled.
 * If the first run found a violation, the rerun fails immediately and reports it.
 */
public final class NoRetryOnViolation implements BeforeEachCallback, AfterTestExecutionCallback {

  /** The ID of this build, from the POM. It is null outside Maven, where tests are not retried. */
  private static final String BUILD = System.getProperty("milena.build");

  private static final Path DIRECTORY = Path.of("target", "broken-promises");

  @Override
  public void beforeEach(ExtensionContext context) throws IOException {
    if (BUILD != null && Files.exists(finding(context))) {
      throw new InvariantViolation(
          "not tried again: it has found this before\n" + Files.readString(finding(context)), null);
    }
  }

  @Override
  public void afterTestExecution(ExtensionContext context) throws IOException {
    Throwable failure = context.getExecutionException().orElse(null);
    while (failure != null && !(failure instanceof InvariantViolation)) {
      failure = failure.getCause();
    }
    if (BUILD != null && failure != null) {
      Files.createDirectories(finding(context).getParent());
      Files.writeString(finding(context), String.valueOf(failure.getMessage()));
    }
  }

  /**
   * Returns the file for a test's violation. Each invocation of a parameterized test has its own
   * file.
   */
  private static Path finding(ExtensionContext context) {
    String test = context.getUniqueId().replaceAll("[^A-Za-z0-9.#-]+", "_");
    return DIRECTORY.resolve(BUILD.replace(':', '-')).resolve(test + ".txt");
  }
}
