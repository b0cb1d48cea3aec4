package io.milena.metadata;

import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import java.util.List;

/**
 * The quorum leader's decision on a command.
 *
 * @param records the records to append as one atomic log entry; empty if nothing changes
 * @param reply the reply to send after the records are committed
 * @param image the image with the records applied, against which the next command is decided
 */
public record Decision<R extends MetadataReply>(
    List<MetadataRecord> records, R reply, MetadataImage image) {

  public Decision {
    records = List.copyOf(records);
  }
}
