package io.milena.http.transport;

import static io.milena.http.transport.ConnectionMemory.ORDINARY_BYTES_MAX;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.budget.HeapAccount;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConnectionMemoryTest {

  private final ConnectionMemory memory =
      new ConnectionMemory(HeapAccount.of(4L * ORDINARY_BYTES_MAX));
  private final List<String> evicted = new ArrayList<>();

  private ConnectionMemory.Share hold(String name, int bytes) {
    ConnectionMemory.Share share = memory.share(() -> evicted.add(name));
    share.resize(bytes);
    return share;
  }

  @Test
  void evictsLargeHoldersFirstAndThenTheOldest() {
    hold("oldest", 1).resize(ORDINARY_BYTES_MAX);
    hold("large", 2 * ORDINARY_BYTES_MAX);
    hold("second", ORDINARY_BYTES_MAX);
    assertThat(evicted).isEmpty();

    hold("third", ORDINARY_BYTES_MAX);
    hold("fourth", ORDINARY_BYTES_MAX);
    assertThat(evicted).containsExactly("large");

    hold("probe", 1);
    assertThat(evicted).containsExactly("large", "oldest");
  }

  @Test
  void connectionThatHoldsNothingIsNotEvicted() {
    hold("authenticated", 1).resize(0);
    hold("too large", 5 * ORDINARY_BYTES_MAX);
    assertThat(evicted).containsExactly("too large");
  }

  @Test
  void closedShareStaysEmpty() {
    ConnectionMemory.Share closed = hold("closed", 4 * ORDINARY_BYTES_MAX);
    closed.close();
    closed.resize(1);
    hold("all", 4 * ORDINARY_BYTES_MAX);
    assertThat(evicted).isEmpty();
  }
}
