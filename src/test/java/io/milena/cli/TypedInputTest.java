package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests the text that people and clients give to the commands. */
class TypedInputTest {

  private static final String NAME = "g\033]0;title\007\r\u009b\u202e";
  private static final String SHOWN = "g\\x1b]0;title\\x07\\x0d\\x9b\\u202e";

  @CommandLine.Command
  static final class Printing implements Runnable {
    @CommandLine.Mixin Output output = new Output();

    @Override
    public void run() {
      output.line(NAME);
      output.warning(NAME);
      output.either(new Table(NAME).row("a\nb"), Output.object());
    }
  }

  @Test
  void nothingThatIsPrintedControlsTheTerminal() {
    StringWriter text = new StringWriter();
    PrintWriter terminal = new PrintWriter(text);
    new CommandLine(new Printing()).setOut(terminal).setErr(terminal).execute();
    Output.failure(terminal, List.of(), NAME, 1);
    assertThat(text.toString().lines())
        .containsExactly(SHOWN, "milena: " + SHOWN, SHOWN, "a\\x0ab", "milena: " + SHOWN);
  }

  @Test
  void choicesOfClientSettingsHaveAnyCase() {
    Properties settings =
        Utils.mkProperties(
            Map.of("sasl.mechanism", "scram-sha-512 ", "ssl.truststore.type", "pem"));
    ClientChoices.normalize(settings);
    assertThat(settings)
        .isEqualTo(Map.of("sasl.mechanism", "SCRAM-SHA-512", "ssl.truststore.type", "PEM"));
    assertThatThrownBy(
            () -> ClientChoices.normalize(Utils.mkProperties(Map.of("sasl.mechanism", "SCRAM"))))
        .hasMessageContaining("one of PLAIN, SCRAM-SHA-256");
    assertThatThrownBy(
            () -> ClientChoices.normalize(Utils.mkProperties(Map.of("ssl.keystore.type", "p12"))))
        .hasMessageContainingAll("ssl.keystore.type is p12", "PKCS12");
  }
}
