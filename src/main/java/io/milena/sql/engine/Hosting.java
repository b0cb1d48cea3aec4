package io.milena.sql.engine;

import io.milena.sql.flink.JobHost;
import java.nio.file.Path;

/**
 * Where the persistent queries of a server run.
 *
 * @param serverId identifies the server's data directory
 * @param checkpoints the directory that has a subdirectory for each query
 */
public record Hosting(JobHost host, String serverId, Path checkpoints) {}
