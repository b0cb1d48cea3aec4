package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.link.Comparison.Both;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.QuotaEntity;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ComparisonTest {
  private static final Mirror MIRROR = Mirror.starting("l", Uuid.ZERO_UUID, 0, 0);

  /** Returns the items, with a question mark for those that a command waits for. */
  private static String items(Move move, Consumer<Comparison> check) {
    Comparison comparison = new Comparison(move);
    check.accept(comparison);
    return comparison.differences().stream()
        .map(each -> each.item() + (each.isTemporary() ? "?" : ""))
        .collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "PROMOTE,1,0,topic:t",
    "PROMOTE,1,1,topic:t",
    "PROMOTE,-1,0,topic:t",
    "PROMOTE,0,1,''",
    "FAIL_OVER,1,0,topic:t",
    "FINISH,0,1,topic:t",
    "FINISH,1,0,topic:t",
    "FAIL_BACK,0,1,topic:t",
    "FAIL_BACK,1,0,''"
  })
  void topicsWithoutACopy(Move move, int source, int local, String expected) {
    assertThat(items(move, it -> it.unlinkedTopic("t", new Both<>(source, local), null)))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "PROMOTE,2,2,MIRRORING,''",
    "PROMOTE,2,1,MIRRORING,schemas?",
    "PROMOTE,2,1,PAUSED,schemas",
    "PROMOTE,2,5,,schemas",
    "PROMOTE,0,5,,''",
    "FINISH,2,3,PROMOTED,schemas",
    "FINISH,2,3,RETURNING,schemas?",
    "FINISH,0,1,,schemas",
    "FINISH,3,2,MIRRORING,''"
  })
  void schemas(Move move, long source, long local, State state, String expected) {
    assertThat(
            items(
                move,
                it ->
                    it.schemas(new Both<>(source, local), state == null ? null : MIRROR.in(state))))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "RETURN,max.message.bytes,1,2,true",
    "RETURN,message.timestamp.before.max.ms,5,5,true",
    "RETURN,message.timestamp.before.max.ms,9223372036854775807,5,false",
    "FINISH,message.timestamp.before.max.ms,9223372036854775807,5,true",
    "RETURN,message.timestamp.type,LogAppendTime,LogAppendTime,true",
    "PROMOTE,min.insync.replicas,2,1,true",
    "PROMOTE,min.insync.replicas,1,2,false",
    "FINISH,min.insync.replicas,1,2,false",
    "FINISH,local.retention.ms,1,2,false"
  })
  void defaultSettings(Move move, String name, String source, String local, boolean differs) {
    Function<String, List<DescribeConfigsResourceResult>> setting =
        value -> List.of(new DescribeConfigsResourceResult().setName(name).setValue(value));
    assertThat(
            items(
                move,
                it -> it.settings("t", new Both<>(setting.apply(source), setting.apply(local)))))
        .isEqualTo(differs ? "setting:t:" + name : "");
  }

  @ParameterizedTest
  @CsvSource({
    "EMPTY,''",
    "UNSUBSCRIBED,''",
    "ACTIVE,group:g?",
    "SUBSCRIBED,group:g?",
    "SHARE,group:g",
    "DENIED,group:g"
  })
  void groupsOfTheSource(GroupPositions.Status status, String expected) {
    var group =
        new GroupPositions(
            "g", status, Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(1)));
    assertThat(
            items(
                Move.PROMOTE,
                it -> it.groups(new Both<>(Map.of("g", group), Map.of()), Map.of(), false)))
        .isEqualTo(expected);
  }

  @Test
  void permissions() {
    Optional<List<Acl>> denial = Optional.of(List.of(LinkAcls.block("t").getLast()));
    assertThat(
            items(
                Move.PROMOTE,
                it -> {
                  it.acls(new Both<>(denial, Optional.empty()));
                  it.acls(new Both<>(Optional.of(List.of()), denial));
                  it.users(new Both<>(List.of("a", "b"), List.of("b", "c")));
                  it.quotas(
                      new Both<>(
                          Map.of(),
                          Map.of(
                              new QuotaEntity(Map.of("user", Optional.of("a"))),
                              Map.of("rate", 1.0))));
                }))
        .isEqualTo("acls acls:User:* user:a quota:user=a");
  }

  @ParameterizedTest
  @CsvSource({"group:ab,true", "group:*,true", "*,true", "group:a,false", "topic:*,false"})
  void anItemAcceptsOnlyWhatItNames(String item, boolean isAccepted) {
    assertThat(new Difference("group:ab", "", "").isAcceptedBy(List.of(item)))
        .isEqualTo(isAccepted);
  }
}
