package io.milena.broker.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.DirectMetadata;
import io.milena.broker.NodeIdentity;
import io.milena.broker.TestConnection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class DescribeClusterHandlerTest {

  private final DirectMetadata metadata = DirectMetadata.withNodes(2);
  private final TestConnection connection = TestConnection.onInsideListener();
  private final DescribeClusterHandler handler =
      new DescribeClusterHandler(
          metadata, new NodeIdentity(1, Map.of("node.id", "1")), CompletableFuture::new);

  @Test
  void everyVersionNamesClusterControllerAndNodes() {
    for (int version = handler.minVersion(); version <= handler.maxVersion(); version++) {
      DescribeClusterResponseData response =
          connection.send(
              handler,
              version,
              new DescribeClusterRequestData().setIncludeClusterAuthorizedOperations(true));

      assertThat(response.errorCode()).as("version %s", version).isZero();
      assertThat(response.clusterId()).isEqualTo(DirectMetadata.CLUSTER.toString());
      assertThat(response.controllerId()).isEqualTo(1);
      assertThat(response.clusterAuthorizedOperations()).isEqualTo(8096);
      assertThat(response.brokers()).hasSize(2);
      assertThat(response.brokers().find(1).host()).isEqualTo("inside1");
      assertThat(response.brokers().find(1).rack()).isEqualTo("r1");
    }
  }

  @Test
  void includesFencedNodesOnlyOnRequest() {
    metadata.fenceNode(2);

    DescribeClusterResponseData without =
        connection.send(handler, 2, new DescribeClusterRequestData());
    assertThat(without.brokers().find(2)).isNull();
    DescribeClusterResponseData with =
        connection.send(handler, 2, new DescribeClusterRequestData().setIncludeFencedBrokers(true));
    assertThat(with.brokers().find(2).isFenced()).isTrue();
    assertThat(with.brokers().find(1).isFenced()).isFalse();
  }

  @Test
  void rejectsEndpointTypesOtherThanBrokers() {
    DescribeClusterResponseData controllers =
        connection.send(handler, 1, new DescribeClusterRequestData().setEndpointType((byte) 2));
    assertThat(controllers.errorCode()).isEqualTo(Errors.MISMATCHED_ENDPOINT_TYPE.code());
    assertThat(controllers.errorMessage()).contains("CONTROLLER");

    DescribeClusterResponseData unknown =
        connection.send(handler, 1, new DescribeClusterRequestData().setEndpointType((byte) 3));
    assertThat(unknown.errorCode()).isEqualTo(Errors.UNSUPPORTED_ENDPOINT_TYPE.code());
    assertThat(unknown.errorMessage()).isEqualTo("Unsupported endpoint type 3");
  }

  @Test
  void aControllerListsTheControllers() {
    metadata.startController(8);
    metadata.startController(9);
    var identity = new NodeIdentity(8, Map.of("node.id", "8", "process.roles", "controller"));
    var controller =
        new DescribeClusterHandler(metadata, identity, () -> CompletableFuture.completedStage(9));
    var request = new DescribeClusterRequestData().setEndpointType((byte) 2);

    DescribeClusterResponseData response = connection.send(controller, 2, request);
    assertThat(response.brokers()).extracting(each -> each.brokerId()).containsOnly(8, 9);
    assertThat(response.controllerId()).isEqualTo(9);

    response = connection.send(controller, 2, new DescribeClusterRequestData());
    assertThat(response.errorCode()).isEqualTo(Errors.MISMATCHED_ENDPOINT_TYPE.code());
  }
}
