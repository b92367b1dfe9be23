package dev.muster.simulation.exploration;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.exit.DeadMemberTracker;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.record.RecordedVoters;
import dev.muster.membership.resolver.DowningStateMachine;
import dev.muster.simulation.StateDigest;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Copies and hashes the downing state machine by reflection for the model checker, so that production code does not
 * need to support either.
 *
 * <p>The hash depends on field names. A numeric field or collection whose name ends in {@code Nanos} holds timestamps,
 * and any other number is treated as the sequence number of a lease renewal. A record component named {@code sentNanos}
 * marks a pending renewal. Renaming such fields in the state machine changes which states count as equal.
 *
 * <p>Timestamps are hashed relative to the current time. All those more than {@code horizonNanos} in the past count as
 * equal, because the protocol no longer distinguishes them. An idle cluster therefore has a finite number of states.
 */
@SuppressWarnings({"EnumOrdinal", "unchecked"}) // enum ordinals only go into an in-memory hash and are never stored
final class StateReflector {
    private static final Set<String> STATE_MACHINE_PACKAGES = Set.of(
            DowningStateMachine.class.getPackageName(),
            LeaseMessage.class.getPackageName(),
            RecordedVoters.class.getPackageName(),
            DeadMemberTracker.class.getPackageName());
    private static final String TIMESTAMP_SUFFIX = "Nanos";
    private static final Map<Class<?>, List<Field>> FIELDS = new HashMap<>();
    private static final Map<Class<?>, Constructor<?>> CONSTRUCTORS = new HashMap<>();

    private final long nowNanos;
    private final long horizonNanos;
    private List<Long> pendingVoteNumbers = List.of();
    private final StateDigest digest;
    private final Set<Object> digested = Collections.newSetFromMap(new IdentityHashMap<>());

    /**
     * Creates an instance that adds state to the hash {@code digest}. Timestamps are hashed relative to
     * {@code nowNanos}, and all those more than {@code horizonNanos} in the past count as equal.
     */
    StateReflector(long nowNanos, long horizonNanos, StateDigest digest) {
        this.nowNanos = nowNanos;
        this.horizonNanos = horizonNanos;
        this.digest = digest;
    }

    // ---- copying the state machine

    /**
     * Copies the state of {@code from} into {@code to}, which must have been constructed with the same arguments.
     * Values in non-final fields are shared, because they are replaced and never modified.
     */
    static <M> M copy(M from, M to) {
        copy(from, to, Collections.newSetFromMap(new IdentityHashMap<>()));
        return to;
    }

    /** Copies recursively. {@code visited} ensures that a component shared by several others is copied only once. */
    private static void copy(Object from, Object to, Set<Object> visited) {
        try {
            for (Field field : instanceFieldsOf(from.getClass())) {
                Object value = field.get(from);
                if (!Modifier.isFinal(field.getModifiers())) {
                    field.set(to, value);
                } else if (value instanceof Map<?, ?> map) {
                    Map<Object, Object> target = (Map<Object, Object>) field.get(to);
                    map.forEach((key, element) -> target.put(key, copyIfMutableRecord(element)));
                } else if (value instanceof Collection<?> collection) {
                    Collection<Object> target = (Collection<Object>) field.get(to);
                    collection.forEach(element -> target.add(copyIfMutableRecord(element)));
                } else if (value != null && isStatefulComponent(value) && visited.add(value)) {
                    copy(value, field.get(to), visited);
                }
            }
        } catch (IllegalAccessException failure) {
            throw new AssertionError(failure);
        }
    }

    /**
     * Copies the value if it is a Java record from the downing state machine's packages, because such a record may
     * contain mutable collections. Returns other values unchanged.
     */
    private static Object copyIfMutableRecord(Object value) {
        if (!(value instanceof Record) || !isInStateMachinePackage(value) || value instanceof Decision) {
            return value;
        }
        List<Field> fields = instanceFieldsOf(value.getClass());
        try {
            Object[] arguments = new Object[fields.size()];
            for (int index = 0; index < arguments.length; index++) {
                Object part = fields.get(index).get(value);
                arguments[index] = part instanceof TreeMap<?, ?> map
                        ? new TreeMap<>(map)
                        : part instanceof TreeSet<?> set ? new TreeSet<>(set) : part;
            }
            return canonicalConstructorOf(value.getClass()).newInstance(arguments);
        } catch (IllegalAccessException | InstantiationException | InvocationTargetException failure) {
            throw new LinkageError("Failed to copy a record of the downing state machine", failure);
        }
    }

    private static boolean isInStateMachinePackage(Object value) {
        return STATE_MACHINE_PACKAGES.contains(value.getClass().getPackageName());
    }

    /**
     * Returns whether the value is a mutable object inside the downing state machine, that is, an instance of a class
     * in its packages that is neither a record nor an enum.
     */
    private static boolean isStatefulComponent(@Nullable Object value) {
        return value != null
                && isInStateMachinePackage(value)
                && !(value instanceof Record)
                && !(value instanceof Enum);
    }

    private static List<Field> instanceFieldsOf(Class<?> type) {
        return FIELDS.computeIfAbsent(type, element -> {
            List<Field> fields = Arrays.stream(element.getDeclaredFields())
                    .filter(field -> !Modifier.isStatic(field.getModifiers()) && !field.isSynthetic())
                    .toList();
            fields.forEach(field -> field.setAccessible(true));
            return fields;
        });
    }

    private static Constructor<?> canonicalConstructorOf(Class<?> type) {
        return CONSTRUCTORS.computeIfAbsent(type, element -> {
            Class<?>[] types = Arrays.stream(element.getRecordComponents())
                    .map(RecordComponent::getType)
                    .toArray(Class<?>[]::new);
            try {
                Constructor<?> constructor = element.getDeclaredConstructor(types);
                constructor.setAccessible(true);
                return constructor;
            } catch (NoSuchMethodException impossible) {
                throw new AssertionError(impossible);
            }
        });
    }

    // ---- hashing the state machine

    /**
     * Adds a node's downing state machine to the state hash, together with the messages that are waiting for that node
     * because it is paused or a link is delayed.
     */
    void hashStateMachine(DowningStateMachine downing, List<LeaseMessage> heldMessages) {
        pendingVoteNumbers = heldMessages.stream()
                .filter(LeaseMessage.Vote.class::isInstance)
                .map(LeaseMessage::number)
                .toList();
        hashMutableFields(downing);
        heldMessages.forEach(message -> hashValue("waiting", message));
    }

    /**
     * Adds an object's fields to the state hash. Skips constants set by the constructor, and values derived from the
     * membership gossip, which is hashed separately.
     */
    private void hashMutableFields(Object component) {
        try {
            for (Field field : instanceFieldsOf(component.getClass())) {
                Object value = field.get(component);
                boolean isConstant = Modifier.isFinal(field.getModifiers())
                        && !(value instanceof Map)
                        && !(value instanceof Collection)
                        && !isStatefulComponent(value);
                if (!isConstant && !isDerivedFromGossip(value)) {
                    hashValue(field.getName(), value);
                }
            }
        } catch (IllegalAccessException failure) {
            throw new AssertionError(failure);
        }
    }

    /**
     * Returns whether the value is computed from the membership gossip. The state hash skips such values, because it
     * already includes the gossip.
     */
    private static boolean isDerivedFromGossip(@Nullable Object value) {
        return value instanceof Picture || value instanceof Judgement || value instanceof Census;
    }

    private void hashValue(String name, @Nullable Object value) {
        if (value instanceof Number number) {
            hashTimestampOrSequenceNumber(name, number.longValue());
        } else if (value instanceof Boolean flag) {
            digest.add(flag ? 1 : 0);
        } else if (value instanceof Enum<?> constant) {
            digest.add(constant.ordinal());
        } else if (value instanceof NodeId node) {
            digest.add(node.uid());
        } else if (value instanceof Map<?, ?> map) {
            map.forEach((key, element) -> {
                hashValue(name, key);
                hashValue(name, element);
            });
            digest.add(-1);
        } else if (value instanceof Collection<?> collection) {
            collection.forEach(element -> hashValue(name, element));
            digest.add(-2);
        } else if (value instanceof Census census) {
            hashValue(name, census.voters());
        } else if (value instanceof Decision decision) {
            hashValue(name, decision.victims());
        } else if (value instanceof LeaseMessage.Renew renewal) {
            hashValue(name, renewal.claims());
        } else if (value instanceof Record record) {
            hashRecordUnlessExpired(record);
        } else if (value != null && isStatefulComponent(value)) {
            if (digested.add(value)) {
                hashMutableFields(value);
            }
        } else if (value != null) {
            throw new AssertionError("cannot digest a " + value.getClass());
        }
    }

    /**
     * Adds a number to the state hash. A timestamp is hashed relative to the current time. Any other number is the
     * sequence number of a lease renewal, and is hashed only by how it compares with the sequence numbers in
     * undelivered replies.
     */
    private void hashTimestampOrSequenceNumber(String name, long number) {
        if (name.endsWith(TIMESTAMP_SUFFIX)) {
            digest.add(Math.max(-horizonNanos, number - nowNanos));
        } else {
            pendingVoteNumbers.forEach(vote -> digest.add(Long.compare(number, vote)));
        }
    }

    /**
     * Adds the components of a Java record to the state hash. Skips a record of a lease renewal that was sent too long
     * ago to still extend the lease, so that it does not make equivalent states differ.
     */
    private void hashRecordUnlessExpired(Record record) {
        try {
            for (Field field : instanceFieldsOf(record.getClass())) {
                if (field.getName().equals("sentNanos") && field.getLong(record) <= nowNanos - horizonNanos) {
                    return;
                }
            }
            for (Field field : instanceFieldsOf(record.getClass())) {
                hashValue(field.getName(), field.get(record));
            }
        } catch (IllegalAccessException failure) {
            throw new AssertionError(failure);
        }
    }
}
