package io.milena.connect.search;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.jspecify.annotations.Nullable;

/**
 * Sends each batch before it takes the next, so whatever Connect commits is in the index. While the
 * engine is away or busy, Connect hands the same batch in again, after growing pauses.
 */
public final class SearchSinkTask extends SinkTask {

  private static final int REQUEST_CHARACTERS = 4 << 20;
  private static final long FIRST_PAUSE_MS = 100;
  private static final long PAUSE_MS_MAX = 5_000;

  private @Nullable SearchEngine engine;
  private @Nullable BulkActions actions;
  private long pauseMs = FIRST_PAUSE_MS;

  private record Refusal(SinkRecord record, DataException reason) {}

  @Override
  public void start(Map<String, String> given) {
    SearchSettings settings = new SearchSettings(given);
    engine = new SearchEngine(settings);
    actions = new BulkActions(settings);
  }

  @Override
  public void put(Collection<SinkRecord> records) {
    List<Refusal> refusals = new ArrayList<>();
    try {
      for (Iterator<SinkRecord> rest = records.iterator(); rest.hasNext(); ) {
        sendSome(rest, refusals);
      }
    } catch (RetriableException passing) {
      context.timeout(pauseMs);
      pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
      throw passing;
    }
    pauseMs = FIRST_PAUSE_MS;
    // Only now, or a batch that comes again would leave its dead letters twice.
    for (Refusal refusal : refusals) {
      ErrantRecordReporter reporter = context.errantRecordReporter();
      if (reporter == null) {
        throw refusal.reason;
      }
      reporter.report(refusal.record, refusal.reason);
    }
  }

  private void sendSome(Iterator<SinkRecord> rest, List<Refusal> refusals) {
    List<SinkRecord> sent = new ArrayList<>();
    List<String> lines = new ArrayList<>();
    int characters = 0;
    while (rest.hasNext() && characters < REQUEST_CHARACTERS) {
      SinkRecord record = rest.next();
      try {
        lines.add(requireNonNull(actions).of(record));
        sent.add(record);
        characters += lines.getLast().length();
      } catch (DataException unfit) {
        refusals.add(new Refusal(record, unfit));
      }
    }
    if (!lines.isEmpty()) {
      requireNonNull(engine)
          .bulk(lines)
          .forEach((place, reason) ->
              refusals.add(new Refusal(sent.get(place), new DataException(reason))));
    }
  }

  @Override
  public void stop() {
    if (engine != null) {
      engine.close();
    }
  }

  @Override
  public String version() {
    return SearchSinkConnector.VERSION;
  }
}
