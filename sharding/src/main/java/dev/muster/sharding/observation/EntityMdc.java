package dev.muster.sharding.observation;

import dev.muster.membership.log.LogSanitizer;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * The entity that one thread runs, in the MDC of whatever that thread logs. Three entries cost a quarter of what a request to an entity in memory does.
 * So with Logback they are made only when a logger is called; other backends get them each time.
 */
public final class EntityMdc {
    private static final String TYPE_KEY = "entityType";
    private static final String ID_KEY = "entityId";
    private static final String NODE_KEY = "node";

    private static final ThreadLocal<EntityMdc> PER_THREAD = ThreadLocal.withInitial(EntityMdc::new);
    private static volatile boolean isLazy;

    private @Nullable LoggedEntity currentEntity;
    private boolean isPopulated;

    /** An entity, as far as log lines name it. */
    public interface LoggedEntity {
        String entityType();

        String entityId();

        /** The address of its node. */
        String node();
    }

    private EntityMdc() {}

    /** Has Logback say when a logger is called, if it is the backend. It forgets that when it is stopped, so each node that starts asks for it. */
    static synchronized void hookIntoLogback() {
        ILoggerFactory backend = LoggerFactory.getILoggerFactory();
        if (!isLazy && backend.getClass().getName().equals("ch.qos.logback.classic.LoggerContext")) {
            isLazy = LogbackHook.install(backend, () -> PER_THREAD.get().populateMdc(), () -> isLazy = false);
        }
    }

    /** This thread begins to run an entity; the same thread has to {@link #exit} the result. */
    public static EntityMdc enter(LoggedEntity entity) {
        EntityMdc mdc = PER_THREAD.get();
        mdc.currentEntity = entity;
        if (!isLazy) {
            mdc.populateMdc();
        }
        return mdc;
    }

    /** The thread runs the entity no more. */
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
