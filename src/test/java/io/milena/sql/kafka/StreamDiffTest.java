package io.milena.sql.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.sql.state.TableHistory;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StreamDiffTest {

  private record InMemory(NavigableMap<byte[], byte[]> map) implements TableHistory.Store {
    @Override
    public void put(byte[] key, byte[] value) {
      map.put(key, value);
    }

    @Override
    public Map.Entry<byte[], byte[]> floor(byte[] key) {
      return map.floorEntry(key);
    }

    @Override
    public void scan(byte[] from, BiPredicate<byte[], byte[]> visitor) {
      var _ =
          new TreeMap<>(map.tailMap(from, true))
              .entrySet().stream()
                  .allMatch(entry -> visitor.test(entry.getKey(), entry.getValue()));
    }
  }

  /** A row is a digit for its timestamp, and a letter for its value. */
  private static ConsumerRecord<byte[], byte[]> row(String text) {
    return new ConsumerRecord<>(
        "t",
        0,
        0,
        text.charAt(0),
        TimestampType.CREATE_TIME,
        0,
        0,
        null,
        Utils.utf8(text.substring(1)),
        new RecordHeaders(),
        Optional.empty());
  }

  @ParameterizedTest
  @CsvSource({
    "OWN_ROWS, 1a 2a 2a 3b, 2a 1a, 2a 3b, true",
    "OWN_ROWS, 1a 2b 3c, 1x 2y, 3c, true",
    "OWN_ROWS, 1a 1b, 1x, 1a 1b, false",
    "OWN_ROWS, 1a 3c, 1a 2b, 3c, false",
    "OWN_ROWS, 1a, 1a 2b, '', true",
    "EQUAL_ROWS, 1a 2b, 1a 2x, 2b, true",
    "NONE, 1a 2b, 1a, 2b, false",
    "NONE, 1a, '', 1a, true",
    "OTHER_INPUT, 1a, '', 1a, false",
    "OTHER_INPUT, 1a, 1a 2b, '', true"
  })
  void findsTheMissingRowsOrDoubts(
      StreamDiff.Trust trust, String wanted, String existing, String missing, boolean isCertain) {
    StreamDiff diff = new StreamDiff(new InMemory(new TreeMap<>(Arrays::compareUnsigned)), trust);
    rows(wanted).forEach(each -> diff.addWanted(row(each)));
    rows(existing).forEach(each -> diff.addExisting(row(each)));

    assertThat(diff.compare()).isEqualTo(isCertain);
    assertThat(rows(wanted).stream().filter(each -> diff.takeIfMissing(row(each))))
        .containsExactlyElementsOf(rows(missing));
  }

  private static List<String> rows(String text) {
    return text.isEmpty() ? List.of() : List.of(text.split(" ", -1));
  }
}
