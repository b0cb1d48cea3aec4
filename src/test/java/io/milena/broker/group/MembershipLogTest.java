package io.milena.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Tests the ordering, batching and rollback of membership writes. */
class MembershipLogTest {

  private static final Moment NOW = new Moment(0, 0);
  private static final RecordValue VALUE = writer -> writer.int32(1);
  private static final RecordType TYPE = RecordType.named(5, GroupType.CONSUMER, (_, _) -> VALUE);

  private final Effects out = new Effects();
  private final Appends appends = new Appends();
  private final List<Errors> outcomes = new ArrayList<>();
  private int rollbacks;
  private final MembershipLog log = new MembershipLog("g", appends, (_, _) -> rollbacks++);

  @Test
  void writesWaitForTheAppendInFlightAndShareTheNext() {
    request("a");
    request("b");
    request("c");
    assertThat(out.appends()).hasSize(1);
    assertThat(outcomes).isEmpty();
    complete(Errors.NONE);
    assertThat(outcomes).containsExactly(Errors.NONE);
    assertThat(out.appends().getLast().records()).hasSize(2);
  }

  @Test
  void failedAppendRollsBackTheWritesThatBuildOnIt() {
    log.replay(TYPE.key("a"), VALUE);
    long sizeBytes = log.sizeBytes();
    log.write(TYPE.key("a"), null);
    request();
    request("b");
    complete(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(log.keys()).containsExactly(TYPE.key("a"));
    assertThat(log.sizeBytes()).isEqualTo(sizeBytes);
    assertThat(rollbacks).isEqualTo(1);
    assertThat(outcomes).containsExactly(Errors.NOT_ENOUGH_REPLICAS, Errors.NOT_ENOUGH_REPLICAS);
    assertThat(out.appends()).hasSize(1);
  }

  @Test
  void responseAfterTimedOutAppendWaitsForConfirmation() {
    request("a");
    complete(Errors.REQUEST_TIMED_OUT);
    request();
    assertThat(outcomes).containsExactly(Errors.REQUEST_TIMED_OUT);
    complete(Errors.NONE);
    request();
    assertThat(outcomes).containsExactly(Errors.REQUEST_TIMED_OUT, Errors.NONE, Errors.NONE);
    assertThat(out.appends()).hasSize(2);
  }

  private void request(String... members) {
    for (String member : members) {
      log.write(TYPE.key(member), VALUE);
    }
    log.afterWrites((error, _, _) -> outcomes.add(error));
    log.flush(NOW, out);
  }

  private void complete(Errors error) {
    appends.end(out.appends().getLast().appendId()).completion().completed(error, NOW, out);
    log.flush(NOW, out);
  }
}
