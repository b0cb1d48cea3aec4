package io.milena.metadata.journal;

import java.nio.file.Path;

/**
 * Reports that a journal could not be opened, or that a write failed for a reason other than lack
 * of space. The journal rejects all further requests. This event is published once on the actor
 * system's event stream.
 */
public record JournalFailed(Path directory, Exception cause) {}
