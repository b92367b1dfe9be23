package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.build.Seeds;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.replication.Handles;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks random histories of calls to each type's handle against a reference model of that type. The model uses only
 * the calls and which earlier calls each had observed, so it also counts calls for which an implementation might skip
 * the write.
 */
@Tag("extended")
class CrdtSemanticsTest {
    private static final int SEEDS = Seeds.share(80);
    private static final String KEY = "key";
    private static final int SHARD = new Key(KEY, Key.Type.SET).shard();
    /** Some elements are prefixes of others, and end in the bytes that a remove-wins set uses as markers. */
    private static final List<String> ELEMENTS = List.of("a", "a\0", "a\1");

    private enum Verb {
        ADD,
        REMOVE,
        DELETE
    }

    enum Type {
        SET,
        REMOVE_WINS_SET,
        GROW_ONLY_SET,
        FLAG,
        DISABLE_WINS_FLAG,
        REGISTER,
        MULTI_REGISTER,
        COUNTER,
        GROW_ONLY_COUNTER,
        MAP
    }

    private record Call(int number, Verb verb, String element, Set<Integer> seen) {}

    /** Adapts the handle of any type. For a type without removal, {@code remove} deletes the whole value. */
    private record Handle(Consumer<String> add, Consumer<String> remove, Deletable whole, Supplier<Object> value) {}

    @ParameterizedTest
    @EnumSource
    void each_type_matches_its_reference_model(Type type) {
        run(type, Set.of());
    }

    @ParameterizedTest
    @CsvSource({
        "GROW_ONLY_SET, ADD",
        "REMOVE_WINS_SET, REMOVE",
        "DISABLE_WINS_FLAG, REMOVE",
        "SET, ADD",
        "FLAG, ADD",
        "REGISTER, ADD",
        "MULTI_REGISTER, ADD",
        "MAP, ADD"
    })
    void the_model_detects_a_type_that_skips_writes_with_no_visible_effect(Type type, Verb omitted) {
        assertThatThrownBy(() -> run(type, Set.of(omitted)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("seed");
    }

    private static void run(Type type, Set<Verb> omitted) {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            AtomicLong millis = new AtomicLong();
            List<Replica> replicas = LongStream.rangeClosed(1, 3)
                    .mapToObj(id ->
                            new Replica(type, new CrdtStore(id, new HybridClock(60_000), millis::incrementAndGet)))
                    .toList();
            for (int step = 0; step < 40; step++) {
                Replica at = replicas.get(random.nextInt(3));
                if (random.nextInt(3) == 0) {
                    at.pull(replicas.get(random.nextInt(3)));
                } else {
                    Verb verb = random.nextBoolean() ? Verb.ADD : Verb.values()[random.nextInt(3)];
                    at.call(
                            new Call(step, verb, ELEMENTS.get(random.nextInt(3)), Set.copyOf(at.calls.keySet())),
                            omitted);
                }
                assertThat(at.handle.value.get())
                        .as("seed %d step %d", seed, step)
                        .isEqualTo(promised(type, at.calls.values()));
            }
        }
    }

    private static final class Replica {
        final Type type;
        final CrdtStore store;
        final Handle handle;
        final SortedMap<Integer, Call> calls = new TreeMap<>();

        Replica(Type type, CrdtStore store) {
            this.type = type;
            this.store = store;
            this.handle = handle(type, new StoreBackedValues.TopLevel(store, Handles.handleContext(Runnable::run)));
        }

        void pull(Replica other) {
            other.store.drainDirtyShards(written -> {});
            store.join(SHARD, other.store.shard(SHARD).whole());
            calls.putAll(other.calls);
        }

        void call(Call call, Set<Verb> omitted) {
            calls.put(call.number, call);
            if (omitted.contains(call.verb) && handle.value.get().equals(promised(type, calls.values()))) {
                return;
            }
            switch (call.verb) {
                case ADD -> handle.add.accept(call.element);
                case REMOVE -> handle.remove.accept(call.element);
                case DELETE -> handle.whole.delete();
            }
        }
    }

    private static Object promised(Type type, Collection<Call> calls) {
        List<Call> standing = calls.stream()
                .filter(call -> calls.stream()
                        .noneMatch(later -> later.seen.contains(call.number) && overrides(type, later, call)))
                .toList();
        List<String> added = elements(standing, Verb.ADD);
        List<String> removed = elements(standing, Verb.REMOVE);
        return switch (type) {
            case SET, GROW_ONLY_SET, MULTI_REGISTER -> Set.copyOf(added);
            case MAP -> added.stream().map(CrdtSemanticsTest::field).collect(Collectors.toSet());
            case REMOVE_WINS_SET ->
                added.stream().filter(element -> !removed.contains(element)).collect(Collectors.toSet());
            case FLAG -> !added.isEmpty();
            case DISABLE_WINS_FLAG -> !added.isEmpty() && removed.isEmpty();
            case REGISTER -> added.stream().reduce((earlier, later) -> later);
            case COUNTER, GROW_ONLY_COUNTER -> (long) added.size();
        };
    }

    private static boolean overrides(Type type, Call later, Call earlier) {
        boolean isSame = later.element.equals(earlier.element);
        return switch (type) {
            case SET, REMOVE_WINS_SET, MAP -> isSame || later.verb == Verb.DELETE;
            case GROW_ONLY_SET, COUNTER, GROW_ONLY_COUNTER -> later.verb != Verb.ADD;
            case FLAG, DISABLE_WINS_FLAG, REGISTER, MULTI_REGISTER -> true;
        };
    }

    private static List<String> elements(List<Call> calls, Verb verb) {
        return calls.stream()
                .filter(call -> call.verb == verb)
                .map(Call::element)
                .toList();
    }

    private static String field(String element) {
        return "f".repeat(1 + ELEMENTS.indexOf(element));
    }

    private static Handle handle(Type type, Values values) {
        Element<String> text = Element.strings();
        return switch (type) {
            case SET, REMOVE_WINS_SET -> {
                var set = type == Type.SET
                        ? values.sets().get(KEY, text)
                        : values.sets().removeWins(KEY, text);
                yield new Handle(set::add, set::remove, set, set::values);
            }
            case GROW_ONLY_SET -> {
                var set = values.sets().growOnly(KEY, text);
                yield new Handle(set::add, any -> set.delete(), set, set::values);
            }
            case FLAG, DISABLE_WINS_FLAG -> {
                var flag = type == Type.FLAG
                        ? values.flags().get(KEY)
                        : values.flags().disableWins(KEY);
                yield new Handle(any -> flag.enable(), any -> flag.disable(), flag, flag::isEnabled);
            }
            case REGISTER -> {
                var register = values.registers().get(KEY, text);
                yield new Handle(register::set, any -> register.delete(), register, register::value);
            }
            case MULTI_REGISTER -> {
                var register = values.registers().multi(KEY, text);
                yield new Handle(register::set, any -> register.delete(), register, register::values);
            }
            case COUNTER -> {
                var counter = values.counters().get(KEY);
                yield new Handle(any -> counter.add(1), any -> counter.reset(), counter, counter::value);
            }
            case GROW_ONLY_COUNTER -> {
                var counter = values.counters().growOnly(KEY);
                yield new Handle(any -> counter.add(1), any -> counter.delete(), counter, counter::value);
            }
            case MAP -> {
                var map = values.maps().get(KEY);
                yield new Handle(
                        name -> map.maps().get(field(name)).flags().get("on").enable(),
                        name -> map.remove(field(name)),
                        map,
                        map::fields);
            }
        };
    }

    /** The histories must reach a negative raw balance, or the test would not exercise the lower bound. */
    @Test
    void a_bounded_counter_shows_the_balance_of_observed_writes_but_never_less_than_zero() {
        Key key = new Key(KEY, Key.Type.BOUNDED_COUNTER);
        long lowest = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            Shard all = Shard.EMPTY;
            Shard observer = Shard.EMPTY;
            long[] balances = new long[3];
            long[] heard = new long[3];
            for (int step = 0; step < 60; step++) {
                int at = random.nextInt(3);
                int sign = random.nextInt(3) - 1;
                long amount = 1L + random.nextInt(9);
                BoundedCounter counter = BoundedCounter.in(all, key);
                Delta delta = sign > 0
                        ? counter.added(at, amount)
                        : sign < 0 ? counter.removed(at, amount) : counter.given(at, random.nextInt(3), amount);
                all = all.join(delta).shard();
                balances[at] += delta.isEmpty() ? 0 : sign * amount;
                if (!delta.isEmpty() && random.nextInt(4) == 0) {
                    observer = observer.join(delta).shard();
                    heard[at] = balances[at];
                }
                long balance = LongStream.of(heard).sum();
                lowest = Math.min(lowest, balance);
                assertThat(BoundedCounter.in(observer, key).value())
                        .as("seed %d", seed)
                        .isEqualTo(Math.max(0, balance));
                assertThat(BoundedCounter.in(observer, key).rights(at))
                        .as("seed %d", seed)
                        .isNotNegative();
            }
        }
        assertThat(lowest).isNegative();
    }
}
