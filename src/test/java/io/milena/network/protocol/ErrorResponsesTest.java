package io.milena.network.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.CollidingNames;
import io.milena.common.protocol.KeyedLists;
import java.util.List;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Test;

/** Tests error responses for requests for which Kafka's own classes cannot build one. */
class ErrorResponsesTest {

  private static final short DENIED = Errors.CLUSTER_AUTHORIZATION_FAILED.code();

  private static ApiMessage rejection(ApiKeys api, int version, ApiMessage request) {
    ApiMessage response =
        ErrorResponses.of(
            new RequestHeader(api, (short) version, "test", 1),
            request,
            new ClusterAuthorizationException("no"));
    assertThat(response).isNotNull();
    return response;
  }

  private static <T extends ApiMessage> T withFieldTwice(T request) {
    RawTaggedField field = new RawTaggedField(77, new byte[3]);
    request.unknownTaggedFields().addAll(List.of(field, field));
    return request;
  }

  @Test
  void rejectsRequestWithNullUserList() {
    var request = new DescribeUserScramCredentialsRequestData().setUsers(null);
    assertThat(rejection(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, 0, request))
        .isEqualTo(
            new DescribeUserScramCredentialsResponseData()
                .setErrorCode(DENIED)
                .setErrorMessage("no"));
  }

  @Test
  void rejectsFilterWithUnknownElements() {
    for (int version = 1; version <= ApiKeys.DESCRIBE_ACLS.latestVersion(); version++) {
      var response =
          (DescribeAclsResponseData)
              rejection(ApiKeys.DESCRIBE_ACLS, version, new DescribeAclsRequestData());
      assertThat(response.errorCode()).isEqualTo(DENIED);
    }
  }

  @Test
  void onlyAnInvalidRequestLosesTheResultsOfItsLongLists() {
    var request = new ListOffsetsRequestData();
    for (String name : CollidingNames.of(6)) {
      var partitions = List.of(new ListOffsetsPartition());
      request.topics().add(new ListOffsetsTopic().setName(name).setPartitions(partitions));
    }
    var header = new RequestHeader(ApiKeys.LIST_OFFSETS, (short) 4, "test", 1);

    var invalid =
        (ListOffsetsResponseData)
            ErrorResponses.of(header, request, new InvalidRequestException("no"));
    var denied = (ListOffsetsResponseData) rejection(ApiKeys.LIST_OFFSETS, 4, request);

    assertThat(invalid.topics()).hasSize(KeyedLists.SHORT_MAX);
    assertThat(denied.topics()).hasSameSizeAs(request.topics());
  }

  @Test
  void duplicateTaggedFieldDoesNotAffectErrorResponse() {
    var join =
        (JoinGroupResponseData)
            rejection(ApiKeys.JOIN_GROUP, 9, withFieldTwice(new JoinGroupRequestData()));
    assertThat(join.errorCode()).isEqualTo(DENIED);
    var topic =
        new OffsetCommitRequestTopic()
            .setName("t")
            .setPartitions(List.of(new OffsetCommitRequestPartition()));
    var commit =
        (OffsetCommitResponseData)
            rejection(
                ApiKeys.OFFSET_COMMIT,
                9,
                withFieldTwice(new OffsetCommitRequestData().setTopics(List.of(topic))));
    assertThat(commit.topics().getFirst().partitions().getFirst().errorCode()).isEqualTo(DENIED);
  }
}
