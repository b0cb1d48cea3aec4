package io.milena.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.transaction.TransactionRules.Verdict;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionRulesTest {

  private static final long SPARE = 99;
  private static final TopicPartition PARTITION = new TopicPartition("p", 0);

  private static TransactionMetadata in(TransactionState state, int epoch, int version) {
    return new TransactionMetadata(
        7,
        -1,
        -1,
        (short) epoch,
        (short) -1,
        1_000,
        state,
        state == TransactionState.ONGOING ? Set.of(PARTITION) : Set.of(),
        1,
        1,
        (short) version);
  }

  private static TransactionRequest.End end(int epoch, boolean committed, int version) {
    return new TransactionRequest.End(
        new EndTxnRequestData()
            .setTransactionalId("t")
            .setProducerId(7)
            .setProducerEpoch((short) epoch)
            .setCommitted(committed),
        (short) version,
        SPARE);
  }

  private static String reported(Verdict verdict) {
    return switch (verdict) {
      case Verdict.Respond(Message response) -> reported(response);
      case Verdict.Store(TransactionMetadata next, Message response) ->
          next.state() + " " + reported(response);
      case Verdict.Wait _ -> "waits";
      case Verdict.EndFirst _ -> "ends the other first";
    };
  }

  private static String reported(Message response) {
    return switch (response) {
      case EndTxnResponseData it -> Errors.forCode(it.errorCode()) + " " + it.producerEpoch();
      case InitProducerIdResponseData it ->
          Errors.forCode(it.errorCode()) + " " + it.producerId() + " " + it.producerEpoch();
      default -> response.toString();
    };
  }

  /**
   * Tests the table of KIP-890 for a producer whose epoch is 5, or was 5 before its response was
   * lost.
   */
  @ParameterizedTest
  @CsvSource({
    "ONGOING,         5, true,  PREPARE_COMMIT NONE 6",
    "ONGOING,         5, false, PREPARE_ABORT NONE 6",
    "ONGOING,         6, true,  PRODUCER_FENCED -1",
    "EMPTY,           5, true,  EMPTY INVALID_TXN_STATE -1",
    "EMPTY,           5, false, COMPLETE_ABORT NONE 6",
    "EMPTY,           6, false, PRODUCER_FENCED -1",
    "COMPLETE_ABORT,  5, true,  COMPLETE_ABORT INVALID_TXN_STATE -1",
    "COMPLETE_ABORT,  5, false, COMPLETE_ABORT NONE 6",
    "COMPLETE_ABORT,  6, true,  PRODUCER_FENCED -1",
    "COMPLETE_ABORT,  6, false, NONE 6",
    "COMPLETE_COMMIT, 5, true,  COMPLETE_COMMIT INVALID_TXN_STATE -1",
    "COMPLETE_COMMIT, 5, false, COMPLETE_ABORT NONE 6",
    "COMPLETE_COMMIT, 6, true,  NONE 6",
    "COMPLETE_COMMIT, 6, false, INVALID_TXN_STATE -1",
    "PREPARE_COMMIT,  6, true,  NONE 6",
    "PREPARE_COMMIT,  6, false, INVALID_TXN_STATE -1",
    "PREPARE_ABORT,   6, true,  PRODUCER_FENCED -1",
    "PREPARE_ABORT,   6, false, NONE 6"
  })
  void endTxnWithEpochBump(TransactionState state, int epoch, boolean committed, String message) {
    assertThat(reported(TransactionRules.end(in(state, epoch, 2), end(5, committed, 2), 10)))
        .isEqualTo(message);
  }

  @ParameterizedTest
  @CsvSource({
    "ONGOING,         5, true,  PREPARE_COMMIT NONE -1",
    "COMPLETE_COMMIT, 5, true,  NONE -1",
    "COMPLETE_COMMIT, 5, false, INVALID_TXN_STATE -1",
    "PREPARE_ABORT,   5, false, NONE -1",
    "EMPTY,           5, true,  INVALID_TXN_STATE -1",
    "COMPLETE_COMMIT, 6, true,  PRODUCER_FENCED -1"
  })
  void endTxnFromOlderClients(
      TransactionState state, int epoch, boolean committed, String message) {
    assertThat(reported(TransactionRules.end(in(state, epoch, 0), end(5, committed, 0), 10)))
        .isEqualTo(message);
  }

  @Test
  void producerWithExhaustedEpochsGetsNewId() {
    int last = Short.MAX_VALUE - 1;
    Verdict verdict =
        TransactionRules.end(in(TransactionState.ONGOING, last, 2), end(last, true, 2), 10);
    assertThat(reported(verdict)).isEqualTo("PREPARE_COMMIT NONE 0");
    TransactionMetadata completed = ((Verdict.Store) verdict).next().completed(11);
    assertThat(completed.producerId()).isEqualTo(SPARE);
    assertThat(completed.producerEpoch()).isZero();
    assertThat(reported(TransactionRules.end(completed, end(last, true, 2), 12)))
        .as("retry after a lost response")
        .isEqualTo("NONE 0");
  }

  private static Verdict init(@Nullable TransactionMetadata it, long producerId, int epoch) {
    return TransactionRules.initProducer(
        it,
        new TransactionRequest.InitProducer(
            new InitProducerIdRequestData()
                .setTransactionalId("t")
                .setTransactionTimeoutMs(1_000)
                .setProducerId(producerId)
                .setProducerEpoch((short) epoch),
            SPARE),
        900_000,
        10);
  }

  @Test
  void newProducerFencesPreviousOne() {
    assertThat(reported(init(null, -1, -1))).isEqualTo("EMPTY NONE 99 0");
    assertThat(reported(init(in(TransactionState.COMPLETE_COMMIT, 5, 2), -1, -1)))
        .isEqualTo("EMPTY NONE 7 6");
    assertThat(reported(init(in(TransactionState.ONGOING, 5, 2), -1, -1)))
        .isEqualTo("ends the other first");
    assertThat(reported(init(in(TransactionState.PREPARE_COMMIT, 5, 2), -1, -1)))
        .isEqualTo("waits");
    assertThat(reported(init(in(TransactionState.EMPTY, Short.MAX_VALUE - 1, 2), -1, -1)))
        .isEqualTo("EMPTY NONE 99 0");
  }

  /** KIP-360. */
  @Test
  void aProducerRecoversUnlessItWasReplaced() {
    Verdict recovered = init(in(TransactionState.COMPLETE_ABORT, 5, 2), 7, 5);
    assertThat(reported(recovered)).isEqualTo("EMPTY NONE 7 6");
    assertThat(reported(init(((Verdict.Store) recovered).next(), 7, 5)))
        .as("retry after a lost response")
        .isEqualTo("EMPTY NONE 7 6");
    assertThat(reported(init(in(TransactionState.EMPTY, 5, 2), 7, 4)))
        .isEqualTo("PRODUCER_FENCED -1 -1");
    assertThat(reported(init(in(TransactionState.EMPTY, 5, 2), 8, 5)))
        .isEqualTo("PRODUCER_FENCED -1 -1");
  }

  @Test
  void aProducerThatWasReplacedDoesNotEndItsSuccessorsTransaction() {
    assertThat(reported(init(in(TransactionState.ONGOING, 5, 2), 7, 4)))
        .isEqualTo("PRODUCER_FENCED -1 -1");
    assertThat(reported(init(in(TransactionState.ONGOING, 5, 2), 7, 5)))
        .isEqualTo("ends the other first");
  }

  /** This applies to both the newest and older versions of the transaction protocol. */
  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void producerContinuesInNextEpochAfterTransactionTimeout(int version) {
    TransactionMetadata aborting =
        TransactionRules.fenced(in(TransactionState.ONGOING, 5, version), 10);
    assertThat(aborting.producerEpoch()).as("epoch of the markers").isEqualTo((short) 6);
    assertThat(aborting.version())
        .as("which is newer than that of the records")
        .isEqualTo((short) 2);
    TransactionMetadata aborted = aborting.completed(11);
    assertThat(reported(TransactionRules.end(aborted, end(5, false, 2), 12))).isEqualTo("NONE 6");
    assertThat(reported(TransactionRules.end(aborted, end(5, true, 2), 12)))
        .isEqualTo("PRODUCER_FENCED -1");
    Verdict recovered = init(aborted, 7, 5);
    assertThat(reported(recovered)).isEqualTo("EMPTY NONE 7 6");
    assertThat(reported(init(aborted, -1, -1))).as("another producer").isEqualTo("EMPTY NONE 7 7");
  }

  @Test
  void producerGetsNewIdAfterTimeoutInLastEpoch() {
    int last = Short.MAX_VALUE - 1;
    TransactionMetadata aborting =
        TransactionRules.fenced(in(TransactionState.ONGOING, last, 2), 10);
    assertThat(reported(TransactionRules.end(aborting, end(last, false, 2), 11)))
        .isEqualTo("waits");
    TransactionMetadata aborted = aborting.completed(11);
    assertThat(reported(init(aborted, 7, last))).isEqualTo("EMPTY NONE 99 0");
    Verdict ended = TransactionRules.end(aborted, end(last, false, 2), 12);
    assertThat(reported(ended)).isEqualTo("COMPLETE_ABORT NONE 0");
    TransactionMetadata next = ((Verdict.Store) ended).next();
    assertThat(next.producerId()).isEqualTo(SPARE);
    assertThat(reported(TransactionRules.end(next, end(last, false, 2), 13)))
        .as("retry after a lost response")
        .isEqualTo("NONE 0");
  }
}
