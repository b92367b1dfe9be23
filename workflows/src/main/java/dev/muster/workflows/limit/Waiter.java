package dev.muster.workflows.limit;

import dev.muster.sharding.Wire;

/**
 * A call that needs a permit.
 *
 * @param key the call's idempotency key, which identifies it in the queue
 * @param type the type of its workflow
 * @param id the id of its workflow
 * @param tag identifies the step or branch in the request that wakes the workflow
 * @param sinceMillis when this attempt began to wait, which decides the place of a call without an origin
 */
@Wire("RateLimit.Waiter")
public record Waiter(String key, String type, String id, String tag, long sinceMillis) {
    Waiter since(long millis) {
        return new Waiter(key, type, id, tag, millis);
    }
}
