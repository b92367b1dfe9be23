package dev.muster.sharding.saga;

import dev.muster.sharding.Wire;

/** What a workflow waits for. */
@Wire("Workflow.Awaited")
public enum AwaitedInput {
    /** For nothing. At a step: for an operator, because the call must not be repeated automatically. */
    NONE,
    /** For the answer to a stored message. */
    ANSWER,
    /** For a service outside. */
    CALL,
    /** For a time. */
    TIME,
    /** For somebody to send it something. */
    VALUE,
    /** For the next attempt. */
    RETRY
}
