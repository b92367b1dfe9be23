package dev.muster.entityapi.protocol;

import dev.muster.entityapi.classfile.ClassFileHash;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.EventSourcedEntity;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Identifies the code that computes the state of an event-sourced entity: the class files of the entity, of its state
 * and of its events, with their supertypes and nested classes. Calls are not followed.
 *
 * @param hash is stored with each snapshot
 * @param isVersioned whether the entity declares its {@code applyVersion}, which then decides instead of the hash
 */
public record ApplyCode(long hash, boolean isVersioned) {
    private static final Logger LOG = OneLineLogger.of(ApplyCode.class);

    /** Stands for a class file that cannot be read, which therefore counts as changed after each restart. */
    private static final long UNKNOWN_FILE = ThreadLocalRandom.current().nextLong();

    static ApplyCode of(Class<?> entityClass, List<VersionedCodec> stored, boolean isVersioned) {
        Set<Class<?>> classes = new LinkedHashSet<>();
        addWithSupertypes(entityClass, classes);
        stored.forEach(codec -> codec.classes().forEach(type -> addWithSupertypes(type, classes)));

        long hash = 0;
        for (Class<?> type : classes) {
            OptionalLong ofFiles = ClassFileHash.of(type);
            if (ofFiles.isEmpty() && !isVersioned) {
                LOG.warn(
                        "Failed to read the class file of [{}], so each [{}] replays its events after a restart or a"
                                + " move. Declare its applyVersion to keep the snapshots",
                        type.getName(),
                        entityClass.getSimpleName());
            }
            hash += ofFiles.orElse(UNKNOWN_FILE);
        }
        return new ApplyCode(hash, isVersioned);
    }

    /** Leaves out the JDK and Muster's base classes, whose upgrades do not change a state. */
    private static void addWithSupertypes(@Nullable Class<?> type, Set<Class<?>> classes) {
        if (type == null
                || type.isArray()
                || type.getClassLoader() == null
                || ClassLoader.getPlatformClassLoader().equals(type.getClassLoader())
                || type.isAssignableFrom(EventSourcedEntity.class)
                || type == EventEnvelope.class
                || !classes.add(type)) {
            return;
        }
        addWithSupertypes(type.getSuperclass(), classes);
        for (Class<?> implemented : type.getInterfaces()) {
            addWithSupertypes(implemented, classes);
        }
    }

    /** Returns whether a snapshot with this hash has to be computed again, provided that its events still exist. */
    public boolean differsFrom(long storedHash) {
        return !isVersioned && storedHash != hash;
    }
}
