package io.milena.connect.dryrun;

import io.milena.connect.converters.RegistryConverter;
import io.milena.connect.converters.RegistryUnavailableError;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Finding.Step;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.runtime.isolation.LoaderSwap;
import org.apache.kafka.connect.storage.Converter;
import org.jspecify.annotations.Nullable;

/** Runs the key and value converters of a pipeline as its tasks would. */
final class Converters {

  private Converters() {}

  /**
   * Configures a converter, applies a function to it and closes it, all with the converter's class
   * loader as the thread's, because a plugin loads its own classes through that.
   *
   * @param side key or value
   */
  static <T extends @Nullable Object> T with(
      PipelineDryRun dryRun, String side, Function<Converter, T> action)
      throws ClassNotFoundException, IOException {
    String setting = side + ".converter";
    Map<String, String> source = source(dryRun, setting);
    Converter plugin = (Converter) dryRun.plugin(source.getOrDefault(setting, ""));
    try (LoaderSwap _ =
            dryRun.worker.plugins().withClassLoader(plugin.getClass().getClassLoader());
        Converter converter = plugin) {
      Map<String, String> settings = new HashMap<>(Utils.entriesWithPrefix(source, setting + "."));
      if (converter instanceof RegistryConverter) {
        settings.put("max.retries", "0");
      }
      converter.configure(settings, side.equals("key"));
      return action.apply(converter);
    }
  }

  /** A converter that the pipeline names gets none of the worker's settings. */
  private static Map<String, String> source(PipelineDryRun dryRun, String setting) {
    return dryRun.settings.containsKey(setting)
        ? dryRun.settings
        : dryRun.worker.settings().originalsStrings();
  }

  /** Checks the settings of registry converters, and their access to the registry. */
  static void checkRegistry(PipelineDryRun dryRun) throws ClassNotFoundException, IOException {
    for (String side : List.of("key", "value")) {
      String setting = side + ".converter";
      if (dryRun.isFaulty(name -> name.startsWith(setting))
          || !(dryRun.plugin(source(dryRun, setting).getOrDefault(setting, ""))
              instanceof RegistryConverter)) {
        continue;
      }
      try {
        var _ =
            with(
                dryRun,
                side,
                converter -> {
                  ((RegistryConverter) converter).checkRegistry();
                  return true;
                });
      } catch (ConfigException failure) {
        dryRun.fault(Step.SETTINGS, setting, setting + ": " + Causes.summary(failure));
      } catch (RegistryUnavailableError failure) {
        String url = setting + ".schema.registry.url";
        dryRun.fault(
            Step.CONNECTION,
            dryRun.settings.containsKey(url) ? url : setting,
            failure.getMessage()
                + (dryRun.settings.containsKey(url)
                    ? ". Without " + url + ", the converter uses this cluster's registry"
                    : ""));
      }
    }
  }
}
