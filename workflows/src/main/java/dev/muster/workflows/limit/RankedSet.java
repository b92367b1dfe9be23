package dev.muster.workflows.limit;

import dev.muster.membership.wire.Pure;
import java.util.Comparator;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A sorted set that counts the elements before a given one in logarithmic time, which {@code TreeSet} cannot. It is a
 * treap whose nodes store the sizes of their subtrees. Not thread safe.
 */
@Pure
final class RankedSet<T> {
    private final Comparator<T> order;
    private final SplittableRandom priorities = new SplittableRandom(0);
    private @Nullable Node<T> root;

    private static final class Node<T> {
        private final T element;
        private final int priority;
        private @Nullable Node<T> left;
        private @Nullable Node<T> right;
        private int size = 1;

        private Node(T element, int priority) {
            this.element = element;
            this.priority = priority;
        }

        private Node<T> link(@Nullable Node<T> newLeft, @Nullable Node<T> newRight) {
            left = newLeft;
            right = newRight;
            size = sizeOf(left) + 1 + sizeOf(right);
            return this;
        }
    }

    RankedSet(Comparator<T> order) {
        this.order = order;
    }

    /** Adds an element, which must not be in the set. */
    void add(T element) {
        root = insert(root, new Node<>(element, priorities.nextInt()));
    }

    void remove(T element) {
        root = delete(root, element);
    }

    /** Counts the smaller elements. The given one need not be in the set. */
    int countBefore(T element) {
        int count = 0;
        for (Node<T> node = root; node != null; ) {
            boolean isBefore = order.compare(node.element, element) < 0;
            count += isBefore ? sizeOf(node.left) + 1 : 0;
            node = isBefore ? node.right : node.left;
        }
        return count;
    }

    private Node<T> insert(@Nullable Node<T> node, Node<T> added) {
        if (node == null) {
            return added;
        }
        if (order.compare(added.element, node.element) < 0) {
            Node<T> child = insert(node.left, added);
            return child.priority > node.priority
                    ? child.link(child.left, node.link(child.right, node.right))
                    : node.link(child, node.right);
        }
        Node<T> child = insert(node.right, added);
        return child.priority > node.priority
                ? child.link(node.link(node.left, child.left), child.right)
                : node.link(node.left, child);
    }

    private @Nullable Node<T> delete(@Nullable Node<T> node, T element) {
        if (node == null) {
            return null;
        }
        int comparison = order.compare(element, node.element);
        if (comparison == 0) {
            return join(node.left, node.right);
        }
        return comparison < 0
                ? node.link(delete(node.left, element), node.right)
                : node.link(node.left, delete(node.right, element));
    }

    private @Nullable Node<T> join(@Nullable Node<T> lower, @Nullable Node<T> higher) {
        if (lower == null || higher == null) {
            return lower == null ? higher : lower;
        }
        return lower.priority > higher.priority
                ? lower.link(lower.left, join(lower.right, higher))
                : higher.link(join(lower, higher.left), higher.right);
    }

    private static int sizeOf(@Nullable Node<?> node) {
        return node == null ? 0 : node.size;
    }
}
