package dev.muster.crdt.causal;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable sorted set as a B+ tree, so that a reader keeps its snapshot for free while a writer copies only the path it
 * changes. Wide nodes make it cost five to eight bytes an item beside the item, half as much again if the order has ranks. Balance
 * does not depend on hashes, so no choice of items makes it slow.
 *
 * @param <T> type of the items; the order must agree with their identity: of two items that compare as equal one replaces the other
 */
public final class SortedTree<T> {
    private static final int MOST = 64;
    private static final int FEW = MOST / 4;
    private static final Object[] NO_ITEMS = {};
    private static final int[] NO_RANKS = {};

    private final Order<? super T> order;
    private final Node root;

    private SortedTree(Order<? super T> order, Node root) {
        this.order = order;
        this.root = root;
    }

    /** A total order of items. */
    @FunctionalInterface
    public interface Order<T> extends Comparator<T> {
        /** Whether {@link #rank} tells items apart. */
        default boolean isRanked() {
            return false;
        }

        /**
         * A number that never falls from one item to the next. Nodes keep it, so that a search need not look at items, which are
         * seldom in the processor's cache, unless their ranks are equal.
         */
        default int rank(T item) {
            return 0;
        }

        /** The same as {@code compare} for items whose ranks are equal. */
        default int compareEqualRanks(T left, T right) {
            return compare(left, right);
        }
    }

    /**
     * A leaf, or an inner node.
     *
     * @param items of a leaf; of an inner node the first item of each child
     * @param ranks of these items; empty if the order has none
     * @param children empty in a leaf
     * @param size number of items in the leaves below
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Node(Object[] items, int[] ranks, Node[] children, int size) {
        private static final Node[] NONE = {};
        private static final Node EMPTY = leaf(NO_ITEMS, NO_RANKS);

        static Node leaf(Object[] items, int[] ranks) {
            return new Node(items, ranks, NONE, items.length);
        }

        boolean isLeaf() {
            return children.length == 0;
        }

        int width() {
            return items.length;
        }
    }

    /** An empty tree with this order. */
    public static <T> SortedTree<T> empty(Order<? super T> order) {
        return new SortedTree<>(order, Node.EMPTY);
    }

    /** The tree of these items, which are in order and all different; cheaper than to add one after the other. */
    public static <T> SortedTree<T> of(Order<? super T> order, List<T> items) {
        SortedTree<T> tree = empty(order);
        Node[] level = parts(
                items.size(), (from, to) -> tree.leaf(items.subList(from, to).toArray()));
        while (level.length > 1) {
            Node[] below = level;
            level = parts(below.length, (from, to) -> tree.inner(Arrays.copyOfRange(below, from, to)));
        }
        return level.length == 0 ? tree : new SortedTree<>(order, level[0]);
    }

    private static Node[] parts(int count, BiFunction<Integer, Integer, Node> part) {
        Node[] parts = new Node[(count + MOST - 1) / MOST];
        for (int at = 0; at < parts.length; at++) {
            parts[at] = part.apply(at * MOST, Math.min(count, (at + 1) * MOST));
        }
        return parts;
    }

    /** Number of items. */
    public int size() {
        return root.size;
    }

    /** Whether there is no item. */
    public boolean isEmpty() {
        return root.size == 0;
    }

    /** The tree with this item, in the place of an equal one if there is. */
    public SortedTree<T> with(T item) {
        Node grown = inserted(root, item, order.rank(item));
        return new SortedTree<>(order, grown.width() > MOST ? inner(halves(grown, item)) : grown);
    }

    /** The tree without the item that equals this one. */
    public SortedTree<T> without(T item) {
        if (find(item) == null) {
            return this;
        }
        Node rest = removed(root, item, order.rank(item));
        while (rest.children.length == 1) {
            rest = rest.children[0];
        }
        return new SortedTree<>(order, rest);
    }

    /** The item that equals this one; null if there is none. */
    public @Nullable T find(T like) {
        Node node = root;
        int rank = order.rank(like);
        while (true) {
            int at = search(node, like, rank);
            if (node.isLeaf()) {
                return at >= 0 ? item(node, at) : null;
            }
            node = node.children[childFor(at)];
        }
    }

    /** The last item in order; null if there is none. */
    public @Nullable T last() {
        Node node = root;
        while (!node.isLeaf()) {
            node = node.children[node.children.length - 1];
        }
        return node.size == 0 ? null : item(node, node.items.length - 1);
    }

    /** In order. */
    public void forEach(Consumer<? super T> visitor) {
        visit(root, null, 0, item -> {
            visitor.accept(item);
            return true;
        });
    }

    /** In order, from this item or what comes after it, until the visitor returns false. Returns whether it never did. */
    public boolean forEachFrom(T first, Predicate<? super T> visitor) {
        return visit(root, first, order.rank(first), visitor);
    }

    /**
     * Calls the one visitor with the items that only this tree has, the other with those that only the other has, each in order.
     * Trees that come from each other by some changes share the rest, which is skipped.
     */
    public void forEachDifference(SortedTree<T> other, Consumer<? super T> onlyHere, Consumer<? super T> onlyThere) {
        TreeCursor.forEachDifference(root, other.root, order, onlyHere, onlyThere);
    }

    private boolean visit(Node node, @Nullable T first, int rank, Predicate<? super T> visitor) {
        int at = first == null ? 0 : search(node, first, rank);
        if (node.isLeaf()) {
            for (int item = at >= 0 ? at : -(at + 1); item < node.items.length; item++) {
                if (!visitor.test(item(node, item))) {
                    return false;
                }
            }
            return true;
        }
        int start = childFor(at);
        for (int child = start; child < node.children.length; child++) {
            if (!visit(node.children[child], child == start ? first : null, rank, visitor)) {
                return false;
            }
        }
        return true;
    }

    private Node inserted(Node node, T item, int rank) {
        int at = search(node, item, rank);
        if (node.isLeaf()) {
            int place = at >= 0 ? at : -(at + 1);
            int count = at >= 0 ? 1 : 0;
            return Node.leaf(
                    replaced(node.items, place, count, new Object[] {item}),
                    order.isRanked() ? replaced(node.ranks, place, count, new int[] {rank}) : NO_RANKS);
        }
        int child = childFor(at);
        Node grown = inserted(node.children[child], item, rank);
        return grown.width() > MOST
                ? inner(replaced(node.children, child, 1, halves(grown, item)))
                : withChild(node, child, grown);
    }

    /** Items that come in order leave full nodes behind. */
    private Node[] halves(Node node, Object inserted) {
        int width = node.width();
        int half = node.items[width - 1] == inserted ? width - 1 : width / 2;
        return new Node[] {part(node, 0, half), part(node, half, width)};
    }

    private Node removed(Node node, T item, int rank) {
        int at = search(node, item, rank);
        if (node.isLeaf()) {
            return Node.leaf(
                    replaced(node.items, at, 1, NO_ITEMS),
                    order.isRanked() ? replaced(node.ranks, at, 1, NO_RANKS) : NO_RANKS);
        }
        int child = childFor(at);
        Node rest = removed(node.children[child], item, rank);
        if (rest.width() == 0) {
            Node[] others = replaced(node.children, child, 1, Node.NONE);
            return others.length == 0 ? Node.EMPTY : inner(others);
        }
        int left = child > 0 ? child - 1 : child;
        if (rest.width() < FEW && left + 1 < node.children.length) {
            Node before = left == child ? rest : node.children[left];
            Node after = left == child ? node.children[child + 1] : rest;
            if (before.width() + after.width() <= MOST - FEW) {
                return inner(replaced(node.children, left, 2, new Node[] {joined(before, after)}));
            }
        }
        return withChild(node, child, rest);
    }

    private Node inner(Node[] children) {
        Object[] firsts = new Object[children.length];
        int[] ranks = order.isRanked() ? new int[children.length] : NO_RANKS;
        int size = 0;
        for (int child = 0; child < children.length; child++) {
            firsts[child] = children[child].items[0];
            if (ranks.length > 0) {
                ranks[child] = children[child].ranks[0];
            }
            size += children[child].size;
        }
        return new Node(firsts, ranks, children, size);
    }

    /** Shares the first items and their ranks with the node, unless the child begins with another item now. */
    private Node withChild(Node node, int at, Node child) {
        Object[] firsts = node.items;
        int[] ranks = node.ranks;
        if (firsts[at] != child.items[0]) {
            firsts = firsts.clone();
            firsts[at] = child.items[0];
            ranks = order.isRanked() ? replaced(ranks, at, 1, new int[] {child.ranks[0]}) : ranks;
        }
        Node[] others = node.children.clone();
        others[at] = child;
        return new Node(firsts, ranks, others, node.size - node.children[at].size + child.size);
    }

    private Node leaf(Object[] items) {
        int[] ranks = order.isRanked() ? new int[items.length] : NO_RANKS;
        for (int at = 0; at < ranks.length; at++) {
            ranks[at] = order.rank(SortedTree.<T>cast(items[at]));
        }
        return Node.leaf(items, ranks);
    }

    private Node part(Node node, int from, int to) {
        return node.isLeaf()
                ? Node.leaf(
                        Arrays.copyOfRange(node.items, from, to),
                        order.isRanked() ? Arrays.copyOfRange(node.ranks, from, to) : NO_RANKS)
                : inner(Arrays.copyOfRange(node.children, from, to));
    }

    private Node joined(Node left, Node right) {
        return left.isLeaf()
                ? Node.leaf(concat(left.items, right.items), replaced(left.ranks, left.ranks.length, 0, right.ranks))
                : inner(concat(left.children, right.children));
    }

    private static int childFor(int found) {
        return found >= 0 ? found : Math.max(0, -(found + 1) - 1);
    }

    /** Where the item is among those of the node, or the complement of where it would be. */
    private int search(Node node, T like, int rank) {
        int[] ranks = node.ranks;
        int low = 0;
        int high = node.items.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int found = ranks.length == 0 ? 0 : Integer.compare(ranks[middle], rank);
            if (found == 0) {
                found = order.compareEqualRanks(item(node, middle), like);
            }
            if (found == 0) {
                return middle;
            }
            if (found < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -(low + 1);
    }

    private T item(Node node, int at) {
        return cast(node.items[at]);
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // only items of this type are put in
    static <T> T cast(Object item) {
        return (T) item;
    }

    /** A copy in which the {@code count} elements from {@code at} on are replaced. */
    private static <E> E[] replaced(E[] array, int at, int count, E[] instead) {
        E[] copy = Arrays.copyOf(array, array.length - count + instead.length);
        System.arraycopy(instead, 0, copy, at, instead.length);
        System.arraycopy(array, at + count, copy, at + instead.length, array.length - at - count);
        return copy;
    }

    private static int[] replaced(int[] array, int at, int count, int[] instead) {
        int[] copy = Arrays.copyOf(array, array.length - count + instead.length);
        System.arraycopy(instead, 0, copy, at, instead.length);
        System.arraycopy(array, at + count, copy, at + instead.length, array.length - at - count);
        return copy;
    }

    private static <E> E[] concat(E[] left, E[] right) {
        return replaced(left, left.length, 0, right);
    }
}
