package io.milena.http.view;

import akka.http.javadsl.model.ContentType;
import akka.http.javadsl.model.HttpMethods;
import akka.http.javadsl.model.HttpResponse;
import akka.util.ByteString;
import akka.util.ByteStringBuilder;
import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.WorkingMemory;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.transport.ResponseMemory;
import java.util.List;

/**
 * The body of a response with records in JSON. The text of each record counts as {@link
 * ResponseMemory} from its creation until it is sent. This class is thread-safe.
 */
public final class RecordsBody {

  /** A smaller body is copied to one buffer, because each buffer takes a write with TLS. */
  private static final int COPIED_BYTES_MAX = 2 * 1024 * 1024;

  private static final ByteString COMMA = ByteString.fromString(",");

  private final Exchange exchange;
  private final NodeMemory ofNode;
  private final ResponseMemory memory;

  public RecordsBody(Exchange exchange, NodeMemory ofNode) {
    this.ofNode = ofNode;
    this.exchange = exchange;
    this.memory = newShare();
    var _ = exchange.responded().thenRun(this::clear);
  }

  private ResponseMemory newShare() {
    return ResponseMemory.ofRequest(ofNode, exchange.client().tenant());
  }

  /** Counts bytes until the request has its response. */
  public void hold(long sizeBytes) {
    memory.add(sizeBytes);
    if (exchange.responded().isDone()) {
      clear();
    }
  }

  /**
   * Like {@link #hold}, for bytes that the request can still do without.
   *
   * @throws HttpFailure 503 if memory is short
   */
  public void reserve(long sizeBytes) {
    if (sizeBytes > 0 && !memory.hasCapacityFor(sizeBytes)) {
      throw HttpFailure.overBudget(memory.rejection());
    }
    hold(sizeBytes);
  }

  /** Stops counting some of the bytes that were held. */
  public void release(long sizeBytes) {
    hold(-sizeBytes);
  }

  /** Calls {@link Rendering#admit} for a record of this body. */
  public WorkingMemory.Reservation admit(int sizeBytes, boolean usesSchemas) {
    return Rendering.admit(memory, sizeBytes, usesSchemas);
  }

  /** Stops counting everything that was held. */
  public void clear() {
    memory.resize(0);
  }

  /** Returns a response with records, which are separated by commas, between two pieces of JSON. */
  public HttpResponse respond(ContentType type, String before, List<byte[]> records, String after) {
    ByteStringBuilder parts = new ByteStringBuilder().append(ByteString.fromString(before));
    for (int i = 0; i < records.size(); i++) {
      if (i > 0) {
        parts.append(COMMA);
      }
      parts.append(ByteString.fromArrayUnsafe(records.get(i)));
    }
    ByteString body = parts.append(ByteString.fromString(after)).result();
    if (!exchange.request().method().equals(HttpMethods.HEAD)) {
      exchange.socket().holdUntilSent(newShare(), body.size());
    }
    return HttpResponse.create()
        .withEntity(type, body.size() <= COPIED_BYTES_MAX ? body.compact() : body);
  }
}
