package dev.muster.crdt.causal;

import dev.muster.membership.marker.Internal;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The immutable state of all keys in one CRDT shard, under one shared causal context. Joining a delta takes time
 * proportional to the size of the delta times the logarithm of the size of the shard.
 *
 * <p>Every mutation has a dot, including a removal, and a delta carries each write together with everything that it
 * replaced. The observed dots therefore determine the live writes: two shards with equal contexts are equal. The join
 * is that of causal delta CRDTs (Almeida et al. 2018, section 7).
 *
 * <p>Methods that describe a mutation, such as {@link #written} and {@link #removed}, only return a delta. Apply it
 * with {@link #join}.
 */
@Pure
public final class Shard {
    private static final int MAX_REPLACED_RUNS = 1024;
    private static final int MAX_INHERITED_RUNS = 768;

    /** The shard that has never been written to. */
    public static final Shard EMPTY = new Shard(
            CausalContext.EMPTY,
            SortedTree.empty(Write.BY_DOT),
            SortedTree.empty(Write.BY_DOT),
            SortedTree.empty(DotStore.BY_KEY),
            SortedTree.empty((left, right) -> left.dot().compareTo(right.dot())),
            0);

    private final CausalContext context;
    private final SortedTree<Write> writes;

    /** The subset of live writes that only their own replica can replace; see {@link Key.Type#isOwned}. */
    private final SortedTree<Write> ownedWrites;

    private final SortedTree<DotStore> keys;

    /** The replacements that some member may not have received yet. */
    private final SortedTree<Replacement> replacements;

    /** The sum of the hashes of all live writes. */
    private final long fingerprint;

    private Shard(
            CausalContext context,
            SortedTree<Write> writes,
            SortedTree<Write> ownedWrites,
            SortedTree<DotStore> keys,
            SortedTree<Replacement> replacements,
            long fingerprint) {
        this.context = context;
        this.writes = writes;
        this.ownedWrites = ownedWrites;
        this.keys = keys;
        this.replacements = replacements;
        this.fingerprint = fingerprint;
    }

    /**
     * The result of {@link Shard#join}.
     *
     * @param shard the merged shard
     * @param changed the keys whose live writes changed, in ascending order
     */
    public record Joined(Shard shard, Set<Key> changed) {}

    /** Returns all dots that this shard has observed. */
    public CausalContext context() {
        return context;
    }

    /** Returns the live writes of the key, which are empty if the key is unused. */
    public DotStore key(Key key) {
        DotStore none = DotStore.empty(key);
        DotStore found = keys.find(none);
        return found == null ? none : found;
    }

    /**
     * Passes each key that has live writes to the visitor in ascending order, starting at {@code first}, until the
     * visitor returns false.
     */
    @Internal
    public void forEachKeyFrom(Key first, Predicate<DotStore> visitor) {
        keys.forEachFrom(DotStore.empty(first), visitor);
    }

    /**
     * Passes the live writes that have one of these dots to the visitor in dot order, until the visitor returns false.
     */
    @Internal
    public void forEachWrite(CausalContext dots, Predicate<Write> visitor) {
        forEachWrite(writes, dots, visitor);
    }

    private static void forEachWrite(SortedTree<Write> writes, CausalContext dots, Predicate<Write> visitor) {
        forEachWithDotIn(dots, writes, Write::searchKey, Write::dot, visitor);
    }

    /**
     * Passes the live writes that have one of these dots and an {@linkplain Key.Type#isOwned owned} type to the
     * visitor, in dot order.
     */
    @Internal
    public void forEachOwnedWrite(CausalContext dots, Consumer<Write> visitor) {
        forEachWrite(ownedWrites, dots, write -> {
            visitor.accept(write);
            return true;
        });
    }

    /** Returns the number of live writes. */
    public int size() {
        return writes.size();
    }

    /** Returns the number of replacement records that the shard retains. */
    @Internal
    public int replacementCount() {
        return replacements.size();
    }

    /**
     * Returns a hash that is equal for equal shards. If two different shards collide, they are unlikely to collide
     * again with another salt.
     */
    @Internal
    public long hash(long salt) {
        return Fingerprint.of(context.fingerprint(salt), fingerprint);
    }

    /**
     * Returns a hash of the live writes that have one of these dots. It takes time proportional to the number of the
     * other live writes.
     */
    @Internal
    public long hashOfWritesIn(CausalContext dots) {
        long[] sum = {fingerprint};
        forEachWrite(context.subtract(dots), write -> {
            sum[0] -= write.hash();
            return true;
        });
        return sum[0];
    }

    /** Returns those of the dots whose writes are live. */
    @Internal
    public CausalContext liveDotsIn(CausalContext dots) {
        CausalContext.Builder live = new CausalContext.Builder();
        forEachWrite(dots, write -> {
            live.add(write.replica(), write.sequence(), write.sequence());
            return true;
        });
        return live.build();
    }

    /** Returns those of the dots that have a replacement record. */
    @Internal
    public CausalContext recordedDotsIn(CausalContext dots) {
        CausalContext.Builder recorded = new CausalContext.Builder();
        forEachReplacement(dots, record -> {
            recorded.add(record.dot());
            return true;
        });
        return recorded.build();
    }

    /** Returns the dots that the given ones have replaced, as far as the retained records show. */
    @Internal
    public CausalContext replacedBy(CausalContext dots) {
        CausalContext.Builder replaced = new CausalContext.Builder();
        forEachReplacement(dots, record -> {
            replaced.add(record.replaced());
            return true;
        });
        return replaced.build();
    }

    /**
     * Returns the delta with which {@code replica} writes the content to the key.
     *
     * @param replaced the dots of earlier writes in this shard that the new write supersedes
     */
    @Internal
    public Delta written(long replica, Key key, byte[] content, CausalContext replaced) {
        Dot dot = context.next(replica);
        return new Delta(
                List.of(new Write(dot, key, content)),
                replaced.isEmpty() ? List.of() : List.of(new Replacement(dot, withTransitivelyReplaced(replaced))),
                CausalContext.EMPTY);
    }

    /**
     * Returns the delta with which {@code replica} removes the writes that have these dots, or an empty delta if there
     * are no dots. A large set of dots is split into several removals, so that each fits in a message.
     */
    @Internal
    public Delta removed(long replica, CausalContext replaced) {
        List<Replacement> removals = new ArrayList<>();
        long sequence = context.last(replica);
        for (CausalContext part : DeltaSplitter.split(replaced)) {
            CausalContext earlier = replacedBy(part);
            CausalContext all = part.union(earlier);
            List<CausalContext> groups = new ArrayList<>(List.of(all));
            if (all.runCount() > MAX_REPLACED_RUNS) {
                groups = new ArrayList<>(earlier.slices(MAX_REPLACED_RUNS));
                groups.add(part);
            }
            for (CausalContext group : groups) {
                removals.add(new Replacement(new Dot(replica, ++sequence), group));
            }
        }
        return new Delta(List.of(), removals, CausalContext.EMPTY);
    }

    /**
     * Combines several mutations by one replica into a single delta. Each function receives the shard with the
     * preceding deltas applied.
     */
    @Internal
    public Delta together(List<Function<Shard, Delta>> mutators) {
        Shard current = this;
        List<Write> allWrites = new ArrayList<>();
        List<Replacement> replaced = new ArrayList<>();
        for (Function<Shard, Delta> mutator : mutators) {
            Delta delta = mutator.apply(current);
            allWrites.addAll(delta.writes());
            replaced.addAll(delta.replacements());
            current = current.join(delta).shard;
        }
        return new Delta(allWrites, replaced, CausalContext.EMPTY);
    }

    /**
     * Adds the dots that the given writes had themselves replaced, so that a receiver of the new write does not need
     * the intermediate ones. If there are too many, the older ones are omitted. A member that is that far behind gets
     * them in a sweep.
     */
    private CausalContext withTransitivelyReplaced(CausalContext replaced) {
        CausalContext all = replacements.isEmpty() ? replaced : replaced.union(replacedBy(replaced));
        return all.runCount() <= MAX_INHERITED_RUNS ? all : replaced.union(all.tail(MAX_INHERITED_RUNS / 3));
    }

    /**
     * Merges the delta into this shard and returns their least upper bound. The operation is commutative, associative
     * and idempotent.
     */
    public Joined join(Delta delta) {
        Editor editor = new Editor(this);
        for (Write write : delta.writes()) {
            if (!context.contains(write.dot())) {
                editor.add(write);
            }
        }
        assert hasDataOf(delta, editor.writes) : "joining " + delta.context() + " into " + context + " lost a write";
        CausalContext replaced = delta.replaced();
        forEachWrite(editor.writes, replaced, editor::remove);
        forEachReplacement(replaced, editor::dropReplacement);
        for (Replacement replacement : delta.replacements()) {
            if (!context.contains(replacement.dot())) {
                editor.replacements = editor.replacements.with(replacement);
            }
        }
        editor.context = context.union(delta.context());
        Shard joined = editor.toShard();
        assert replaced.isEmpty() || joined.liveDotsIn(replaced).isEmpty()
                : "the replaced writes " + joined.liveDotsIn(replaced) + " are live in " + joined.context;
        return new Joined(joined, Collections.unmodifiableSet(editor.changed.keySet()));
    }

    /** A dot may enter the context only together with its write. */
    private boolean hasDataOf(Delta delta, SortedTree<Write> added) {
        for (Write write : delta.writes()) {
            if (added.find(write) == null && !context.contains(write.dot())) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns a size-limited delta that conveys these dots: live writes first, then removals. The delta is empty if all
     * dots were replaced by writes that every member already has.
     *
     * @param dots a subset of this shard's context
     * @param maxBytes the approximate size limit; the first write is included even if it exceeds the limit
     */
    @Internal
    public Delta delta(CausalContext dots, int maxBytes) {
        DeltaPacker packer = new DeltaPacker(this, maxBytes);
        forEachWrite(dots, packer::addAndCheckRoom);
        forEachReplacement(dots, packer::add);
        if (packer.hasRoom()) {
            // A replaced dot must be sent together with its replacement, or a reader would see neither value.
            CausalContext rest = dots.subtract(packer.toDelta().context());
            if (!rest.isEmpty()) {
                replacements.forEach(later -> {
                    if (!later.replaced().intersect(rest).isEmpty()) {
                        packer.add(later);
                    }
                });
            }
        }
        return packer.toDelta();
    }

    /** Returns the entire state of the shard as one delta. */
    public Delta whole() {
        Delta known = delta(context, Integer.MAX_VALUE);
        return new Delta(known.writes(), known.replacements(), context.subtract(known.context()));
    }

    /**
     * Returns this shard without the replacement records that lie entirely within these dots. A member that has
     * observed the dots no longer needs those records.
     */
    @Internal
    public Shard withoutReplacementsIn(CausalContext dots) {
        Editor editor = new Editor(this);
        forEachReplacement(dots, record -> !record.replaced().leq(dots) || editor.dropReplacement(record));
        return editor.toShard();
    }

    /** Returns this shard with the {@code obsolete} dots removed from the records that have one of the {@code dots}. */
    @Internal
    public Shard withShorterRecords(CausalContext dots, CausalContext obsolete) {
        Editor editor = new Editor(this);
        forEachReplacement(dots, record -> {
            CausalContext rest = record.replaced().subtract(obsolete);
            if (!rest.isEmpty() && !rest.equals(record.replaced())) {
                editor.replacements = editor.replacements.without(record).with(new Replacement(record.dot(), rest));
            }
            return true;
        });
        return editor.toShard();
    }

    /** Passes the replacement records that have one of these dots to the visitor, until it returns false. */
    @Internal
    public void forEachReplacement(CausalContext dots, Predicate<Replacement> visitor) {
        forEachWithDotIn(dots, replacements, Replacement::searchKey, Replacement::dot, visitor);
    }

    private static <T> void forEachWithDotIn(
            CausalContext dots,
            SortedTree<T> tree,
            Function<Dot, T> searchKey,
            Function<T, Dot> dot,
            Predicate<? super T> visitor) {
        boolean[] isStopped = {tree.isEmpty()};
        // The first item after the last run that was searched. Runs that end before it need no search.
        Dot[] next = {new Dot(Long.MIN_VALUE, 1)};
        dots.forEachRun((replica, first, last) -> {
            boolean isBeforeNext =
                    replica < next[0].replica() || (replica == next[0].replica() && last < next[0].sequence());
            if (!isStopped[0] && !isBeforeNext) {
                isStopped[0] = true; // Unless an item follows the run.
                tree.forEachFrom(searchKey.apply(new Dot(replica, first)), item -> {
                    next[0] = dot.apply(item);
                    if (next[0].replica() == replica && next[0].sequence() <= last) {
                        return visitor.test(item);
                    }
                    isStopped[0] = false;
                    return false;
                });
            }
        });
    }

    SortedTree<Write> writes() {
        return writes;
    }

    @Nullable
    Replacement findReplacement(Write write) {
        return replacements.isEmpty() ? null : replacements.find(Replacement.searchKey(write.dot()));
    }

    /** Returns the live write with this dot, or null if there is none. */
    @Internal
    public @Nullable Write findWrite(Dot dot) {
        return writes.find(Write.searchKey(dot));
    }

    @Override
    public boolean equals(Object other) {
        if (!(other instanceof Shard shard)
                || fingerprint != shard.fingerprint
                || size() != shard.size()
                || !context.equals(shard.context)) {
            return false;
        }
        boolean[] isEqual = {true};
        writes.forEach(write -> isEqual[0] &= shard.findWrite(write.dot()) != null);
        return isEqual[0];
    }

    @Override
    public int hashCode() {
        return Long.hashCode(hash(0));
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("Shard").append(context);
        writes.forEach(write -> text.append(' ').append(write));
        return text.toString();
    }

    /** A mutable working copy of a shard, used to build its next version. */
    private static final class Editor {
        private final Shard before;
        private final Map<Key, DotStore> changed = new TreeMap<>();
        private CausalContext context;
        private SortedTree<Write> writes;
        private SortedTree<Write> ownedWrites;
        private SortedTree<Replacement> replacements;
        private long fingerprint;

        Editor(Shard shard) {
            this.before = shard;
            this.context = shard.context;
            this.writes = shard.writes;
            this.ownedWrites = shard.ownedWrites;
            this.replacements = shard.replacements;
            this.fingerprint = shard.fingerprint;
        }

        void add(Write write) {
            DotStore store = currentDotStore(write.key());
            Write shared = write.withSharedKey(store.key());
            changed.put(store.key(), store.with(shared));
            writes = writes.with(shared);
            ownedWrites = store.key().type().isOwned() ? ownedWrites.with(shared) : ownedWrites;
            fingerprint += write.hash();
        }

        boolean remove(Write write) {
            changed.put(write.key(), currentDotStore(write.key()).without(write));
            writes = writes.without(write);
            ownedWrites = write.key().type().isOwned() ? ownedWrites.without(write) : ownedWrites;
            fingerprint -= write.hash();
            return true;
        }

        boolean dropReplacement(Replacement replacement) {
            replacements = replacements.without(replacement);
            return true;
        }

        private DotStore currentDotStore(Key key) {
            DotStore store = changed.get(key);
            return store == null ? before.key(key) : store;
        }

        Shard toShard() {
            SortedTree<DotStore> keys = before.keys;
            for (DotStore store : changed.values()) {
                keys = store.isEmpty() ? keys.without(store) : keys.with(store);
            }
            return new Shard(context, writes, ownedWrites, keys, replacements, fingerprint);
        }
    }
}
