package io.milena.connect.copy.source;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Moves the offsets of MySQL and MariaDB past a statement that has changed the schema. Until the
 * next transaction, Debezium's offsets lack the statement's GTID, although its schema history has
 * the statement. A restart would apply it twice, which fails for a renamed column.
 */
final class StatementOffsets {

  private static final String GTIDS = "gtids";

  /** MariaDB's DOMAIN-SERVER-NUMBER, or MySQL's UUID:NUMBER. */
  private static final Pattern GTID =
      Pattern.compile("(?:(\\d+)-\\d+-|([0-9a-f-]{36}):)(\\d{1,18})");

  private @Nullable Object before;
  private String after = "";

  /** Notes the record of a statement, and returns it with its corrected offset. */
  SourceRecord ofStatement(SourceRecord record) {
    Struct source = ((Struct) record.value()).getStruct("source");
    before = record.sourceOffset().get(GTIDS);
    after = plus(Objects.toString(before, ""), Objects.toString(source.get("gtid"), ""));
    return corrected(record);
  }

  /** Returns a statement or a heartbeat with an offset that is past the latest statement. */
  SourceRecord corrected(SourceRecord record) {
    if (before == null || !before.equals(record.sourceOffset().get(GTIDS))) {
      return record;
    }
    Map<String, Object> offset = new HashMap<>(record.sourceOffset());
    offset.put(GTIDS, after);
    return TableCapture.withOffset(record, record.sourcePartition(), offset);
  }

  /** Adds a GTID to a set that ends with its predecessor, and returns any other set unchanged. */
  static String plus(String set, String gtid) {
    Matcher own = GTID.matcher(gtid);
    if (!own.matches()) {
      return set;
    }
    long previous = Long.parseLong(own.group(3)) - 1;
    return own.group(1) != null
        ? set.replaceFirst("(?<=^|,)%s-\\d+-%d(?=,|$)".formatted(own.group(1), previous), gtid)
        : set.replaceFirst(
            "(%s(?::[\\d-]+)*?:\\d+)-%d(?=,|$)".formatted(own.group(2), previous),
            "$1-" + own.group(3));
  }
}
