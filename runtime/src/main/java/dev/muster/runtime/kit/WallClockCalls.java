package dev.muster.runtime.kit;

import dev.muster.entityapi.classfile.ConstantPool;
import dev.muster.membership.log.MutedThreads;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.testkit.simulation.Trace;
import java.io.IOException;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.slf4j.Logger;

/**
 * Finds calls to the wall clock in the class file of an entity. Repeating a seed cannot reveal a coarse reading such as
 * {@code LocalDate.now()}, because both runs get the same value. A call may be harmless or never run, so this warns and
 * does not fail the test.
 *
 * <p>It reads only the constant pool (The Java Virtual Machine Specification, section 4.4), which lists every method
 * that the class and its lambdas call.
 */
final class WallClockCalls {
    private static final Logger LOG = OneLineLogger.of(WallClockCalls.class);
    private static final Pattern WALL_CLOCK = Pattern.compile("java/time/\\w+\\.now\\((Ljava/time/ZoneId;)?\\).*"
            + "|java/time/Clock\\.system.*|java/lang/System\\.currentTimeMillis.*|java/util/Date\\.<init>\\(\\)V");

    /** Caches the result, so that each class is read and logged once. */
    private static final ClassValue<String> CALLS = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            String calls = String.join(", ", findCalls(type));
            if (!calls.isEmpty()) {
                LOG.warn(
                        MutedThreads.NEVER_MUTED,
                        "[{}] calls {}, which ignores virtual time. Use the entity's now() instead",
                        type.getName(),
                        calls);
            }
            return calls;
        }
    };

    private WallClockCalls() {}

    /** Logs a warning and adds a note to the trace if the entity class reads the wall clock. */
    static void report(EntityType<?> type, Trace trace) {
        String calls = CALLS.get(type.type());
        if (!calls.isEmpty()) {
            trace.addNote(type.name(), () -> "has code that reads the wall clock with " + calls);
        }
    }

    private static SortedSet<String> findCalls(Class<?> entityClass) {
        SortedSet<String> calls = new TreeSet<>();
        for (Class<?> type = entityClass;
                type != null && !type.getPackageName().equals(Entity.class.getPackageName());
                type = type.getSuperclass()) {
            try {
                ConstantPool.of(type).stream()
                        .flatMap(pool -> pool.members().stream())
                        .filter(member -> member.descriptor().startsWith("("))
                        .map(WallClockCalls::signatureOf)
                        .filter(WALL_CLOCK.asMatchPredicate())
                        .map(method -> method.substring(0, method.indexOf('(')))
                        .forEach(method -> calls.add(method.substring(method.lastIndexOf('/') + 1) + "()"));
            } catch (IOException unreadable) {
                LOG.debug("Failed to check [{}] for calls to the wall clock", type.getName(), unreadable);
            }
        }
        return calls;
    }

    /** Returns a member in the form {@code java/time/Instant.now()Ljava/time/Instant;}. */
    private static String signatureOf(ConstantPool.Member member) {
        return member.owner().replace('.', '/') + "." + member.name() + member.descriptor();
    }
}
