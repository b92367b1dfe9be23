package dev.muster.runtime.shutdown;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import java.util.ArrayDeque;
import org.slf4j.Logger;

/**
 * A stack of open resources, which are closed in reverse order of registration. A failure to close one is logged and
 * does not affect the others. Thread safe.
 */
public final class ResourceStack implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(ResourceStack.class);

    @GuardedBy("this")
    private final ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();

    /** Registers {@code resource} and returns it. */
    public synchronized <T extends AutoCloseable> T add(T resource) {
        opened.push(resource);
        return resource;
    }

    /**
     * Closes all resources. A concurrent caller blocks until that is done. A resource must therefore never wait
     * indefinitely for another thread, which may be a shutdown hook that is blocked in this method.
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
