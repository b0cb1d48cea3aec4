package io.milena.metadata.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.raft.DurableState;
import io.milena.metadata.raft.Entry;
import io.milena.metadata.raft.EntryPayload;
import io.milena.metadata.raft.Membership;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RaftLogTest {

  @ParameterizedTest
  @CsvSource({"10, 5", "4000000, 2", "9000000, 0"})
  void entriesBeforeSnapshotAreLimitedInNumberAndSize(int entryBytes, int retained) {
    RaftLog log = new RaftLog(DurableState.initial(Membership.ofVoters(1)));
    EntryPayload payload = new EntryPayload.Command(new byte[entryBytes]);
    for (int index = 1; index <= 8; index++) {
      log.append(new Entry(index, 1, payload));
    }

    var _ = log.compact(8, new byte[0], 5);

    assertThat(log.lastIndex() - log.baseIndex()).isEqualTo(retained);
  }
}
