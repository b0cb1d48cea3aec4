package io.milena.http.segments;

import akka.http.javadsl.model.DateTime;
import akka.http.javadsl.model.HttpResponse;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.Clock;
import io.milena.http.Endpoint;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Partitions;
import io.milena.http.Responses;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaView;
import io.milena.storage.segment.SegmentFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Serves a partition's log as files for bulk copying: the list of segments, each segment, and the
 * batches of an offset range, in the format used on disk and in the Kafka protocol. Data beyond the
 * high watermark is never served.
 */
public final class SegmentEndpoints {

  private static final String LOG = "/log/{topic}/{partition}";
  private static final String SUFFIX = ".log";

  private static final long SETTLED_MS = 2_000;

  private final Partitions partitions;
  private final Clock clock;

  public SegmentEndpoints(Partitions partitions, Clock clock) {
    this.partitions = partitions;
    this.clock = clock;
  }

  /** Returns the endpoints. */
  public List<Endpoint> endpoints() {
    return List.of(
        new Endpoint("GET", LOG + "/segments", served(SegmentEndpoints::list)),
        new Endpoint("GET", LOG + "/segments/{file}", served(this::file)).streaming(),
        new Endpoint("GET", LOG + "/batches", served(SegmentEndpoints::batches)).streaming());
  }

  private interface ReplicaHandler {
    HttpResponse of(Exchange exchange, Replica replica) throws IOException;
  }

  private Endpoint.Handler served(ReplicaHandler handler) {
    return exchange ->
        partitions.read(
            exchange,
            exchange.path("topic"),
            exchange.pathInt("partition"),
            replica -> handler.of(exchange, replica));
  }

  private static HttpResponse list(Exchange exchange, Replica replica) throws IOException {
    ReplicaView view = replica.view();
    ObjectNode response =
        Responses.object()
            .put("topic", exchange.path("topic"))
            .put("partition", exchange.pathInt("partition"))
            .put("log_start_offset", replica.clientView().log().logStartOffset())
            .put("high_watermark", view.highWatermark());
    ArrayNode files = response.putArray("segments");
    for (SegmentFile file : view.log().segmentFiles(view.highWatermark())) {
      files
          .addObject()
          .put("base_offset", file.baseOffset())
          .put("end_offset", file.endOffset())
          .put("size_bytes", file.sizeBytes())
          .put("first_timestamp_ms", file.firstTimestampMs())
          .put("newest_timestamp_ms", file.newestTimestampMs())
          .put("sealed", file.sealed())
          .put("etag", "\"" + file.tag() + "\"")
          .put("href", href(exchange, file));
    }
    return Responses.json(200, response);
  }

  private static String href(Exchange exchange, SegmentFile file) {
    String list = exchange.request().getUri().getPathString();
    return list.replaceAll("/+$", "")
        + "/"
        + String.format(Locale.ROOT, "%020d", file.baseOffset())
        + SUFFIX;
  }

  private HttpResponse file(Exchange exchange, Replica replica) throws IOException {
    ReplicaView view = replica.view();
    String name = exchange.path("file");
    long baseOffset = baseOffset(name);
    SegmentFile file =
        view.log()
            .segmentFile(baseOffset, view.highWatermark())
            .orElseThrow(() ->
                new HttpFailure(
                    404,
                    404,
                    "there is no segment "
                        + name
                        + ": retention may have removed it; see the list of segments"));
    return new FileResponse(replica, List.of(file), file.tag(), modified(file)).to(exchange);
  }

  /**
   * Returns the modification time, or null if it is too recent. HTTP dates have a resolution of one
   * second, so a date identifies the data only after that second has passed.
   */
  private @Nullable DateTime modified(SegmentFile file) {
    long nowMs = clock.wallClockMs();
    return file.changedMs().isPresent() && nowMs - file.changedMs().getAsLong() >= SETTLED_MS
        ? DateTime.create(file.changedMs().getAsLong() / 1_000 * 1_000)
        : null;
  }

  private static long baseOffset(String name) {
    String digits =
        name.endsWith(SUFFIX) ? name.substring(0, name.length() - SUFFIX.length()) : name;
    try {
      return Long.parseLong(digits);
    } catch (NumberFormatException _) {
      throw new HttpFailure(
          404, 404, "there is no segment '" + name + "': a segment is named by its base offset");
    }
  }

  private static HttpResponse batches(Exchange exchange, Replica replica) throws IOException {
    ReplicaView view = replica.clientView();
    long start = view.log().logStartOffset();
    long end = view.highWatermark();
    long from = exchange.queryLong("from", start, 0, Long.MAX_VALUE);
    long to = exchange.queryLong("to", end, 0, Long.MAX_VALUE);
    if (from < start || from > end) {
      throw new HttpFailure(
          416,
          416,
          "offset " + from + " cannot be read: the log has offsets from " + start + " to " + end);
    }
    if (to < from) {
      throw HttpFailure.badRequest("to is " + to + ", which is less than from, " + from);
    }
    if (from < view.log().localStartOffset()) {
      return new TieredBatches(replica, Math.min(to, end)).from(from);
    }
    List<SegmentFile> parts = view.log().batches(from, Math.min(to, end));
    String tags = parts.stream().map(SegmentFile::tag).collect(Collectors.joining(" "));
    return new FileResponse(
            replica,
            parts,
            UUID.nameUUIDFromBytes(tags.getBytes(StandardCharsets.UTF_8)).toString(),
            null)
        .to(exchange);
  }
}
