package dev.muster.spring.api;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import dev.muster.spring.EntityComponent;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** An entity that replies when the test lets it. */
@EntityComponent
public final class Gate extends Entity<Gate> {
    /** The pending reply of each entity that has received a request. */
    static final Map<String, CompletableFuture<String>> WAITING = new ConcurrentHashMap<>();

    public record Pass() implements Request<Gate, String> {}

    public record Open(String reply) implements Request<Gate, Void> {}

    private final Waiting<String> callers = new Waiting<>();

    Gate() {
        on(Pass.class, pass -> {
            pipe(WAITING.computeIfAbsent(id(), id -> new CompletableFuture<>()), Open::new);
            return replyLater(callers);
        });
        on(Open.class, open -> {
            callers.replyAll(open.reply());
            return done();
        });
    }
}
