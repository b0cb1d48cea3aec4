package io.milena.connect.cli.local;

import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.message.Messages;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Prints an example pipeline file. */
@Command(
    name = "example",
    mixinStandardHelpOptions = true,
    description = "Print an example pipeline file.",
    footerHeading = "%nExamples:%n",
    footer = "  bin/milena connect example debezium-postgres > pipelines/shop.properties")
public final class ExampleCommand implements Callable<Integer> {

  @Parameters(paramLabel = "NAME", description = "'connect list' shows the names.")
  private String name = "";

  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    String example = PluginDirectory.known(name).example();
    if (output.isJson()) {
      output.json(
          Messages.tree(
              new Pipeline(new PipelineFile("", name + ".properties", example)).settings()));
    } else {
      output.line(example.strip());
    }
    return ExitCode.OK;
  }
}
