package dev.muster.crdt;

import dev.muster.crdt.Presence.Diff;
import dev.muster.membership.log.OneLineLogger;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Looks up application data, such as users' names and pictures, for the keys of a presence topic. Keys are looked up in
 * batches, so a thousand users who join together cause one query. If a lookup fails or times out, the diff is still
 * delivered, with fallback values. Thread safe.
 *
 * <pre>{@code
 * Profiles<String> names = new Profiles<>(users::findNames, Duration.ofSeconds(1), id -> "Guest");
 * room.subscribe(names.beside((diff, nameById) -> render(diff, nameById)));
 * }</pre>
 *
 * @param lookUp loads the profiles for a sorted set of keys; keys missing from its result get the fallback
 * @param timeout how long to wait for a lookup; must be positive
 * @param fallback computes a default profile from a key; it must be fast
 * @param <P> the type of a profile
 */
public record Profiles<P>(
        Function<? super SortedSet<String>, ? extends CompletionStage<? extends Map<String, P>>> lookUp,
        Duration timeout,
        Function<String, P> fallback) {
    private static final Logger LOG = OneLineLogger.of(Profiles.class);

    /**
     * Validates the timeout.
     *
     * @throws IllegalArgumentException if the timeout is not positive
     */
    public Profiles {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout must be positive, was " + timeout);
        }
    }

    /**
     * Returns a listener for {@link Presence#subscribe} that loads the profiles of all keys in each diff with one
     * lookup, and passes both to {@code listener}. Changes during the lookup are delivered in the next diff.
     */
    public Consumer<Diff> beside(BiConsumer<? super Diff, ? super Map<String, P>> listener) {
        return diff -> {
            SortedSet<String> keys = new TreeSet<>();
            Stream.concat(diff.joined().stream(), diff.left().stream())
                    .forEach(change -> keys.add(change.entry().key()));
            listener.accept(diff, of(keys));
        };
    }

    /** Returns the profiles of the keys, loaded with one lookup. Blocks until the lookup completes or times out. */
    public Map<String, P> of(Collection<String> keys) {
        Map<String, P> profiles = new TreeMap<>();
        if (!keys.isEmpty()) {
            keys.forEach(key -> profiles.put(key, fallback.apply(key)));
            lookUpOrEmpty(new TreeSet<>(keys)).forEach(profiles::replace);
        }
        return Collections.unmodifiableMap(profiles);
    }

    private Map<String, P> lookUpOrEmpty(SortedSet<String> keys) {
        try {
            return Collections.unmodifiableMap(
                    lookUp.apply(keys).toCompletableFuture().get(timeout.toNanos(), TimeUnit.NANOSECONDS));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (Exception failure) {
            LOG.warn(
                    "The profile lookup for [{}] presence keys failed or timed out; using fallback profiles",
                    keys.size(),
                    failure);
        }
        return Map.of();
    }
}
