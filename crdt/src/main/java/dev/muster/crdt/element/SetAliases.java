package dev.muster.crdt.element;

import dev.muster.crdt.Element;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Write;
import java.lang.ref.SoftReference;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Finds the <em>aliases</em> in replicated sets: elements of another release that this one decodes to a value with other
 * bytes, because it fills in or ignores a component. The index of a set follows the differences between its versions,
 * so each element is decoded once. Thread safe.
 */
public final class SetAliases {
    private static final int MAX_CACHED_SETS = 1024;
    private static final int MIN_CACHED_ELEMENTS = 8;

    /** In the order of use. The references are soft, because an index retains a version of its set. */
    private final Map<List<Object>, SoftReference<Index>> indexes = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * Returns the aliases of the value that this release encodes as {@code own}.
     *
     * @param contains tests whether the set with these writes has an element
     */
    public List<byte[]> find(DotStore writes, Predicate<byte[]> contains, Element<?> element, byte[] own) {
        return mayHaveAliases(writes, element) ? indexOf(writes, element).find(writes, contains, own) : List.of();
    }

    /** Returns by how many the elements of a set outnumber its distinct values. */
    public int countDuplicates(DotStore writes, Predicate<byte[]> contains, Element<?> element) {
        return mayHaveAliases(writes, element) ? indexOf(writes, element).countDuplicates(writes, contains) : 0;
    }

    private static boolean mayHaveAliases(DotStore writes, Element<?> element) {
        Write greatest = writes.last();
        return greatest != null && DerivedElements.mayHaveAliases(element, greatest.content());
    }

    private Index indexOf(DotStore writes, Element<?> element) {
        Key key = writes.key();
        if (writes.contents() < MIN_CACHED_ELEMENTS) {
            return new Index(element, key);
        }
        synchronized (indexes) {
            SoftReference<Index> cached = indexes.get(List.of(key, element));
            Index index = cached == null ? null : cached.get();
            if (index == null) {
                index = new Index(element, key);
                indexes.put(List.of(key, element), new SoftReference<>(index));
            }
            if (indexes.size() > MAX_CACHED_SETS) {
                indexes.remove(indexes.keySet().iterator().next());
            }
            return index;
        }
    }

    private static final class Index {
        private final Element<?> element;
        private final Map<byte[], Set<byte[]>> aliasesByOwn = new TreeMap<>(Arrays::compareUnsigned);
        private DotStore indexed;

        Index(Element<?> element, Key key) {
            this.element = element;
            this.indexed = DotStore.empty(key);
        }

        synchronized List<byte[]> find(DotStore writes, Predicate<byte[]> contains, byte[] own) {
            follow(writes, contains);
            return List.copyOf(aliasesByOwn.getOrDefault(own, Set.of()));
        }

        synchronized int countDuplicates(DotStore writes, Predicate<byte[]> contains) {
            follow(writes, contains);
            return aliasesByOwn.entrySet().stream()
                    .mapToInt(value -> value.getValue().size() - (contains.test(value.getKey()) ? 0 : 1))
                    .sum();
        }

        private void follow(DotStore writes, Predicate<byte[]> contains) {
            // A remove-wins set appends the kind of each write to its element.
            int suffixBytes = writes.key().type() == Key.Type.REMOVE_WINS_SET ? 1 : 0;
            Consumer<Write> onChange = write -> {
                byte[] stored = Arrays.copyOf(write.content(), write.content().length - suffixBytes);
                byte[] own = encodeAgain(element, stored);
                if (!Arrays.equals(own, stored)) {
                    Set<byte[]> aliases =
                            aliasesByOwn.computeIfAbsent(own, first -> new TreeSet<>(Arrays::compareUnsigned));
                    if (contains.test(stored)) {
                        aliases.add(stored);
                    } else {
                        aliases.remove(stored);
                    }
                    if (aliases.isEmpty()) {
                        aliasesByOwn.remove(own);
                    }
                }
            };
            indexed.forEachDifference(writes, onChange, onChange);
            indexed = writes;
        }

        /** An element that this release cannot read whole equals none of its values. */
        private static <T> byte[] encodeAgain(Element<T> element, byte[] stored) {
            try {
                return element.encode().apply(element.decode().apply(stored));
            } catch (RuntimeException unknownToThisRelease) {
                return stored;
            }
        }
    }
}
