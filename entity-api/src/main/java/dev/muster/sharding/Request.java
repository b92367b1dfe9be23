package dev.muster.sharding;

/**
 * A message that entities of type {@code E} accept and reply to with an {@code R}. The compiler uses the two type
 * parameters to check the receiver and the reply of every request.
 *
 * <p>Declare requests as records that implement a sealed interface nested in the entity class:
 *
 * <pre>{@code
 * public sealed interface Command<R> extends Request<Counter, R> permits Add, Get {}
 * public record Add(long by) implements Command<Long> {}
 * public record Get() implements Command<Long> {}
 * }</pre>
 *
 * <p>These records form the entity's protocol. Each is sent under its {@linkplain Wire wire name}, and the entity
 * accepts no other types. An encoded request or reply is limited to 16 MiB ({@code muster.largest-message}).
 *
 * @param <E> the entity class
 * @param <R> the reply type, or {@code Void} for a request that is only acknowledged
 */
@SuppressWarnings("unused") // These are phantom type parameters, which tie a request to its entity and its reply type.
public interface Request<E extends Entity<E>, R> {}
