package dev.muster.sharding.observation;

import dev.muster.membership.log.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * The entity that one thread runs, in the MDC of whatever that thread logs. Three entries cost a quarter of what a request to an entity in memory does.
 * So with Logback they are made only when a logger is called; other backends get them each time.
 */
public final class EntityMdc {
    private static final String TYPE = "entityType";
    private static final String ID = "entityId";
    private static final String NODE = "node";

    private static final ThreadLocal<EntityMdc> OF_THREAD = ThreadLocal.withInitial(EntityMdc::new);
    private static volatile boolean isLazy;

    private @Nullable Subject running;
    private boolean isFilled;

    /** An entity, as far as log lines name it. */
    public interface Subject {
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
            isLazy = LogbackHook.install(backend, () -> OF_THREAD.get().fill(), () -> isLazy = false);
        }
    }

    /** This thread begins to run an entity; the same thread has to {@link #leave} the result. */
    public static EntityMdc enter(Subject entity) {
        EntityMdc mdc = OF_THREAD.get();
        mdc.running = entity;
        if (!isLazy) {
            mdc.fill();
        }
        return mdc;
    }

    /** The thread runs the entity no more. */
    public void leave() {
        running = null;
        if (isFilled) {
            isFilled = false;
            MDC.remove(TYPE);
            MDC.remove(ID);
            MDC.remove(NODE);
        }
    }

    private void fill() {
        Subject entity = running;
        if (entity != null && !isFilled) {
            isFilled = true;
            MDC.put(TYPE, entity.entityType());
            MDC.put(ID, OneLine.of(entity.entityId()));
            MDC.put(NODE, entity.node());
        }
    }
}
