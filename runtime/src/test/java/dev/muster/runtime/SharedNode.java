package dev.muster.runtime;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A real node for all tests of a class, which keeps it in a static {@code @RegisterExtension} field. The node starts on
 * first use and closes after the last test. Each test uses entity ids and names of its own.
 *
 * <p>The node does not outlive the class, because its entity types are fixed at its start, and because an idle node
 * uses CPU time and writes to the logs that other tests capture.
 */
public final class SharedNode implements AfterAllCallback {
    private final Supplier<Node.Builder> builder;
    private @Nullable Node node;

    /** The supplier runs when the node starts, so it may read a static {@code @TempDir} field. */
    public SharedNode(Supplier<Node.Builder> builder) {
        this.builder = builder;
    }

    public synchronized Node get() {
        if (node == null) {
            node = builder.get().start();
        }
        return node;
    }

    /** Closes a node that a test has made unfit for others. The next test gets a new one. */
    public synchronized void discard() {
        Node closing = node;
        node = null;
        if (closing != null) {
            closing.close();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        discard();
    }
}
