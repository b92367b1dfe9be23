package dev.muster.suites;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestContext;

/** Keeps the API of request contexts out of classes that {@link FormerMuster#WITH_SCHEDULES} loads too. */
final class RequestUsers {
    static final String KEY = "user";
    static final String NOBODY = "nobody";
    static final String UNSUPPORTED = "unsupported";
    static final boolean IS_SUPPORTED = Entity.class.getResource("RequestContext.class") != null;

    private RequestUsers() {}

    static String current() {
        return IS_SUPPORTED ? RequestContext.current().get(KEY).orElse(NOBODY) : UNSUPPORTED;
    }

    static <E extends Entity<E>> EntityRef<E> as(String user, EntityRef<E> entity) {
        return entity.withContext(RequestContext.of(KEY, user));
    }
}
