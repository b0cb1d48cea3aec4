package io.milena.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.nodes.UnregisterBrokerHandler;
import io.milena.broker.nodes.UnregisterControllerHandler;
import io.milena.broker.nodes.UpdateFeaturesHandler;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.message.UnregisterControllerRequestData;
import org.apache.kafka.common.message.UnregisterControllerResponseData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKeyCollection;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** UnregisterBroker, UnregisterController and UpdateFeatures. */
class ClusterChangeHandlersTest {

  private static final String ELR = "eligible.leader.replicas.version";

  private final DirectMetadata metadata = DirectMetadata.withNodes(2);
  private final TestConnection connection = TestConnection.onInsideListener();
  private final UnregisterBrokerHandler unregister = new UnregisterBrokerHandler(metadata);
  private final UpdateFeaturesHandler update = new UpdateFeaturesHandler(metadata);

  private static UpdateFeaturesRequestData request(String feature, int level, int upgradeType) {
    FeatureUpdateKeyCollection updates = new FeatureUpdateKeyCollection();
    updates.add(
        new FeatureUpdateKey()
            .setFeature(feature)
            .setMaxVersionLevel((short) level)
            .setUpgradeType((byte) upgradeType));
    return new UpdateFeaturesRequestData().setFeatureUpdates(updates);
  }

  private String features() {
    return UpdateFeaturesHandler.featuresOf(metadata.image()).features().stream()
        .map(feature ->
            feature.name()
                + " "
                + feature.minVersion()
                + "-"
                + feature.maxVersion()
                + " "
                + feature.finalizedLevel())
        .collect(Collectors.joining(", "));
  }

  @Test
  void unregisteringStoppedNodeRemovesIt() {
    UnregisterBrokerResponseData running =
        connection.send(unregister, 0, new UnregisterBrokerRequestData().setBrokerId(2));
    assertThat(running.errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
    assertThat(running.errorMessage()).contains("running");
    metadata.fenceNode(2);
    UnregisterBrokerResponseData done =
        connection.send(unregister, 0, new UnregisterBrokerRequestData().setBrokerId(2));
    assertThat(done.errorCode()).isZero();
    assertThat(done.errorMessage()).isNull();
    assertThat(metadata.image().nodes()).containsOnlyKeys(1);
    UnregisterBrokerResponseData unknown =
        connection.send(unregister, 0, new UnregisterBrokerRequestData().setBrokerId(2));
    assertThat(unknown.errorCode()).isEqualTo(Errors.BROKER_ID_NOT_REGISTERED.code());
  }

  @Test
  void unregistersOnlyAStoppedDedicatedController() {
    metadata.startController(8);
    metadata.fenceNode(2);
    assertThat(unregisterController(2)).isEqualTo(Errors.INVALID_REQUEST);
    assertThat(unregisterController(8)).isEqualTo(Errors.INVALID_REQUEST);
    metadata.fenceNode(8);
    assertThat(unregisterController(8)).isEqualTo(Errors.NONE);
    assertThat(unregisterController(8)).isEqualTo(Errors.CONTROLLER_ID_NOT_REGISTERED);
    assertThat(metadata.image().members()).containsOnlyKeys(1, 2);
  }

  private Errors unregisterController(int id) {
    var handler =
        new UnregisterControllerHandler(metadata, () -> CompletableFuture.completedStage(1));
    UnregisterControllerResponseData response =
        connection.send(handler, 0, new UnregisterControllerRequestData().setControllerId(id));
    return Errors.forCode(response.errorCode());
  }

  @Test
  void changesFailWithoutMetadataLeader() {
    UnregisterBrokerResponseData response =
        connection.send(
            new UnregisterBrokerHandler(metadata.withoutLeader()),
            0,
            new UnregisterBrokerRequestData());
    assertThat(response.errorCode()).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
  }

  @Test
  void advertisesOnlySupportedFeatures() {
    assertThat(features())
        .isEqualTo(
            "transaction.version 0-2 2, group.version 0-1 1, eligible.leader.replicas.version 0-1"
                + " 1, share.version 0-2 2, streams.version 0-1 1, kraft.version 0-1 1,"
                + " metadata.version 7-33 33, milena.formats.version 10-11 11");
  }

  @Test
  void featureIsSwitchedOffAndOnAgain() {
    UpdateFeaturesResponseData off = connection.send(update, 2, request(ELR, 0, 2));
    assertThat(off.errorCode()).isZero();
    assertThat(features()).contains("eligible.leader.replicas.version 0-1 0");
    UpdateFeaturesResponseData on = connection.send(update, 1, request(ELR, 1, 1));
    assertThat(on.results().find(ELR).errorCode()).isZero();
    assertThat(features()).contains("eligible.leader.replicas.version 0-1 1");
  }

  @Test
  void rejectionAppliesToWholeRequest() {
    UpdateFeaturesResponseData rejected =
        connection.send(update, 2, request("unknown.version", 1, 1));
    assertThat(rejected.errorCode()).isEqualTo(Errors.INVALID_UPDATE_VERSION.code());
    assertThat(rejected.errorMessage()).contains("unknown.version");
    UpdateFeaturesResponseData before =
        connection.send(update, 1, request("unknown.version", 1, 1));
    assertThat(before.results().find("unknown.version").errorCode())
        .isEqualTo(Errors.INVALID_UPDATE_VERSION.code());
    UpdateFeaturesResponseData unknownType = connection.send(update, 2, request(ELR, 0, 9));
    assertThat(unknownType.errorCode()).isEqualTo(Errors.INVALID_UPDATE_VERSION.code());
    assertThat(unknownType.errorMessage()).contains("9");
  }
}
