package dev.muster.sharding;

/**
 * An event and the part of its request's context that was {@linkplain EventSourcedEntity#storeContextWithEvents stored
 * with it}.
 *
 * @param <V> the type of the event
 */
public record EventWithContext<V>(V event, RequestContext context) {}
