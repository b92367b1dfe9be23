package dev.muster.persistence.provider;

import com.typesafe.config.Config;
import dev.muster.persistence.store.DatabaseStore;
import java.util.Map;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * One kind of store, as a node sees it. Every {@code config} is the root configuration of the node's actor system.
 *
 * <p>All drivers are optional dependencies. An implementation must therefore load without its driver, and only
 * {@link #check}, {@link #serve} and {@link #storeOf} may use it.
 */
public interface StoreProvider {
    /** Returns the value of {@code muster.store}, which also names the store's settings and its Maven artifact. */
    String name();

    /** Returns the name of a class that is on the class path only if the driver is. */
    String driverClass();

    /** Returns the Pekko settings whose defaults do not suit this store. */
    default Map<String, Object> pekkoDefaults() {
        return Map.of();
    }

    /**
     * Validates the settings that can be read without the driver. Opens nothing.
     *
     * @throws IllegalArgumentException if a setting is invalid
     */
    void validateSettings(Config config);

    /** Describes the store for operators, without credentials. Opens nothing. */
    StoreDescription describe(Config config);

    /**
     * Checks that the store is usable, and creates it if it is missing and the settings allow that. Blocks.
     *
     * @throws IllegalArgumentException if a setting is invalid
     * @throws IllegalStateException if the store is unusable; the message gives the cause and the remedy
     */
    CheckedStore check(Config config);

    /**
     * Puts a checked store into service until the actor system terminates. May block.
     *
     * @throws IllegalStateException if the store is unusable; the message gives the cause and the remedy
     */
    ServedStore serve(ClassicActorSystemProvider system, CheckedStore checked);

    /**
     * Prepares for recording a restore: removes any record of lost writes, and checks that no node is running if the
     * store can tell. Blocks.
     *
     * @throws IllegalStateException if a node is running, or the store is unusable
     */
    void prepareRestore(Config config);

    /** Returns the store of an actor system, and opens it on first use. */
    DatabaseStore storeOf(ClassicActorSystemProvider system);

    /**
     * Returns how many recoveries may call the store at once without the plugins' actors, or 0 if entities must use
     * those.
     */
    default int maxDirectRecoveries(Config config) {
        return Integer.MAX_VALUE;
    }
}
