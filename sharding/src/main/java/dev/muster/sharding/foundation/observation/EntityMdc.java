package dev.muster.sharding.foundation.observation;

import dev.muster.membership.log.LogSanitizer;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Adds the type, id and node of the entity that a thread is running to the logging MDC. Setting the three entries costs
 * a quarter as much as a whole request to an active entity. With Logback, they are therefore set lazily, when a logger
 * is called; with other backends, they are set every time.
 */
public final class EntityMdc {
    private static final String TYPE_KEY = "entityType";
    private static final String ID_KEY = "entityId";
    private static final String NODE_KEY = "node";

    private static final ThreadLocal<EntityMdc> PER_THREAD = ThreadLocal.withInitial(EntityMdc::new);
    private static volatile boolean isLazy;

    private @Nullable LoggedEntity currentEntity;
    private boolean isPopulated;

    /** The attributes of an entity that appear in the MDC. */
    public interface LoggedEntity {
        String entityType();

        String entityId();

        /** Returns the address of the entity's node. */
        String node();
    }

    private EntityMdc() {}

    /**
     * Installs the hook that populates the MDC lazily, if Logback is the backend. Logback drops the hook when it is
     * stopped, so every starting node calls this method.
     */
    static synchronized void hookIntoLogback() {
        ILoggerFactory backend = LoggerFactory.getILoggerFactory();
        if (!isLazy && backend.getClass().getName().equals("ch.qos.logback.classic.LoggerContext")) {
            isLazy = LogbackHook.install(backend, () -> PER_THREAD.get().populateMdc(), () -> isLazy = false);
        }
    }

    /** Marks the current thread as running an entity. The same thread must call {@link #exit} on the result. */
    public static EntityMdc enter(LoggedEntity entity) {
        EntityMdc mdc = PER_THREAD.get();
        mdc.currentEntity = entity;
        if (!isLazy) {
            mdc.populateMdc();
        }
        return mdc;
    }

    /** Marks the current thread as no longer running the entity, and removes the MDC entries. */
    public void exit() {
        currentEntity = null;
        if (isPopulated) {
            isPopulated = false;
            MDC.remove(TYPE_KEY);
            MDC.remove(ID_KEY);
            MDC.remove(NODE_KEY);
        }
    }

    private void populateMdc() {
        LoggedEntity entity = currentEntity;
        if (entity != null && !isPopulated) {
            isPopulated = true;
            MDC.put(TYPE_KEY, entity.entityType());
            MDC.put(ID_KEY, LogSanitizer.sanitize(entity.entityId()));
            MDC.put(NODE_KEY, entity.node());
        }
    }
}
