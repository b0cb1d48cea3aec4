package io.milena.sql.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.retention.ReaderSource;
import io.milena.metadata.MetadataFixture;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QueryReadersTest {

  private static final class NoReplicas implements ReplicaDirectory {
    @Override
    public @Nullable Replica find(TopicPartition partition) {
      return null;
    }

    @Override
    public List<Replica> all() {
      return List.of();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "delete,  orders-sql-dead-letters,          1",
    "delete,  orders-sql-dead-letters-expiring, 0",
    "compact, orders-sql-dead-letters,          0",
    "compact, deleted-sql-dead-letters,         1",
  })
  void onlyLettersWithoutTheRowsOfATableAreKept(String defaultPolicy, String letters, int readers)
      throws IOException {
    MetadataFixture cluster = MetadataFixture.withNodes(1);
    cluster.create(MetadataFixture.topic("orders", 1, 1));
    cluster.create(MetadataFixture.topic(letters, 1, 1));
    var query =
        new ReaderSource.Query(
            Set.of(new TopicPartition(letters, 0)), 0, List.of(), cluster.image());

    var source = new QueryReaders(new NoReplicas(), Map.of("log.cleanup.policy", defaultPolicy));

    assertThat(source.readers(query)).hasSize(readers);
  }
}
