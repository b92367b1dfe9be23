package dev.muster.crdt;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * An immutable view of a remove-wins set, in which a removal wins over a concurrent addition. Both operations are
 * writes that replace the element's earlier writes, and the element is in the set if all its live writes are additions.
 * A removed element therefore takes as much space as a present one.
 *
 * @param shard the shard that contains the set
 * @param writes the live writes of the set's key
 */
@Pure
public record RWSet(Shard shard, DotStore writes) implements ElementSet {
    private static final byte REMOVED = 0;
    private static final byte ADDED = 1;

    /** Returns a view of the set that the shard holds under this key. */
    public static RWSet in(Shard shard, Key key) {
        return new RWSet(shard, shard.key(key));
    }

    @Override
    public Delta added(long replica, byte[] element) {
        return shard.written(replica, writes.key(), encodeContent(element, ADDED), dotsOf(element));
    }

    @Override
    public Delta removed(long replica, byte[] element) {
        return shard.written(replica, writes.key(), encodeContent(element, REMOVED), dotsOf(element));
    }

    @Override
    public boolean contains(byte[] element) {
        return writes.contains(encodeContent(element, ADDED)) && !writes.contains(encodeContent(element, REMOVED));
    }

    /** Returns whether the set has no elements. */
    public boolean isEmpty() {
        return size() == 0;
    }

    /** Returns the number of elements. Takes time linear in the number of elements ever added or removed. */
    @Override
    public int size() {
        int[] size = {0};
        forEach(element -> size[0]++);
        return size[0];
    }

    @Override
    public void forEach(Consumer<byte[]> visitor) {
        // In byte order, only entries that start with an element's removal lie between that removal and its addition,
        // so a stack suffices.
        Deque<byte[]> removed = new ArrayDeque<>();
        writes.forEachContent(content -> {
            byte[] element = Arrays.copyOf(content, content.length - 1);
            while (!removed.isEmpty() && !startsWith(element, removed.element())) {
                removed.pop();
            }
            if (content[element.length] == REMOVED) {
                removed.push(element);
            } else if (!Arrays.equals(removed.peek(), element)) {
                visitor.accept(element);
            }
        });
    }

    private static boolean startsWith(byte[] bytes, byte[] prefix) {
        return bytes.length >= prefix.length && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length);
    }

    /** Returns whether the bytes are valid content for a write to a remove-wins set. */
    @Internal
    public static boolean isContent(byte[] bytes) {
        return bytes.length > 0 && (bytes[bytes.length - 1] == ADDED || bytes[bytes.length - 1] == REMOVED);
    }

    /** Returns whether the content is that of a removal rather than an addition. */
    @Internal
    public static boolean isRemoval(byte[] content) {
        return content[content.length - 1] == REMOVED;
    }

    private CausalContext dotsOf(byte[] element) {
        return writes.dotsOf(encodeContent(element, ADDED)).union(writes.dotsOf(encodeContent(element, REMOVED)));
    }

    private static byte[] encodeContent(byte[] element, byte operation) {
        byte[] content = Arrays.copyOf(element, element.length + 1);
        content[element.length] = operation;
        return content;
    }
}
