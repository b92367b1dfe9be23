package dev.muster.spring;

import dev.muster.membership.marker.Internal;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.bridge.OutsideCalls;
import org.jspecify.annotations.Nullable;

/**
 * The idempotency key of a web request, with the time of its first attempt and its signed-in user. Declare it as a
 * parameter of a controller's method, in Spring MVC or WebFlux. A request without a valid {@code Idempotency-Key} then
 * gets status 400. A page's {@code call} retries a failure only if the controller has called {@link #once}. Thread safe.
 *
 * <pre>{@code
 * @PostMapping("/counters/{id}/add")
 * CompletionStage<Long> add(@PathVariable String id, IdempotentCall call) {
 *     return call.once(counters.get(id)).ask(new Counter.Add(1));
 * }
 * }</pre>
 */
public final class IdempotentCall {
    private final OutsideCalls.Key key;
    private final @Nullable String principal;
    private final Runnable onUse;

    /** Creates a call, whose principal is null if the user is anonymous. */
    @Internal
    public IdempotentCall(OutsideCalls.Key key, @Nullable String principal, Runnable onUse) {
        this.onUse = onUse;
        this.key = key;
        this.principal = principal;
    }

    /**
     * Returns a reference through which a request takes effect once, however often this web request is repeated. The key
     * belongs to the contents, the context and the user of its first request.
     *
     * @throws IllegalStateException if the entity type stores nothing
     */
    public <E extends Entity<E>> OnceRef<E> once(EntityRef<E> entity) {
        OnceRef<E> reference = OutsideCalls.once(entity, key, principal);
        onUse.run();
        return reference;
    }
}
