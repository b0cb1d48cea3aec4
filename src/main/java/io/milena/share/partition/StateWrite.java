package io.milena.share.partition;

import io.milena.share.state.StateRange;
import java.util.List;

/**
 * A change to the stored state of a share-partition.
 *
 * @param startOffset the offset below which every record is complete
 * @param ranges the changed records; where ranges overlap, the later one applies
 */
public record StateWrite(long startOffset, List<StateRange> ranges) {}
