package dev.muster.crdt.causal;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable sorted set, implemented as a persistent B+ tree. Readers keep a snapshot at no cost, and a writer copies
 * only the path that it changes. Wide nodes limit the overhead to five to eight bytes per item, or 50% more if the
 * order is ranked. Balance does not depend on hashes, so no choice of items can degrade it.
 *
 * @param <T> the type of the items; items that compare as equal are treated as the same item
 */
public final class SortedTree<T> {
    private static final int MAX_WIDTH = 64;
    private static final int MERGE_THRESHOLD = MAX_WIDTH / 4;
    private static final Object[] NO_ITEMS = {};
    private static final int[] NO_RANKS = {};

    private final Order<? super T> order;
    private final Node root;

    private SortedTree(Order<? super T> order, Node root) {
        this.order = order;
        this.root = root;
    }

    /** A total order of items, optionally with an integer rank that speeds up searches. */
    @FunctionalInterface
    public interface Order<T> extends Comparator<T> {
        /** Returns whether this order implements {@link #rank}. */
        default boolean isRanked() {
            return false;
        }

        /**
         * Returns a number that never decreases as items increase. Nodes store the ranks inline, so a search
         * dereferences an item, which is usually a cache miss, only when the ranks are equal.
         */
        default int rank(T item) {
            return 0;
        }

        /** Compares two items whose ranks are known to be equal. The result must match {@code compare}. */
        default int compareEqualRanks(T left, T right) {
            return compare(left, right);
        }
    }

    /**
     * A leaf or inner node of the tree.
     *
     * @param items the items of a leaf, or the first item of each child of an inner node
     * @param ranks the ranks of {@code items}; empty if the order is not ranked
     * @param children the child nodes; empty for a leaf
     * @param size the total number of items in this subtree
     */
    @SuppressWarnings("ArrayRecordComponent") // Nodes are never compared with equals.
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

    public static <T> SortedTree<T> empty(Order<? super T> order) {
        return new SortedTree<>(order, Node.EMPTY);
    }

    /** Builds a tree from items that are sorted and distinct. This is faster than adding them one at a time. */
    public static <T> SortedTree<T> of(Order<? super T> order, List<T> items) {
        SortedTree<T> tree = empty(order);
        Node[] level = buildLevel(
                items.size(), (from, to) -> tree.newLeaf(items.subList(from, to).toArray()));
        while (level.length > 1) {
            Node[] below = level;
            level = buildLevel(below.length, (from, to) -> tree.newInnerNode(Arrays.copyOfRange(below, from, to)));
        }
        return level.length == 0 ? tree : new SortedTree<>(order, level[0]);
    }

    private static Node[] buildLevel(int count, BiFunction<Integer, Integer, Node> nodeFactory) {
        Node[] parts = new Node[(count + MAX_WIDTH - 1) / MAX_WIDTH];
        for (int index = 0; index < parts.length; index++) {
            parts[index] = nodeFactory.apply(index * MAX_WIDTH, Math.min(count, (index + 1) * MAX_WIDTH));
        }
        return parts;
    }

    public int size() {
        return root.size;
    }

    public boolean isEmpty() {
        return root.size == 0;
    }

    /** Returns a tree with the item added, replacing an equal item if there is one. */
    public SortedTree<T> with(T item) {
        Node grown = insert(root, item, order.rank(item));
        return new SortedTree<>(order, grown.width() > MAX_WIDTH ? newInnerNode(split(grown, item)) : grown);
    }

    /** Returns a tree without the item that compares equal to this one. */
    public SortedTree<T> without(T item) {
        if (find(item) == null) {
            return this;
        }
        Node rest = remove(root, item, order.rank(item));
        while (rest.children.length == 1) {
            rest = rest.children[0];
        }
        return new SortedTree<>(order, rest);
    }

    /** Returns the item that compares equal to the probe, or null if there is none. */
    public @Nullable T find(T probe) {
        Node node = root;
        int rank = order.rank(probe);
        while (true) {
            int index = search(node, probe, rank);
            if (node.isLeaf()) {
                return index >= 0 ? itemAt(node, index) : null;
            }
            node = node.children[childIndexFor(index)];
        }
    }

    /** Returns the greatest item, or null if the tree is empty. */
    public @Nullable T last() {
        Node node = root;
        while (!node.isLeaf()) {
            node = node.children[node.children.length - 1];
        }
        return node.size == 0 ? null : itemAt(node, node.items.length - 1);
    }

    /** Passes each item to the visitor in ascending order. */
    public void forEach(Consumer<? super T> visitor) {
        visit(root, null, 0, item -> {
            visitor.accept(item);
            return true;
        });
    }

    /**
     * Passes each item that is not less than {@code first} to the visitor in ascending order, until the visitor returns
     * false. Returns true if the visitor never returned false.
     */
    public boolean forEachFrom(T first, Predicate<? super T> visitor) {
        return visit(root, first, order.rank(first), visitor);
    }

    /**
     * Passes the items that only this tree has to {@code onlyInThis}, and those that only the other tree has to
     * {@code onlyInOther}, in ascending order. Shared subtrees are skipped, so this is cheap if one tree was derived
     * from the other.
     */
    public void forEachDifference(
            SortedTree<T> other, Consumer<? super T> onlyInThis, Consumer<? super T> onlyInOther) {
        TreeCursor.forEachDifference(root, other.root, order, onlyInThis, onlyInOther);
    }

    private boolean visit(Node node, @Nullable T first, int rank, Predicate<? super T> visitor) {
        int index = first == null ? 0 : search(node, first, rank);
        if (node.isLeaf()) {
            for (int item = index >= 0 ? index : -(index + 1); item < node.items.length; item++) {
                if (!visitor.test(itemAt(node, item))) {
                    return false;
                }
            }
            return true;
        }
        int start = childIndexFor(index);
        for (int child = start; child < node.children.length; child++) {
            if (!visit(node.children[child], child == start ? first : null, rank, visitor)) {
                return false;
            }
        }
        return true;
    }

    private Node insert(Node node, T item, int rank) {
        int index = search(node, item, rank);
        if (node.isLeaf()) {
            int position = index >= 0 ? index : -(index + 1);
            int count = index >= 0 ? 1 : 0;
            return Node.leaf(
                    splice(node.items, position, count, new Object[] {item}),
                    order.isRanked() ? splice(node.ranks, position, count, new int[] {rank}) : NO_RANKS);
        }
        int child = childIndexFor(index);
        Node grown = insert(node.children[child], item, rank);
        return grown.width() > MAX_WIDTH
                ? newInnerNode(splice(node.children, child, 1, split(grown, item)))
                : withChild(node, child, grown);
    }

    /**
     * Splits an overfull node. If the inserted item is the last one, the left node stays full, so that sequential
     * inserts produce full nodes.
     */
    private Node[] split(Node node, Object inserted) {
        int width = node.width();
        int half = node.items[width - 1] == inserted ? width - 1 : width / 2;
        return new Node[] {slice(node, 0, half), slice(node, half, width)};
    }

    private Node remove(Node node, T item, int rank) {
        int index = search(node, item, rank);
        if (node.isLeaf()) {
            return Node.leaf(
                    splice(node.items, index, 1, NO_ITEMS),
                    order.isRanked() ? splice(node.ranks, index, 1, NO_RANKS) : NO_RANKS);
        }
        int child = childIndexFor(index);
        Node rest = remove(node.children[child], item, rank);
        if (rest.width() == 0) {
            Node[] others = splice(node.children, child, 1, Node.NONE);
            return others.length == 0 ? Node.EMPTY : newInnerNode(others);
        }
        int left = child > 0 ? child - 1 : child;
        if (rest.width() < MERGE_THRESHOLD && left + 1 < node.children.length) {
            Node before = left == child ? rest : node.children[left];
            Node after = left == child ? node.children[child + 1] : rest;
            if (before.width() + after.width() <= MAX_WIDTH - MERGE_THRESHOLD) {
                return newInnerNode(splice(node.children, left, 2, new Node[] {mergeNodes(before, after)}));
            }
        }
        return withChild(node, child, rest);
    }

    private Node newInnerNode(Node[] children) {
        Object[] firstItems = new Object[children.length];
        int[] ranks = order.isRanked() ? new int[children.length] : NO_RANKS;
        int size = 0;
        for (int child = 0; child < children.length; child++) {
            firstItems[child] = children[child].items[0];
            if (ranks.length > 0) {
                ranks[child] = children[child].ranks[0];
            }
            size += children[child].size;
        }
        return new Node(firstItems, ranks, children, size);
    }

    /**
     * Returns a copy of the node with one child replaced. The item and rank arrays are shared unless the child's first
     * item changed.
     */
    private Node withChild(Node node, int index, Node child) {
        Object[] firstItems = node.items;
        int[] ranks = node.ranks;
        if (firstItems[index] != child.items[0]) {
            firstItems = firstItems.clone();
            firstItems[index] = child.items[0];
            ranks = order.isRanked() ? splice(ranks, index, 1, new int[] {child.ranks[0]}) : ranks;
        }
        Node[] others = node.children.clone();
        others[index] = child;
        return new Node(firstItems, ranks, others, node.size - node.children[index].size + child.size);
    }

    private Node newLeaf(Object[] items) {
        int[] ranks = order.isRanked() ? new int[items.length] : NO_RANKS;
        for (int index = 0; index < ranks.length; index++) {
            ranks[index] = order.rank(SortedTree.<T>cast(items[index]));
        }
        return Node.leaf(items, ranks);
    }

    private Node slice(Node node, int from, int to) {
        return node.isLeaf()
                ? Node.leaf(
                        Arrays.copyOfRange(node.items, from, to),
                        order.isRanked() ? Arrays.copyOfRange(node.ranks, from, to) : NO_RANKS)
                : newInnerNode(Arrays.copyOfRange(node.children, from, to));
    }

    private Node mergeNodes(Node left, Node right) {
        return left.isLeaf()
                ? Node.leaf(concat(left.items, right.items), splice(left.ranks, left.ranks.length, 0, right.ranks))
                : newInnerNode(concat(left.children, right.children));
    }

    private static int childIndexFor(int searchResult) {
        return searchResult >= 0 ? searchResult : Math.max(0, -(searchResult + 1) - 1);
    }

    /**
     * Returns the item's index in the node, or {@code -(insertionPoint + 1)} if it is absent, like
     * {@code Arrays.binarySearch}.
     */
    private int search(Node node, T probe, int rank) {
        int[] ranks = node.ranks;
        int low = 0;
        int high = node.items.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int found = ranks.length == 0 ? 0 : Integer.compare(ranks[middle], rank);
            if (found == 0) {
                found = order.compareEqualRanks(itemAt(node, middle), probe);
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

    private T itemAt(Node node, int index) {
        return cast(node.items[index]);
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // The arrays contain only items of type T.
    static <T> T cast(Object item) {
        return (T) item;
    }

    /**
     * Returns a copy of the array in which {@code count} elements, starting at {@code index}, are replaced by
     * {@code replacement}.
     */
    private static <E> E[] splice(E[] array, int index, int count, E[] replacement) {
        E[] copy = Arrays.copyOf(array, array.length - count + replacement.length);
        System.arraycopy(replacement, 0, copy, index, replacement.length);
        System.arraycopy(array, index + count, copy, index + replacement.length, array.length - index - count);
        return copy;
    }

    private static int[] splice(int[] array, int index, int count, int[] replacement) {
        int[] copy = Arrays.copyOf(array, array.length - count + replacement.length);
        System.arraycopy(replacement, 0, copy, index, replacement.length);
        System.arraycopy(array, index + count, copy, index + replacement.length, array.length - index - count);
        return copy;
    }

    private static <E> E[] concat(E[] left, E[] right) {
        return splice(left, left.length, 0, right);
    }
}
