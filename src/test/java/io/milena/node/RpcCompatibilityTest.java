package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.broker.balance.BalanceApi;
import io.milena.broker.balance.ReplicaUsageApi;
import io.milena.broker.monitor.report.BacklogApi;
import io.milena.broker.monitor.report.GroupReportApi;
import io.milena.broker.monitor.report.NodeReporter;
import io.milena.broker.nodes.ClusterInfoApi;
import io.milena.broker.nodes.ClusterLoadApi;
import io.milena.broker.nodes.JoinApi;
import io.milena.broker.nodes.NodeAddressApi;
import io.milena.broker.nodes.QuarantinedLogsApi;
import io.milena.broker.nodes.QuotaUtilizationApi;
import io.milena.broker.nodes.ReplicaStallsApi;
import io.milena.broker.scrub.ReplicaBatchesApi;
import io.milena.broker.scrub.ScrubApi;
import io.milena.broker.transaction.api.ProducerReportApi;
import io.milena.http.peer.HttpAddressApi;
import io.milena.network.rpc.BodyCodec;
import io.milena.network.rpc.Rpc;
import io.milena.node.joining.BootstrapCandidate;
import io.milena.schema.store.SchemaApi;
import io.milena.share.api.ExpiredMembers;
import io.milena.share.api.ShareStatusApi;
import io.milena.share.api.UnblockKeyApi;
import io.milena.sql.http.SqlRelayApi;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the inter-node APIs against {@code rpc/0.2.0.tsv}. Each line has an API, a body that the
 * classes of release 0.2.0 encoded, and the value that a binary body or an error stands for. If a
 * test fails because a record has changed, nodes and commands of the two releases can no longer
 * communicate, unless a component of a binary body was only renamed.
 */
class RpcCompatibilityTest {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** The binary bodies that end with a {@code Remainder}, so that a prefix can be valid. */
  private static final Set<String> OPEN_ENDED =
      Set.of(
          "PEER_DISCOVERY response",
          "JOIN response",
          "BACKLOGS response",
          "HTTP_ADDRESS response",
          "SCHEMA_APPEND request",
          "SQL_RELAY request",
          "SQL_RELAY response");

  /**
   * @param kind request, response or error
   */
  record Sample(Rpc<?, ?> rpc, String kind, String body, String value) {
    boolean isJson() {
      return body.startsWith("{");
    }

    byte[] bytes() {
      return isJson() ? Utils.utf8(body) : HexFormat.of().parseHex(body);
    }

    @SuppressWarnings("unchecked")
    BodyCodec<Object> codec() {
      return (BodyCodec<Object>) (kind.equals("request") ? rpc.request() : rpc.response());
    }

    @Override
    public String toString() {
      return rpc.name() + " " + kind;
    }
  }

  private static List<Rpc<?, ?>> rpcs() throws ReflectiveOperationException {
    Field append = Class.forName("io.milena.schema.store.SchemaAppendApi").getField("RPC");
    append.setAccessible(true);
    return List.of(
        ClusterInfoApi.RPC,
        HttpAddressApi.RPC,
        ClusterLoadApi.RPC,
        BacklogApi.RPC,
        BootstrapCandidate.RPC,
        ReplicaStallsApi.RPC,
        NodeAddressApi.RPC,
        ProducerReportApi.RPC,
        JoinApi.RPC,
        QuotaUtilizationApi.RPC,
        (Rpc<?, ?>) append.get(null),
        SchemaApi.RPC,
        NodeReporter.RPC,
        QuarantinedLogsApi.RPC,
        ExpiredMembers.RPC,
        ShareStatusApi.RPC,
        GroupReportApi.RPC,
        UnblockKeyApi.RPC,
        SqlRelayApi.RPC,
        ReplicaBatchesApi.RPC,
        ScrubApi.RPC,
        ReplicaUsageApi.RPC,
        BalanceApi.RPC);
  }

  private static Stream<Sample> samples() throws Exception {
    Map<String, Rpc<?, ?>> byName =
        rpcs().stream().collect(Collectors.toMap(Rpc::name, rpc -> rpc));
    return Files.readAllLines(Path.of("src/test/resources/rpc/0.2.0.tsv")).stream()
        .map(line -> line.split("\t", -1))
        .map(fields -> new Sample(byName.get(fields[0]), fields[1], fields[2], fields[3]));
  }

  static Stream<Sample> bodies() throws Exception {
    return samples().filter(sample -> !sample.kind().equals("error"));
  }

  static Stream<Sample> errors() throws Exception {
    return samples().filter(sample -> sample.kind().equals("error"));
  }

  @Test
  void keysVersionsAndAccessLevelsAreUnchanged() throws Exception {
    assertThat(
            rpcs().stream()
                .map(rpc -> "%X v%d %s".formatted(rpc.key(), rpc.version(), rpc.accessLevel())))
        .containsExactly(
            "4D00 v0 JOINING_NODE",
            "4D03 v0 USER",
            "4D04 v0 CLIENT",
            "4D05 v0 NODE",
            "4D06 v0 JOINING_NODE",
            "4D07 v0 CLIENT",
            "4D08 v0 NODE",
            "4D09 v0 CLIENT",
            "4D0B v0 UNAUTHENTICATED",
            "4D0C v0 CLIENT",
            "4D0D v0 NODE",
            "4D0E v0 USER",
            "4D0F v1 NODE",
            "4D18 v0 CLIENT",
            "4D21 v0 NODE",
            "4D28 v0 NODE",
            "4D29 v0 USER",
            "4D2A v0 USER",
            "4D30 v0 USER",
            "4D40 v0 NODE",
            "4D41 v0 USER",
            "4D50 v0 NODE",
            "4D51 v0 USER");
  }

  @ParameterizedTest
  @MethodSource("bodies")
  void readsAndWritesTheBodiesOfThePreviousRelease(Sample sample) throws IOException {
    Object value = sample.codec().decode(ByteBuffer.wrap(sample.bytes()));
    byte[] written = sample.codec().encode(value);

    if (sample.isJson()) {
      assertHasFields(JSON.readTree(written), JSON.readTree(sample.body()), "");
    } else {
      assertThat(HexFormat.of().formatHex(written)).isEqualTo(sample.body());
      // The bytes alone would not show that two components have changed places.
      assertThat(value.toString().replaceAll("\\[B@\\w+|java.nio.HeapByteBuffer\\[.*?]", "bytes"))
          .isEqualTo(sample.value());
    }
  }

  @ParameterizedTest
  @MethodSource("errors")
  void readsAndWritesTheErrorsOfThePreviousRelease(Sample sample) throws IOException {
    ApiException read =
        catchThrowableOfType(
            ApiException.class, () -> sample.codec().decode(ByteBuffer.wrap(sample.bytes())));
    byte[] written = sample.codec().encodeError(ApiError.fromThrowable(read)).orElseThrow();

    assertThat(Errors.forException(read).name()).isEqualTo(sample.value());
    assertHasFields(JSON.readTree(written), JSON.readTree(sample.body()), "");
  }

  @Test
  void rejectsTruncatedAndOverlongBinaryBodies() throws Exception {
    for (Sample sample :
        bodies().filter(each -> !each.isJson() && !OPEN_ENDED.contains(each.toString())).toList()) {
      byte[] bytes = sample.bytes();
      for (int length = 0; length <= bytes.length + 1; length++) {
        ByteBuffer wrong = ByteBuffer.wrap(Arrays.copyOf(bytes, length));
        if (length != bytes.length) {
          assertThatThrownBy(() -> sample.codec().decode(wrong), "%s of %d bytes", sample, length)
              .isInstanceOf(IOException.class);
        }
      }
    }
  }

  /** Fields may be added. The previous release does not need one that is null, 0 or empty. */
  private static void assertHasFields(JsonNode actual, JsonNode expected, String path) {
    if (expected.isObject()) {
      expected
          .properties()
          .forEach(field ->
              assertHasFields(
                  actual.path(field.getKey()), field.getValue(), path + "/" + field.getKey()));
    } else if (expected.isArray()) {
      assertThat(actual.size()).as(path).isEqualTo(expected.size());
      for (int i = 0; i < expected.size(); i++) {
        assertHasFields(actual.get(i), expected.get(i), path + "/" + i);
      }
    } else if (!actual.isMissingNode() || !Set.of("null", "0").contains(expected.toString())) {
      assertThat(actual).as(path).isEqualTo(expected);
    }
  }
}
