package dev.muster.crdt.causal;

import dev.muster.crdt.causal.SortedTree.Node;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A walk through a {@link SortedTree} that looks into a node only when it has to. */
final class TreeCursor {
    /** Nodes and items, the next first. */
    private final Deque<Object> ahead = new ArrayDeque<>();

    private TreeCursor(Node root) {
        ahead.push(root);
    }

    /** Walks through two trees side by side, and skips the nodes that they share. */
    static <T> void forEachDifference(
            Node one,
            Node other,
            Comparator<? super T> order,
            Consumer<? super T> onlyHere,
            Consumer<? super T> onlyThere) {
        TreeCursor here = new TreeCursor(one);
        TreeCursor there = new TreeCursor(other);
        while (!here.isAtEnd() || !there.isAtEnd()) {
            if (here.next() == there.next()) {
                here.skip();
                there.skip();
            } else if (here.isLargerThan(there)) {
                here.open();
            } else if (there.isLargerThan(here)) {
                there.open();
            } else {
                int side = here.isAtEnd()
                        ? 1
                        : there.isAtEnd()
                                ? -1
                                : order.compare(
                                        SortedTree.<T>cast(here.ahead.element()),
                                        SortedTree.<T>cast(there.ahead.element()));
                if (side < 0) {
                    onlyHere.accept(SortedTree.<T>cast(here.skip()));
                } else if (side > 0) {
                    onlyThere.accept(SortedTree.<T>cast(there.skip()));
                } else {
                    here.skip();
                    there.skip();
                }
            }
        }
    }

    private boolean isAtEnd() {
        return ahead.isEmpty();
    }

    private @Nullable Object next() {
        return ahead.peek();
    }

    private Object skip() {
        return ahead.pop();
    }

    private void open() {
        Node node = (Node) ahead.pop();
        Object[] below = node.isLeaf() ? node.items() : node.children();
        for (int at = below.length - 1; at >= 0; at--) {
            ahead.push(below[at]);
        }
    }

    private boolean isLargerThan(TreeCursor other) {
        return next() instanceof Node node
                && (!(other.next() instanceof Node smaller) || node.size() >= smaller.size());
    }
}
