package io.milena.broker.coordinator;

/**
 * Work that a state machine needs done outside its own partition, such as writing transaction
 * markers. A task is retried until it succeeds, unless its result can report a failure. It is a
 * value, and the same value is passed to {@link CoordinatorStateMachine#onTaskCompleted} on
 * completion.
 */
public interface CoordinatorTask {}
