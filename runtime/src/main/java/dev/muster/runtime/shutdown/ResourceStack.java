package dev.muster.runtime.shutdown;

import dev.muster.membership.log.OneLineLogger;
import java.util.ArrayDeque;
import org.slf4j.Logger;

/** What has been opened, to be closed in reverse order, whatever fails on the way. Thread safe. */
public final class ResourceStack implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(ResourceStack.class);

    private final ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();

    /** Remembers {@code resource} and gives it back. */
    public synchronized <T extends AutoCloseable> T add(T resource) {
        opened.push(resource);
        return resource;
    }

    /**
     * Closes everything. Whoever calls this meanwhile waits until all is closed, so a resource must not wait without limit for another
     * thread: that one may be a shutdown hook which calls this.
     */
    @Override
    public synchronized void close() {
        while (!opened.isEmpty()) {
            AutoCloseable resource = opened.pop();
            try {
                resource.close();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (Throwable e) {
                LOG.warn("Failed to close [{}]", resource, e);
            }
        }
    }
}
