package dev.muster.sharding.entity;

import java.util.function.Supplier;

/**
 * The mailbox message for a completed pipe: where it was started, the request that it produced, and its trace
 * context. The simple name of this class is a documented metric and span label, so it must not change.
 */
record Piped(NodePipeSink sink, Supplier<Object> request, String trace) {
    /**
     * Returns whether the result must be dropped. It outlives a failure of its instance, unless the entity has been
     * erased or the work may be started again: by {@code onActivate}, or by a parked request that is sent again.
     */
    boolean isObsolete() {
        return sink.epoch() != sink.activation().pipeEpoch()
                || (sink.servesParkedRequest() && sink.isInstanceStopped());
    }
}
