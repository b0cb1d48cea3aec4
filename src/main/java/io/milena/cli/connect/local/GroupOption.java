package io.milena.cli.connect.local;

import io.milena.pipeline.WorkerGroup;
import picocli.CommandLine.Option;

/** The option that says which workers are meant. */
public final class GroupOption {

  @Option(
      names = "--group",
      paramLabel = "NAME",
      defaultValue = "${env:MILENA_CONNECT_GROUP:-" + WorkerGroup.DEFAULT + "}",
      description =
          "The workers that share their pipelines. Default: MILENA_CONNECT_GROUP, else "
              + WorkerGroup.DEFAULT
              + ".")
  private String name = WorkerGroup.DEFAULT;

  public WorkerGroup group() {
    return new WorkerGroup(name);
  }
}
