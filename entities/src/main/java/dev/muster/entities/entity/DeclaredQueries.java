package dev.muster.entities.entity;

import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/** The requests that a node's application has declared to be reads, which revive no erased entity. Thread safe. */
public final class DeclaredQueries implements Extension {
    private static final PerSystemExtensionId<DeclaredQueries> ID =
            new PerSystemExtensionId<>(system -> new DeclaredQueries());

    private final Map<String, Set<String>> byType = new ConcurrentHashMap<>();

    private DeclaredQueries() {}

    public static DeclaredQueries of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Declares a request by its wire name, without a version. */
    public void add(String typeName, String requestName) {
        namesOf(typeName).add(requestName);
    }

    /** Returns a live view of one type's requests. */
    public Set<String> namesOf(String typeName) {
        return byType.computeIfAbsent(typeName, name -> ConcurrentHashMap.newKeySet());
    }
}
