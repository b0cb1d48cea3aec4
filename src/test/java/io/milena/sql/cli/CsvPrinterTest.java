package io.milena.sql.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Output;
import io.milena.schema.payload.JsonPayload;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class CsvPrinterTest {

  @CommandLine.Command
  static final class Printing {
    @CommandLine.Mixin Output output = new Output();
  }

  @Test
  void printsExactAndInertCellsAndMarksDeletions() {
    Printing command = new Printing();
    StringWriter out = new StringWriter();
    new CommandLine(command).setOut(new PrintWriter(out));
    CsvPrinter csv = new CsvPrinter(command.output);

    csv.begin(List.of("=A", "B", "C", "D", "E"), false)
        .accept(JsonPayload.tree("{\"columns\":[\"Zoë\\n\",-12.50,null,\"\",[1,2]]}"));
    csv.begin(List.of("K"), true)
        .accept(JsonPayload.tree("{\"columns\":[\"@k\"],\"tombstone\":true}"));

    assertThat(out.toString())
        .isEqualTo(
            """
            \ufeff'=A,B,C,D,E\r
            "Zoë
            ",-12.50,,"","[1,2]"\r
            \r
            K,$deleted\r
            '@k,true\r
            """);
  }
}
