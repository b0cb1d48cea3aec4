package io.milena.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;

/** Converts the options {@code --config} and {@code --delete-config} for the Admin API. */
public final class ConfigOperations {

  private ConfigOperations() {}

  /** Returns the operations that set some configurations and reset others to their defaults. */
  public static List<AlterConfigOp> of(Map<String, String> configs, List<String> deletedConfigs) {
    List<AlterConfigOp> operations = new ArrayList<>();
    DurationConverter.inMilliseconds(configs)
        .forEach((key, value) ->
            operations.add(
                new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET)));
    deletedConfigs.forEach(key ->
        operations.add(new AlterConfigOp(new ConfigEntry(key, ""), AlterConfigOp.OpType.DELETE)));
    return operations;
  }
}
