package dev.muster.runtime.store;

import dev.muster.runtime.NodeSettings.Storage.Store;
import dev.muster.runtime.StartFailure;
import java.util.Locale;

/**
 * Checks for the driver of a store. Both drivers are optional dependencies, so an application may have either, both or
 * neither.
 */
public final class StoreDrivers {
    private StoreDrivers() {}

    /**
     * Checks that the store's driver is on the class path.
     *
     * @throws StartFailure if it is not
     */
    public static void requireDriver(Store store) {
        if (isOnClassPath(store)) {
            return;
        }
        Store other = store == Store.SQLITE ? Store.CASSANDRA : Store.SQLITE;
        throw new StartFailure("this node needs a store, and muster.store is " + settingValue(store)
                + ", whose driver is not on the class path; add the dependency dev.muster:muster-" + settingValue(store)
                + (isOnClassPath(other) ? ", or set muster.store to " + settingValue(other) : ""));
    }

    private static boolean isOnClassPath(Store store) {
        String driver = switch (store) {
            case SQLITE -> "org.sqlite.JDBC";
            case CASSANDRA -> "com.datastax.oss.driver.api.core.CqlSession";
        };
        try {
            Class.forName(driver, false, StoreDrivers.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException missing) {
            return false;
        }
    }

    private static String settingValue(Store store) {
        return store.name().toLowerCase(Locale.ROOT);
    }
}
