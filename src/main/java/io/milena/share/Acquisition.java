package io.milena.share;

import java.util.List;

/**
 * The records that a request has locked in one partition.
 *
 * @param ranges the locked records in offset order; may be empty
 * @param remaining what the request may still acquire from other partitions
 */
public record Acquisition(List<AcquiredRange> ranges, AcquireLimits remaining) {}
