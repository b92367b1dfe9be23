package dev.muster.crdt;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.HybridTime;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Replacement;
import dev.muster.crdt.causal.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * Makes random writes of every type under one key name and records them as a reference model. If the name is a map
 * field, the field is sometimes removed along with its values of all types.
 *
 * <p>The value that a replica must show is computed from the operations it has observed, independently of the CRDT
 * implementations. The set of elements is small so that writes conflict.
 */
public final class OperationLog {
    private static final int ELEMENTS = 3;
    private static final List<Key.Type> TYPES = List.of(
            Key.Type.COUNTER,
            Key.Type.COUNTER,
            Key.Type.SET,
            Key.Type.SET,
            Key.Type.REGISTER,
            Key.Type.REMOVE_WINS_SET,
            Key.Type.FLAG,
            Key.Type.DISABLE_WINS_FLAG,
            Key.Type.MULTI_REGISTER,
            Key.Type.GROW_ONLY_SET);

    private static final Set<Key.Type> ONLY_ADDED_TO =
            Set.of(Key.Type.REGISTER, Key.Type.MULTI_REGISTER, Key.Type.GROW_ONLY_SET);

    private final String name;
    private final LongPredicate takesBack;
    private final Map<Dot, Operation> operations = new TreeMap<>();

    public OperationLog(String name) {
        this(name, replica -> true);
    }

    /**
     * Creates a log in which only the replicas accepted by {@code takesBack} reset or delete counters. A late joiner
     * sees totals that others have taken over without ever receiving the individual additions, so the log could not
     * determine which additions it undoes.
     */
    public OperationLog(String name, LongPredicate takesBack) {
        this.name = name;
        this.takesBack = takesBack;
    }

    /**
     * A recorded operation.
     *
     * @param type the type written, or MAP if the operation removed the values of all types except the counter
     * @param isAddition false for a removal or for disabling a flag
     * @param undone the earlier operations on the same element that were in effect at the writing replica, and
     *     transitively those that they had undone
     */
    private record Operation(Key.Type type, int element, boolean isAddition, long amount, Set<Dot> undone) {
        boolean isAbout(Key.Type other, int otherElement) {
            boolean isSet = type == Key.Type.SET || type == Key.Type.REMOVE_WINS_SET || type == Key.Type.GROW_ONLY_SET;
            return type == Key.Type.MAP
                    ? other != Key.Type.COUNTER
                    : type == other && (!isSet || element == otherElement);
        }

        /**
         * Returns whether the operation stays in effect. Removals do so only in remove-wins types, where they must
         * override concurrent additions.
         */
        boolean stays() {
            return isAddition || type == Key.Type.REMOVE_WINS_SET || type == Key.Type.DISABLE_WINS_FLAG;
        }
    }

    /** Makes and records a random write at a replica. */
    public Delta write(Shard shard, long replica, Random random) {
        Key.Type type = TYPES.get(random.nextInt(TYPES.size()));
        Key key = new Key(name, type);
        Key map = key.map();
        if (map != null && takesBack.test(replica) && random.nextInt(10) == 0) {
            return removeAll(new AWMap(shard, map), replica, key.field());
        }
        boolean isAddition = ONLY_ADDED_TO.contains(type)
                || random.nextInt(3) > 0
                || (type == Key.Type.COUNTER && !takesBack.test(replica));
        int element = random.nextInt(ELEMENTS);
        byte[] bytes = {(byte) element};
        long amount = type == Key.Type.REGISTER
                ? LWWRegister.in(shard, key).time().packed() + 1 + random.nextInt(2)
                : 1L + random.nextInt(9);
        Delta delta = switch (type) {
            case COUNTER -> {
                PNCounter counter = PNCounter.in(shard, key);
                yield isAddition
                        ? counter.totalled(replica, counter.total(replica) + amount)
                        : amount > 4 ? counter.reset(replica) : counter.deleted(replica);
            }
            case SET -> write(AWSet.in(shard, key), replica, isAddition, bytes);
            case REMOVE_WINS_SET -> write(RWSet.in(shard, key), replica, isAddition, bytes);
            case GROW_ONLY_SET -> GSet.in(shard, key).added(replica, bytes);
            case FLAG -> write(EWFlag.in(shard, key), replica, isAddition);
            case DISABLE_WINS_FLAG -> write(DWFlag.in(shard, key), replica, isAddition);
            case MULTI_REGISTER -> MVRegister.in(shard, key).written(replica, bytes);
            case REGISTER -> LWWRegister.in(shard, key).written(new HybridTime(amount), replica, bytes);
            case PRESENCE, MAP, GROW_ONLY_COUNTER, BOUNDED_COUNTER -> throw new AssertionError("not written here");
        };
        if (!delta.isEmpty()) {
            Set<Dot> undone = type == Key.Type.COUNTER
                    ? undoneByCounting(PNCounter.in(shard, key), replica, isAddition, delta.replaced())
                    : undone(type, element, shard.context());
            operations.put(shard.context().next(replica), new Operation(type, element, isAddition, amount, undone));
        }
        return delta;
    }

    /** Removes a map field. The counter in it is deleted by a separate write. */
    private Delta removeAll(AWMap map, long replica, String field) {
        Delta delta = map.removed(replica, field);
        CausalContext seen = map.shard().context();
        for (Replacement replacement : delta.replacements()) {
            boolean isCounter =
                    delta.writes().stream().anyMatch(write -> write.dot().equals(replacement.dot()));
            Set<Dot> undone = new TreeSet<>();
            for (Key.Type type : TYPES) {
                for (int element = 0; element < ELEMENTS && !isCounter && type != Key.Type.COUNTER; element++) {
                    undone.addAll(undone(type, element, seen));
                }
            }
            operations.put(
                    replacement.dot(),
                    isCounter
                            ? new Operation(Key.Type.COUNTER, 0, false, 0, additions(seen))
                            : new Operation(Key.Type.MAP, 0, false, 0, undone));
        }
        return delta;
    }

    private static Delta write(ElementSet set, long replica, boolean isAddition, byte[] element) {
        return isAddition ? set.added(replica, element) : set.removed(replica, element);
    }

    private static Delta write(Flag flag, long replica, boolean isEnabling) {
        return isEnabling ? flag.enabled(replica) : flag.disabled(replica);
    }

    /**
     * An addition to a deleted counter starts a new total and undoes the replica's previous total. The log does not know which
     * totals that one had taken over.
     */
    private Set<Dot> undoneByCounting(PNCounter counter, long replica, boolean isAddition, CausalContext replaced) {
        Set<Dot> undone = additions(counter.shard().context());
        if (isAddition) {
            undone.removeIf(dot -> counter.total(replica) != 0 || replaced.last(dot.replica()) < dot.sequence());
        }
        return undone;
    }

    /** Returns the values that a replica must show after observing the given operations. */
    public List<Object> specified(CausalContext seen) {
        long total = 0;
        for (Dot dot : inForce(Key.Type.COUNTER, 0, seen)) {
            total += operation(dot).amount;
        }
        String last = "";
        for (Dot dot : inForce(Key.Type.REGISTER, 0, seen)) {
            String written = "%06d %d".formatted(operation(dot).amount, operation(dot).element);
            last = written.compareTo(last) > 0 ? written : last;
        }
        Set<Integer> values = new TreeSet<>();
        inForce(Key.Type.MULTI_REGISTER, 0, seen).forEach(dot -> values.add(operation(dot).element));
        return List.of(
                total,
                elements(Key.Type.SET, seen),
                last.isEmpty() ? last : last.substring(7),
                elements(Key.Type.REMOVE_WINS_SET, seen),
                isThere(Key.Type.FLAG, 0, seen),
                isThere(Key.Type.DISABLE_WINS_FLAG, 0, seen),
                List.copyOf(values),
                elements(Key.Type.GROW_ONLY_SET, seen));
    }

    private List<Integer> elements(Key.Type type, CausalContext seen) {
        List<Integer> elements = new ArrayList<>();
        for (int element = 0; element < ELEMENTS; element++) {
            if (isThere(type, element, seen)) {
                elements.add(element);
            }
        }
        return elements;
    }

    /** Returns whether at least one operation is in effect and none of those is a removal. */
    private boolean isThere(Key.Type type, int element, CausalContext seen) {
        Set<Dot> inForce = inForce(type, element, seen);
        return !inForce.isEmpty() && inForce.stream().allMatch(dot -> operation(dot).isAddition);
    }

    /** Returns the observed operations that no observed operation has undone. */
    private Set<Dot> inForce(Key.Type type, int element, CausalContext seen) {
        Set<Dot> inForce = new TreeSet<>();
        Set<Dot> undone = new TreeSet<>();
        operations.forEach((dot, operation) -> {
            if (seen.contains(dot) && operation.isAbout(type, element)) {
                undone.addAll(operation.undone);
                if (operation.stays()) {
                    inForce.add(dot);
                }
            }
        });
        inForce.removeAll(undone);
        return inForce;
    }

    private Set<Dot> undone(Key.Type type, int element, CausalContext seen) {
        Set<Dot> undone = inForce(type, element, seen);
        for (Dot earlier : List.copyOf(undone)) {
            undone.addAll(operation(earlier).undone);
        }
        return undone;
    }

    /**
     * Returns all observed additions to the counter, because a reset undoes everything it observes, even if another
     * reset already has. Observing a replica's total covers every addition in it, including those never received
     * individually.
     */
    private Set<Dot> additions(CausalContext seen) {
        Set<Dot> additions = new TreeSet<>();
        Map<Long, Long> lastSeen = new TreeMap<>();
        operations.forEach((dot, operation) -> {
            if (operation.type == Key.Type.COUNTER && operation.isAddition) {
                additions.add(dot);
                lastSeen.merge(dot.replica(), seen.contains(dot) ? dot.sequence() : 0, Math::max);
            }
        });
        additions.removeIf(dot -> dot.sequence() > lastSeen.getOrDefault(dot.replica(), 0L));
        return additions;
    }

    private Operation operation(Dot dot) {
        return Objects.requireNonNull(operations.get(dot));
    }

    /**
     * Formats the shard and all operations for an assertion message, marking the operations that the shard has
     * observed.
     */
    public String told(Shard shard) {
        StringBuilder text = new StringBuilder(shard.toString());
        operations.forEach((dot, operation) -> text.append(shard.context().contains(dot) ? "\n* " : "\n  ")
                .append(dot)
                .append(' ')
                .append(operation));
        return text.toString();
    }

    /** Returns the values that a replica actually shows. */
    public List<Object> shown(Shard shard) {
        return List.of(
                PNCounter.in(shard, new Key(name, Key.Type.COUNTER)).value(),
                listed(AWSet.in(shard, new Key(name, Key.Type.SET))::forEach),
                LWWRegister.in(shard, new Key(name, Key.Type.REGISTER))
                        .value()
                        .map(bytes -> "" + bytes[0])
                        .orElse(""),
                listed(RWSet.in(shard, new Key(name, Key.Type.REMOVE_WINS_SET))::forEach),
                EWFlag.in(shard, new Key(name, Key.Type.FLAG)).isEnabled(),
                DWFlag.in(shard, new Key(name, Key.Type.DISABLE_WINS_FLAG)).isEnabled(),
                listed(MVRegister.in(shard, new Key(name, Key.Type.MULTI_REGISTER))::forEach),
                listed(GSet.in(shard, new Key(name, Key.Type.GROW_ONLY_SET))::forEach));
    }

    private static List<Integer> listed(Consumer<Consumer<byte[]>> contents) {
        List<Integer> listed = new ArrayList<>();
        contents.accept(bytes -> listed.add((int) bytes[0]));
        return listed;
    }
}
