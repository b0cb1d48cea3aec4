package io.milena.http.segments;

import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpResponse;
import akka.japi.Pair;
import akka.stream.javadsl.Source;
import akka.util.ByteString;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaView;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.RegionReader;
import io.milena.storage.segment.RemoteReadException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Streams the batches of an offset range that begins in tiered storage. Their size is not known in
 * advance, so the response is chunked and supports no ranges. A failed download aborts it.
 *
 * @param endOffset the exclusive end of the range
 */
record TieredBatches(Replica replica, long endOffset) {
  private static final int READ_BYTES = 256 * 1024;

  HttpResponse from(long startOffset) {
    return HttpResponse.create()
        .withEntity(
            HttpEntities.createChunked(
                ContentTypes.APPLICATION_OCTET_STREAM,
                Source.unfoldAsync(startOffset, this::next).filter(ByteString::nonEmpty)));
  }

  private CompletionStage<Optional<Pair<Long, ByteString>>> next(long offset) throws IOException {
    try {
      return CompletableFuture.completedStage(offset < endOffset ? read(offset) : Optional.empty());
    } catch (RemoteReadException remote) {
      if (!remote.isPending()) {
        throw remote;
      }
      return remote
          .retry()
          .thenApply(_ -> Optional.of(Pair.create(offset, ByteString.emptyByteString())));
    } catch (CorruptSegmentException corrupt) {
      var _ = replica.onCorruptRead(offset);
      throw corrupt;
    }
  }

  private Optional<Pair<Long, ByteString>> read(long offset) throws IOException {
    ReplicaView view = replica.clientView();
    if (view.highWatermark() < endOffset) {
      throw new IOException("the replica of " + replica.partition() + " is no longer readable");
    }
    MemoryRecords records =
        RegionReader.read(
            view.log()
                .readVerified(offset, READ_BYTES, view.highWatermark(), true, new CheckBudget()));
    long nextOffset = offset;
    int sizeBytes = 0;
    for (RecordBatch batch : records.batches()) {
      if (batch.baseOffset() < endOffset) {
        nextOffset = batch.nextOffset();
        sizeBytes += batch.sizeInBytes();
      }
    }
    return sizeBytes == 0
        ? Optional.empty()
        : Optional.of(
            Pair.create(nextOffset, ByteString.fromByteBuffer(records.buffer().limit(sizeBytes))));
  }
}
