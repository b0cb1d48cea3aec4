package io.milena.connect.pipeline.cdc;

import io.milena.connect.pipeline.Finding.Severity;

/** A finding about a database, and the setting at whose line the dry run reports it. */
public record Problem(Severity severity, String setting, String text) {}
