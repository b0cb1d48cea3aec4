package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand.FeatureUpdate;
import io.milena.metadata.command.MetadataCommand.UpdateFeatures;
import io.milena.metadata.command.MetadataReply.ItemResult;
import io.milena.metadata.command.MetadataReply.ItemResults;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.ClusterFeatures.Feature;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.NodeImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;

/** Validates and applies feature level updates (KIP-584), using Kafka's error codes. */
final class FeatureRules {

  private static final Set<String> IRREVERSIBLE =
      Set.of(ClusterFeatures.FORMATS, ClusterFeatures.DYNAMIC_QUORUM);

  private FeatureRules() {}

  static Decision<ItemResults<String>> update(
      MetadataImage image, UpdateFeatures command, DecisionContext context) {
    Draft draft = new Draft(image);
    List<ItemResult<String>> results = new ArrayList<>();
    boolean rejected = false;
    for (FeatureUpdate update : command.updates()) {
      try {
        if (isChange(image, update)) {
          draft.add(new MetadataRecord.FeatureChanged(update.name(), update.level()));
        }
        results.add(new ItemResult<>(update.name(), Errors.NONE, ""));
      } catch (Rejection e) {
        rejected = true;
        results.add(new ItemResult<>(update.name(), e.error(), e.reason()));
      }
    }
    if (ClusterFeatures.formats(image) < GrowingTopics.FORMATS_LEVEL
        && ClusterFeatures.formats(draft.image()) >= GrowingTopics.FORMATS_LEVEL) {
      SafeDefaults.onUpgrade(draft, context);
    }
    ReplicaSets.reviewEligibility(draft, context.nodeConfig());
    Draft outcome = rejected || command.validateOnly() ? new Draft(image) : draft;
    return outcome.decided(new ItemResults<>(results));
  }

  private static boolean isChange(MetadataImage image, FeatureUpdate update) {
    Feature feature = ClusterFeatures.find(update.name());
    String wanted = "Invalid update version " + update.level() + " for feature " + update.name();
    if (feature == null) {
      throw new Rejection(
          Errors.INVALID_UPDATE_VERSION, wanted + ". This cluster does not support this feature.");
    }
    if (update.level() < feature.minLevel() || update.level() > feature.maxLevel()) {
      throw new Rejection(
          Errors.INVALID_UPDATE_VERSION,
          wanted
              + ". This cluster only supports versions "
              + feature.minLevel()
              + "-"
              + feature.maxLevel());
    }
    short present = ClusterFeatures.level(image, feature);
    if (update.level() < present && !update.mayDowngrade()) {
      throw new Rejection(
          Errors.INVALID_UPDATE_VERSION,
          wanted
              + ". Can't downgrade the version of this feature without setting the upgrade type to"
              + " either safe or unsafe downgrade.");
    }
    if (update.level() > present && update.mayDowngrade()) {
      throw new Rejection(
          Errors.INVALID_UPDATE_VERSION, wanted + ". Can't downgrade to a newer version.");
    }
    if (update.level() == present) {
      return false;
    }
    if (update.level() < present && IRREVERSIBLE.contains(feature.name())) {
      throw new Rejection(
          Errors.INVALID_UPDATE_VERSION,
          wanted
              + ". This feature cannot be downgraded, because data written at this level is"
              + " unreadable at a lower one.");
    }
    for (NodeImage node : new TreeMap<>(image.members()).values()) {
      if (!ClusterFeatures.supports(node.features(), feature.name(), update.level())) {
        throw new Rejection(
            Errors.INVALID_UPDATE_VERSION,
            wanted
                + ". Node "
                + node.id()
                + " does not support this version. Upgrade the node first, or unregister it.");
      }
    }
    return true;
  }
}
