package io.milena.connect.cli.local;

import io.milena.connect.pipeline.WorkerGroup;
import picocli.CommandLine.Option;

/** The option that selects the worker group. */
public final class GroupOption {

  @Option(
      names = "--group",
      paramLabel = "NAME",
      defaultValue = "${env:MILENA_CONNECT_GROUP:-" + WorkerGroup.DEFAULT + "}",
      description =
          "The group of workers that share pipelines. Default: MILENA_CONNECT_GROUP, or "
              + WorkerGroup.DEFAULT
              + ".")
  private String name = WorkerGroup.DEFAULT;

  /** Returns an option that selects a group. */
  public static GroupOption of(WorkerGroup group) {
    GroupOption option = new GroupOption();
    option.name = group.name();
    return option;
  }

  public WorkerGroup group() {
    return new WorkerGroup(name);
  }
}
