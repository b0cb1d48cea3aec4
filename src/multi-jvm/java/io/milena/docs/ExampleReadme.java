package io.milena.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the output that the README of an example shows. */
public final class ExampleReadme {
  private ExampleReadme() {}

  /** Returns the code block that follows the command {@code examples/NAME/run}, not indented. */
  public static String output(String name) throws IOException {
    Path readme = Path.of("examples", name, "README.md");
    Matcher block =
        Pattern.compile("(?m)^    examples/" + name + "/run\n\n((?:    .*\n)+)")
            .matcher(Files.readString(readme));
    assertThat(block.find()).as("%s shows the output of its script", readme).isTrue();
    return block.group(1).replaceAll("(?m)^    ", "");
  }
}
