package io.milena.replication.actor.scrub;

import java.nio.file.Path;

/**
 * The dependencies of scrubbing and repair that the node provides.
 *
 * @param cursorFile the file that stores the progress of the current pass
 */
public record ScrubContext(ScrubSettings settings, Path cursorFile, PeerReader peers) {}
