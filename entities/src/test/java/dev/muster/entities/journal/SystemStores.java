package dev.muster.entities.journal;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.store.Store;
import java.lang.reflect.Proxy;

public final class SystemStores {
    private SystemStores() {}

    /** Returns the access to a store, without limits, so that it needs nothing of its platform but a timestamp. */
    public static SystemStore of(Store store) {
        Platform clock = (Platform) Proxy.newProxyInstance(
                Platform.class.getClassLoader(), new Class<?>[] {Platform.class}, (proxy, method, arguments) -> 0L);
        return new SystemStore(store, StoreLimits.NONE, clock, Runnable::run);
    }
}
