package dev.muster.crdt.causal;

import dev.muster.crdt.causal.SortedTree.Node;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An in-order cursor over a {@link SortedTree} that expands nodes lazily, so that whole subtrees can be skipped. */
final class TreeCursor {
    /** A stack of the nodes and items still to visit, with the next one on top. */
    private final Deque<Object> pending = new ArrayDeque<>();

    private TreeCursor(Node root) {
        pending.push(root);
    }

    /** Walks two trees in parallel and reports the items that only one of them has, skipping shared nodes. */
    static <T> void forEachDifference(
            Node left,
            Node right,
            Comparator<? super T> order,
            Consumer<? super T> onlyInLeft,
            Consumer<? super T> onlyInRight) {
        TreeCursor leftCursor = new TreeCursor(left);
        TreeCursor rightCursor = new TreeCursor(right);
        while (!leftCursor.isAtEnd() || !rightCursor.isAtEnd()) {
            if (leftCursor.peek() == rightCursor.peek()) {
                leftCursor.skip();
                rightCursor.skip();
            } else if (leftCursor.isAtLargerNodeThan(rightCursor)) {
                leftCursor.expandNode();
            } else if (rightCursor.isAtLargerNodeThan(leftCursor)) {
                rightCursor.expandNode();
            } else {
                int comparison = leftCursor.isAtEnd()
                        ? 1
                        : rightCursor.isAtEnd()
                                ? -1
                                : order.compare(
                                        SortedTree.<T>cast(leftCursor.pending.element()),
                                        SortedTree.<T>cast(rightCursor.pending.element()));
                if (comparison < 0) {
                    onlyInLeft.accept(SortedTree.<T>cast(leftCursor.skip()));
                } else if (comparison > 0) {
                    onlyInRight.accept(SortedTree.<T>cast(rightCursor.skip()));
                } else {
                    leftCursor.skip();
                    rightCursor.skip();
                }
            }
        }
    }

    private boolean isAtEnd() {
        return pending.isEmpty();
    }

    private @Nullable Object peek() {
        return pending.peek();
    }

    private Object skip() {
        return pending.pop();
    }

    private void expandNode() {
        Node node = (Node) pending.pop();
        Object[] below = node.isLeaf() ? node.items() : node.children();
        for (int at = below.length - 1; at >= 0; at--) {
            pending.push(below[at]);
        }
    }

    private boolean isAtLargerNodeThan(TreeCursor other) {
        return peek() instanceof Node node
                && (!(other.peek() instanceof Node smaller) || node.size() >= smaller.size());
    }
}
