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
 * What an application knows about the keys of a presence topic, such as the names and pictures of users: looked up for many keys
 * at once, so that a thousand users who join together are one query. A look-up that fails or takes too long does not keep a diff
 * back; the fallback stands in. Safe for use from any thread.
 *
 * @param lookUp called with the keys, in order; keys that are missing in its answer get the fallback
 * @param timeout how long to wait for the answer; positive
 * @param fallback from the key; must be quick
 * @param <P> type of what is looked up
 */
public record Profiles<P>(
        Function<? super SortedSet<String>, ? extends CompletionStage<? extends Map<String, P>>> lookUp,
        Duration timeout,
        Function<String, P> fallback) {
    private static final Logger LOG = OneLineLogger.of(Profiles.class);

    /** Checks the timeout. */
    public Profiles {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout must be positive, was " + timeout);
        }
    }

    /**
     * A listener for {@link Presence#subscribe} that gets each diff together with the profiles of all keys in it, by one look-up.
     * What changes meanwhile is in the next diff.
     */
    public Consumer<Diff> beside(BiConsumer<? super Diff, ? super Map<String, P>> listener) {
        return diff -> {
            SortedSet<String> keys = new TreeSet<>();
            Stream.concat(diff.joined().stream(), diff.left().stream())
                    .forEach(change -> keys.add(change.entry().key()));
            listener.accept(diff, of(keys));
        };
    }

    /** The profiles of these keys, by one look-up; blocks until they are there or the timeout is over. */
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
