package dev.muster.crdt.causal;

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
 * The state of all keys of one shard under one causal context; an immutable value. Joining a delta costs the size of the delta
 * times the logarithm of the shard's.
 *
 * <p>Every mutation is a write with a dot, also a removal, and a delta holds each write together with all it replaced. So the
 * writes in force follow from the dots seen: two shards with equal contexts are equal (the join is that of causal delta CRDTs,
 * Almeida et al. 2018, section 7).
 */
@Pure
public final class Shard {
    private static final int MAX_REPLACED_RUNS = 1024;

    /** The shard nobody has written to. */
    public static final Shard EMPTY = new Shard(
            CausalContext.EMPTY,
            SortedTree.empty(Write.BY_DOT),
            SortedTree.empty(Write.BY_DOT),
            SortedTree.empty(DotStore.BY_KEY),
            SortedTree.empty((left, right) -> left.dot().compareTo(right.dot())),
            0);

    private final CausalContext context;
    private final SortedTree<Write> writes;

    /** Those that only their own replica can replace. */
    private final SortedTree<Write> ownedWrites;

    private final SortedTree<DotStore> keys;

    /** What some neighbor may not have heard yet. */
    private final SortedTree<Replacement> replacements;

    /** Sum over the writes in force. */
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
     * The outcome of a join.
     *
     * @param shard the join
     * @param changed the keys that have other writes in force than before, in order
     */
    public record Joined(Shard shard, Set<Key> changed) {}

    /** The dots seen here. */
    public CausalContext context() {
        return context;
    }

    /** The writes in force of a key. */
    public DotStore key(Key key) {
        DotStore none = DotStore.empty(key);
        DotStore found = keys.find(none);
        return found == null ? none : found;
    }

    /** Visits the keys that have writes in force, from this one on, until the visitor returns false. */
    public void forEachKeyFrom(Key first, Predicate<DotStore> visitor) {
        keys.forEachFrom(DotStore.empty(first), visitor);
    }

    /** Visits the writes in force with these dots, in the order of the dots, until the visitor returns false. */
    public void forEachWrite(CausalContext dots, Predicate<Write> visitor) {
        forEachWrite(writes, dots, visitor);
    }

    private static void forEachWrite(SortedTree<Write> writes, CausalContext dots, Predicate<Write> visitor) {
        forEachWithDotIn(dots, writes, Write::searchKey, Write::dot, visitor);
    }

    /** The same for those writes only that nobody but their own replica can replace. */
    public void forEachOwnedWrite(CausalContext dots, Consumer<Write> visitor) {
        forEachWrite(ownedWrites, dots, write -> {
            visitor.accept(write);
            return true;
        });
    }

    /** Number of writes in force. */
    public int size() {
        return writes.size();
    }

    /** Number of replacements kept. */
    public int replacementCount() {
        return replacements.size();
    }

    /** A hash that is equal for equal shards, and for others only by a chance that the next salt does not repeat. */
    public long hash(long salt) {
        return Fingerprint.of(context.fingerprint(salt), fingerprint);
    }

    /** The delta by which {@code replica} writes to a key, in the place of earlier writes, seen here. */
    public Delta written(long replica, Key key, byte[] content, CausalContext replaced) {
        Dot dot = context.next(replica);
        return new Delta(
                List.of(new Write(dot, key, content)),
                replaced.isEmpty() ? List.of() : List.of(new Replacement(dot, withTransitivelyReplaced(replaced))),
                CausalContext.EMPTY);
    }

    /**
     * The delta by which {@code replica} takes back writes seen here; empty if there are none. Many take several
     * removals, as each has to fit into a message.
     */
    public Delta removed(long replica, CausalContext replaced) {
        List<Replacement> removals = new ArrayList<>();
        long sequence = context.last(replica);
        for (CausalContext part : DeltaSplitter.split(replaced)) {
            removals.add(new Replacement(new Dot(replica, ++sequence), withTransitivelyReplaced(part)));
        }
        return new Delta(List.of(), removals, CausalContext.EMPTY);
    }

    /** The delta of several writes of one replica, each made for the shard as those before it leave it. */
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
     * These and what they replaced in their turn, so that whoever gets the last write needs none before it. If that has become
     * too much to carry along, whoever was away for so long finds out by comparing digests.
     */
    private CausalContext withTransitivelyReplaced(CausalContext replaced) {
        if (replacements.isEmpty()) {
            return replaced;
        }
        CausalContext.Builder all = new CausalContext.Builder().add(replaced);
        forEachReplacement(replaced, earlier -> {
            all.add(earlier.replaced());
            return true;
        });
        CausalContext built = all.build();
        return built.runCount() <= MAX_REPLACED_RUNS ? built : replaced;
    }

    /** The least shard above this one and the delta: commutative, associative and idempotent. */
    public Joined join(Delta delta) {
        Editor editor = new Editor(this);
        for (Write write : delta.writes()) {
            if (!context.contains(write.dot())) {
                editor.add(write);
            }
        }
        CausalContext replaced = delta.replaced();
        forEachWrite(editor.writes, replaced, editor::remove);
        forEachReplacement(replaced, editor::dropReplacement);
        for (Replacement replacement : delta.replacements()) {
            if (!context.contains(replacement.dot())) {
                editor.replacements = editor.replacements.with(replacement);
            }
        }
        editor.context = context.union(delta.context());
        return new Joined(editor.toShard(), Collections.unmodifiableSet(editor.changed.keySet()));
    }

    /**
     * What these dots, all seen here, stand for, as far as it fits: writes in force first, then removals. Empty if all of them
     * are replaced by writes that everybody has.
     *
     * @param maxBytes about how large the delta may be; one write is always taken
     */
    public Delta delta(CausalContext dots, int maxBytes) {
        DeltaPacker packer = new DeltaPacker(this, maxBytes);
        forEachWrite(dots, packer::add);
        forEachReplacement(dots, packer::add);
        if (packer.hasRoom()) {
            // A dot that was replaced travels with what replaced it, or a reader would miss both.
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

    /** Everything, as one delta. */
    public Delta whole() {
        Delta known = delta(context, Integer.MAX_VALUE);
        return new Delta(known.writes(), known.replacements(), context.subtract(known.context()));
    }

    /** The same shard without the replacements that all who see these dots know of. */
    public Shard withoutReplacementsIn(CausalContext dots) {
        Editor editor = new Editor(this);
        replacements.forEach(replacement -> {
            if (dots.contains(replacement.dot()) && replacement.replaced().leq(dots)) {
                editor.dropReplacement(replacement);
            }
        });
        return editor.toShard();
    }

    private void forEachReplacement(CausalContext dots, Predicate<Replacement> visitor) {
        forEachWithDotIn(dots, replacements, Replacement::searchKey, Replacement::dot, visitor);
    }

    private static <T> void forEachWithDotIn(
            CausalContext dots,
            SortedTree<T> tree,
            Function<Dot, T> searchKey,
            Function<T, Dot> dot,
            Predicate<? super T> visitor) {
        boolean[] isStopped = {tree.isEmpty()};
        dots.forEachRun((replica, first, last) -> {
            if (!isStopped[0]) {
                tree.forEachFrom(searchKey.apply(new Dot(replica, first)), item -> {
                    Dot at = dot.apply(item);
                    boolean isInside = at.replica() == replica && at.sequence() <= last;
                    isStopped[0] = isInside && !visitor.test(item);
                    return isInside && !isStopped[0];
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

    @Nullable
    Write findWrite(Dot dot) {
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

    /** A shard in change. */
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
