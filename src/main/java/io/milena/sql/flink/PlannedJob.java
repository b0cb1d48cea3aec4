package io.milena.sql.flink;

import org.apache.flink.runtime.jobgraph.JobGraph;

/** A job that is ready to be submitted. Planning has no side effects, so it can be discarded. */
public record PlannedJob(JobGraph graph, JobContext context) {}
