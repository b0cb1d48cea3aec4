package io.milena.connect.pipeline.message;

/**
 * The settings of a pipeline for display and editing.
 *
 * @param text the settings as a properties file, without defaults and with secrets hidden
 * @param revision identifies the text, so that an edit does not overwrite a concurrent one
 * @param directory the directory of the file that the pipeline was applied from, or empty
 * @param watched whether the worker watches that directory, so that only the file can be edited
 */
public record PipelineSettings(String text, String revision, String directory, boolean watched) {}
