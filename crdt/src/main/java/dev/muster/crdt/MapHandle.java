package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A handle on a replicated map from field names to replicated values of any type, including other maps.
 *
 * <pre>{@code
 * MapHandle page = crdts.maps().get("home");
 * page.counters().get("visits").increment();
 * }</pre>
 *
 * <p>A field exists once its value has been written to. A write inside a map costs the same as a write outside one.
 * Thread safe.
 */
public interface MapHandle extends Values, Replicated<Set<String>>, Deletable {
    /**
     * Returns the field names in this node's copy of the map, sorted and unmodifiable. Wait-free, and linear in the
     * contents of the map.
     */
    Set<String> fields();

    /** Returns whether this node's copy of the map has a value under this field name. Wait-free. */
    boolean contains(String field);

    /**
     * Removes a field by undoing all writes to it that this node has observed. Concurrent writes on other nodes are
     * kept.
     */
    void remove(String field);

    /**
     * Calls the listener with the current field names and again whenever fields are added or removed. To follow the
     * values, subscribe to their {@link Entries}. Changes made during a call are coalesced into one further call. Calls
     * are serial and run on Pekko's blocking dispatcher, so the listener may block. If it throws, the exception is
     * logged and the subscription continues.
     */
    Subscription subscribe(Consumer<Set<String>> listener);

    /** Returns the fields that are counters, including grow-only ones. */
    default Entries<Long> counterEntries() {
        throw new UnsupportedOperationException(getClass().getName() + " does not support entries");
    }

    /** Returns the fields that are last-writer-wins registers. */
    default <T> Entries<T> registerEntries(Element<T> element) {
        throw new UnsupportedOperationException(getClass().getName() + " does not support entries");
    }

    /** Returns the fields that are sets of any type, or multi-value registers. */
    default <T> Entries<Set<T>> setEntries(Element<T> element) {
        throw new UnsupportedOperationException(getClass().getName() + " does not support entries");
    }

    /** Returns the fields that are enabled flags of either type. */
    default Entries<Boolean> flagEntries() {
        throw new UnsupportedOperationException(getClass().getName() + " does not support entries");
    }
}
