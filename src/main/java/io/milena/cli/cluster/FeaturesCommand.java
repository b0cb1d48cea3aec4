package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.clients.admin.SupportedVersionRange;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Shows the feature levels of a cluster (KIP-584), and raises them after an upgrade. */
@Command(
    name = "features",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Show the cluster's feature levels, or raise them after an upgrade.",
      "LEVEL is the level in use, and SUPPORTED is the range that the responding node supports. See"
          + " docs/operations/upgrade.md."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena features", "  bin/milena features --upgrade milena.formats.version"})
public final class FeaturesCommand implements Callable<Integer> {

  @Option(
      names = "--upgrade",
      paramLabel = "FEATURE",
      description =
          "Raise this feature to its highest supported level. Every registered node must support"
              + " that level. For milena.formats.version, this cannot be undone. Repeatable.")
  private List<String> upgraded = new ArrayList<>();

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try (Admin admin = connection.admin()) {
      FeatureMetadata features =
          Failures.await(admin.describeFeatures().featureMetadata(), "describe the features");
      Map<String, FeatureUpdate> updates = new HashMap<>();
      upgraded.forEach(name -> updates.put(name, toHighestLevel(features, name)));
      if (!updates.isEmpty()) {
        Failures.await(
            admin.updateFeatures(updates, new UpdateFeaturesOptions()).all(),
            "upgrade " + String.join(", ", upgraded));
      }
      print(features, updates);
    }
    return ExitCode.OK;
  }

  private static FeatureUpdate toHighestLevel(FeatureMetadata features, String name) {
    SupportedVersionRange supported = features.supportedFeatures().get(name);
    if (supported == null) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "the cluster has no feature '" + name + "': see 'bin/milena features'");
    }
    return new FeatureUpdate(supported.maxVersion(), UpgradeType.UPGRADE);
  }

  /** Takes new levels from the updates, because another node may not have applied them yet. */
  private void print(FeatureMetadata features, Map<String, FeatureUpdate> updates) {
    Table table = new Table("FEATURE", "LEVEL", "SUPPORTED");
    ArrayNode json = Output.array();
    new TreeMap<>(features.supportedFeatures())
        .forEach((name, supported) -> {
          FeatureUpdate update = updates.get(name);
          FinalizedVersionRange finalized = features.finalizedFeatures().get(name);
          int previous = finalized == null ? 0 : finalized.maxVersionLevel();
          int level = update == null ? previous : update.maxVersionLevel();
          table.row(name, level, supported.minVersion() + "-" + supported.maxVersion());
          json.addObject()
              .put("feature", name)
              .put("level", level)
              .put("minLevel", supported.minVersion())
              .put("maxLevel", supported.maxVersion());
        });
    output.either(table, json);
  }
}
