package dev.muster.client;

import dev.muster.entityapi.client.RequestJson;
import dev.muster.sharding.UnserializableMessage;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Caches the names and codecs of the requests that a client has sent. Thread safe. */
final class Operations {
    private record Key(Class<?> type, Class<?> request) {}

    private final Map<Key, RequestJson> cache = new ConcurrentHashMap<>();

    /** Throws {@link UnserializableMessage} if the request or its reply has a type that cannot be serialized. */
    RequestJson describe(Class<?> type, Class<?> request) {
        try {
            return cache.computeIfAbsent(new Key(type, request), key -> RequestJson.of(type, request));
        } catch (IllegalArgumentException unsupported) {
            throw new UnserializableMessage(
                    request.getName() + " was not sent: " + unsupported.getMessage(), unsupported);
        }
    }
}
