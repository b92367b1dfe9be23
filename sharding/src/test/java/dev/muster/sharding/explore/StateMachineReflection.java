package dev.muster.sharding.explore;

import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.entities.lifecycle.Lifecycle;
import dev.muster.membership.NodeId;
import dev.muster.membership.retry.Backoff;
import dev.muster.sharding.cluster.handoff.OwnershipEpoch;
import dev.muster.sharding.cluster.handoff.ShardRoute;
import dev.muster.sharding.cluster.handoff.ShardStop;
import dev.muster.simulation.StateDigest;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Copies and digests the state machines by reflection, so that production code needs neither operation. */
@SuppressWarnings("EnumOrdinal") // digests are never persisted
final class StateMachineReflection {
    private static final List<Field> ROUTE = fieldsOf(ShardRoute.class);
    private static final List<Field> OWNERSHIP = fieldsOf(OwnershipEpoch.class);
    private static final List<Field> LIFECYCLE = fieldsOf(Lifecycle.class);
    private static final List<Field> STOP = fieldsOf(ShardStop.class);

    private StateMachineReflection() {}

    static Lifecycle copy(Lifecycle lifecycle) {
        return copied(LIFECYCLE, lifecycle, new Lifecycle());
    }

    static ShardStop copy(ShardStop stop) {
        return copied(STOP, stop, new ShardStop(HandOffDeadlines.DEFAULT));
    }

    static ShardRoute copy(ShardRoute route) {
        return copied(ROUTE, route, new ShardRoute(DataPlaneModel.RETRY));
    }

    static OwnershipEpoch copy(OwnershipEpoch ownership) {
        return copied(
                OWNERSHIP,
                ownership,
                new OwnershipEpoch(DataPlaneModel.id(0, 0), 0, 1, new OwnershipEpoch.Timeouts(1, 1)));
    }

    static void digest(Lifecycle lifecycle, StateDigest digest) {
        all(LIFECYCLE, lifecycle, digest);
    }

    static void digest(ShardRoute route, StateDigest digest) {
        all(ROUTE, route, digest);
    }

    static void digest(OwnershipEpoch ownership, StateDigest digest) {
        all(OWNERSHIP, ownership, digest);
    }

    private static List<Field> fieldsOf(Class<?> machine) {
        List<Field> fields = Arrays.stream(machine.getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()) && !field.isSynthetic())
                .toList();
        fields.forEach(field -> field.setAccessible(true));
        return fields;
    }

    private static <M> M copied(List<Field> fields, M from, M to) {
        try {
            for (Field field : fields) {
                copy(field, from, to);
            }
            return to;
        } catch (IllegalAccessException closed) {
            throw new AssertionError(closed);
        }
    }

    /** Copies one field. Collection fields are final, so their elements, which are immutable, are copied instead. */
    @SuppressWarnings("unchecked")
    private static void copy(Field field, Object from, Object to) throws IllegalAccessException {
        if (field.get(from) instanceof Map<?, ?> map) {
            ((Map<Object, Object>) field.get(to)).putAll(map);
        } else if (field.get(from) instanceof Collection<?> collection) {
            ((Collection<Object>) field.get(to)).addAll(collection);
        } else {
            field.set(to, field.get(from));
        }
    }

    private static void all(List<Field> fields, Object machine, StateDigest digest) {
        try {
            for (Field field : fields) {
                value(field.get(machine), digest);
            }
        } catch (IllegalAccessException closed) {
            throw new AssertionError(closed);
        }
    }

    private static void value(@Nullable Object value, StateDigest digest) {
        if (value == null) {
            digest.add(-1);
        } else if (value instanceof Number number) {
            digest.add(number.longValue());
        } else if (value instanceof Boolean fact) {
            digest.add(fact ? 1 : 0);
        } else if (value instanceof Enum<?> constant) {
            digest.add(constant.ordinal());
        } else if (value instanceof NodeId node) {
            digest.add(node.uid());
        } else if (value instanceof Map<?, ?> map) {
            digest.add(map.size());
            map.forEach((key, each) -> {
                value(key, digest);
                value(each, digest);
            });
        } else if (value instanceof Collection<?> collection) {
            digest.add(collection.size());
            collection.forEach(each -> value(each, digest));
        } else if (value instanceof Backoff constant) {
            digest.add(constant.hashCode());
        } else if (value instanceof OwnershipEpoch.Timeouts timeouts) {
            digest.add(timeouts.prepareNanos() + 31 * timeouts.stopNanos());
        } else {
            throw new AssertionError("cannot digest a " + value.getClass());
        }
    }
}
