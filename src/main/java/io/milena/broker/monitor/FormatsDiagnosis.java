package io.milena.broker.monitor;

import io.milena.broker.monitor.Finding.Severity;
import io.milena.broker.monitor.Finding.Subject;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecordCodec;
import java.util.List;
import java.util.Optional;

/**
 * Reports a cluster that still uses the formats of an earlier release. Only the operator enables
 * new ones, because that rules out a rollback.
 */
public final class FormatsDiagnosis {

  private FormatsDiagnosis() {}

  /** Returns the finding of a node of this release. For a development node, it is only a note. */
  public static Optional<Finding> of(MetadataImage image) {
    return of(
        ClusterFeatures.formats(image),
        MetadataRecordCodec.NEWEST,
        RiskDiagnosis.isDevelopment(image) ? Severity.NOTE : Severity.WARNING);
  }

  /**
   * Returns a finding if the level in use is below the supported one.
   *
   * @param level the cluster's level of {@link ClusterFeatures#FORMATS}
   * @param supported the highest level that some node supports
   */
  public static Optional<Finding> of(int level, int supported, Severity severity) {
    if (level >= supported) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            severity,
            Subject.NODE,
            List.of(),
            "The upgrade is not finished",
            ("The cluster uses level %d of the stored formats instead of %d, so topics gain no"
                    + " replicas as brokers join, and some protections against loss are off.")
                .formatted(level, supported),
            ("When all nodes run the new release, and before you add a broker, run `bin/milena"
                    + " features --upgrade %s`. You cannot roll back after that.")
                .formatted(ClusterFeatures.FORMATS),
            null));
  }
}
