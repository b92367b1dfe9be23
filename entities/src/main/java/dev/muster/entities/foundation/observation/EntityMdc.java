package dev.muster.entities.foundation.observation;

import com.typesafe.config.Config;
import dev.muster.membership.log.LogSanitizer;
import dev.muster.membership.log.MdcSnapshots;
import dev.muster.sharding.RequestContext;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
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

    private static final String LOGGED_KEYS_SETTING = "muster.logged-context";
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

    /**
     * Returns the keys of request contexts that the configuration selects for the MDC.
     *
     * @throws IllegalArgumentException if one is not valid, or is one of Muster's own
     */
    public static List<String> readLoggedKeys(Config config) {
        List<String> keys = config.hasPath(LOGGED_KEYS_SETTING) ? config.getStringList(LOGGED_KEYS_SETTING) : List.of();
        for (String key : keys) {
            try {
                RequestContext.requireValidKey(key);
            } catch (IllegalArgumentException invalid) {
                throw new IllegalArgumentException(LOGGED_KEYS_SETTING + ": " + invalid.getMessage(), invalid);
            }
            if (List.of(TYPE_KEY, ID_KEY, NODE_KEY).contains(key)) {
                throw new IllegalArgumentException(
                        LOGGED_KEYS_SETTING + " must not list [" + key + "], which Muster sets itself");
            }
        }
        return keys.stream().distinct().toList();
    }

    /** Runs code in a context, with some of its keys in the MDC. Those and the code's own entries end with the call. */
    public static <T extends @Nullable Object> T runWith(RequestContext context, List<String> keys, Supplier<T> code) {
        EntityMdc mdc = PER_THREAD.get();
        boolean wasPopulated = mdc.isPopulated;
        Map<String, String> earlier = MdcSnapshots.take();
        try {
            for (int index = 0; index < keys.size(); index++) {
                set(keys.get(index), context.asMap().get(keys.get(index)));
            }
            return context.runAsCurrent(code);
        } finally {
            MdcSnapshots.restore(earlier);
            mdc.isPopulated = wasPopulated;
        }
    }

    private static void set(String key, @Nullable String value) {
        if (value == null) {
            MDC.remove(key);
        } else {
            MDC.put(key, value);
        }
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
