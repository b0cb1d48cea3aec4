package io.milena.metadata;

import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.ArrayList;
import java.util.List;

/**
 * Accumulates the metadata records that a command generates, and the image with them applied. Each
 * item of a command therefore sees the effects of the earlier items.
 */
final class Draft {

  private final List<MetadataRecord> records = new ArrayList<>();
  private MetadataImage image;

  Draft(MetadataImage image) {
    this.image = image;
  }

  /** Creates a draft that extends an existing decision. */
  Draft(Decision<?> decision) {
    this.image = decision.image();
    this.records.addAll(decision.records());
  }

  MetadataImage image() {
    return image;
  }

  void add(MetadataRecord record) {
    records.add(record);
    image = MetadataReplay.replay(image, record);
  }

  /** Adds the record for a change of a replica set, unless the set is unchanged. */
  void change(ReplicaSetImage before, ReplicaSetImage after) {
    if (!after.equals(before)) {
      add(new MetadataRecord.ReplicaSetChanged(after));
    }
  }

  /** Returns the finished decision: the records to commit, and the reply to send afterwards. */
  <R extends MetadataReply> Decision<R> decided(R reply) {
    return new Decision<>(records, reply, image);
  }
}
