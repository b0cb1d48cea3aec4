package io.milena.cli.cluster;

import io.milena.broker.monitor.Finding;
import io.milena.broker.monitor.FormatsDiagnosis;
import io.milena.cli.CliException;
import io.milena.cli.Failures;
import io.milena.metadata.image.ClusterFeatures;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeFeaturesOptions;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.clients.admin.SupportedVersionRange;
import org.apache.kafka.common.Node;

/** The warning of the {@code cluster} command about formats that an upgrade has yet to enable. */
final class FormatsReport {

  private static final int TIMEOUT_MS = 2_000;

  private FormatsReport() {}

  /** Returns the warning, or empty if the node has no newer formats or does not respond. */
  static Optional<String> warning(Admin admin, Node node) {
    FeatureMetadata features;
    try {
      var options = new DescribeFeaturesOptions().nodeId(node.id()).timeoutMs(TIMEOUT_MS);
      features =
          Failures.await(
              admin.describeFeatures(options).featureMetadata(), "describe the features");
    } catch (CliException unreachable) {
      return Optional.empty(); // The rest of the report is needed most when a node has failed.
    }
    FinalizedVersionRange finalized = features.finalizedFeatures().get(ClusterFeatures.FORMATS);
    SupportedVersionRange supported = features.supportedFeatures().get(ClusterFeatures.FORMATS);
    if (finalized == null || supported == null) {
      return Optional.empty();
    }
    return FormatsDiagnosis.of(
            finalized.maxVersionLevel(), supported.maxVersion(), Finding.Severity.WARNING)
        .map(finding -> "%s. %s %s".formatted(finding.title(), finding.cause(), finding.remedy()));
  }
}
