package dev.muster.sharding.bridge.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.LegacyReply;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.SuspendedSenders;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import dev.muster.sharding.bridge.startup.GeneratedReleases.Place;
import dev.muster.sharding.bridge.startup.GeneratedReleases.Release;
import dev.muster.sharding.cluster.release.ReleaseContract;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts generated releases one after another on one store. A release that is accepted must read every stored value
 * whole or stop at the new event of an aborted rollout, and a release that is refused must fail to do so. The verdict comes from the decoded Java objects alone.
 *
 * <p>To replay one history, pass {@code -Dmuster.firstSeed=N -Dmuster.seeds=1}.
 */
@Tag("slow")
class GeneratedReleasesTest {
    private static final int SEEDS = Integer.getInteger("muster.seeds", 2_000);
    private static final int FIRST_SEED = Integer.getInteger("muster.firstSeed", 0);
    private static List<Release> releases;

    private final List<String> faults = new ArrayList<>();
    private int refusals;

    @BeforeAll
    static void compile(@TempDir Path folder) throws Exception {
        releases = GeneratedReleases.compileInto(folder);
    }

    @Test
    void every_change_and_its_rollback_are_judged_by_the_stored_data() {
        for (Release first : releases) {
            for (Release second : releasesLike(first)) {
                for (int writers = 0; writers < 4; writers++) {
                    History history = new History("");
                    history.run(first, true, (writers & 1) == 0 ? List.of() : first.values());
                    history.run(second, true, (writers & 2) == 0 ? List.of() : second.values());
                    history.run(first, true, List.of());
                }
            }
        }

        assertNoFaults();
    }

    @Test
    void long_histories_with_aborted_rollouts_are_judged_by_the_stored_data() {
        for (int seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            History history = new History("seed " + seed);
            List<Release> tried = new ArrayList<>(List.of(pick(releases, random)));
            for (int step = 0; step < 8; step++) {
                Release release = switch (random.nextInt(4)) {
                    case 0 -> pick(tried, random);
                    case 1 -> pick(releases, random);
                    default -> pick(releasesLike(pick(tried, random)), random);
                };
                tried.add(release);
                List<?> values = random.nextBoolean() ? List.of() : List.of(pick(release.values(), random));
                history.run(release, random.nextInt(3) > 0, values);
            }
        }

        assertNoFaults();
    }

    @Test
    void every_change_is_judged_by_the_pending_requests_and_replies() throws Exception {
        List<Release> receivers = releases.stream()
                .filter(release -> release.place() == Place.STATE)
                .toList();
        for (Release first : receivers) {
            for (Release second : receivers) {
                for (Object money : first.values()) {
                    judgePendingWork(first, second, money, false);
                    judgePendingWork(first, second, money, true);
                }
            }
        }

        assertNoFaults();
    }

    /** Stores a reminder with the value, or an empty message that has the value as its reply. */
    private void judgePendingWork(Release first, Release second, Object money, boolean isReply) throws Exception {
        TypeProtocol writer = first.protocol();
        TypeProtocol reader = second.protocol();
        Class<?> pay = Class.forName(
                writer.entityClass().getName() + "$Pay",
                true,
                writer.entityClass().getClassLoader());
        Constructor<?> constructor = pay.getDeclaredConstructors()[0];
        constructor.setAccessible(true);
        EncodedValue request = writer.encodeRequest(constructor.newInstance(isReply ? null : money));
        Cbor reply = writer.encodeReply(pay, money);
        OutgoingMessage message = new OutgoingMessage(1, new EntityName("Wallet", "w"), request, "");
        Reminder reminder = isReply
                ? LegacyReplies.toReminder(new LegacyReply(message, EncodedReply.success(reply)))
                : new Reminder("due", 1, request, "");
        MemoryStoreView store = new MemoryStoreView();
        store.putReminder("Wallet", "w", writer.encodeState(money), reminder);

        boolean isRefused = new PendingWorkCheck(
                        new StoreScanner(() -> store, StoreChecks.RETRY_TIMEOUT),
                        ReleaseContract.EMPTY.settleTo(List.of(writer)),
                        List.of(reader),
                        Set.of(),
                        Integer.MAX_VALUE,
                        SuspendedSenders.NONE)
                .findRejectionReason(type -> 1)
                .isPresent();

        boolean isWhole;
        try {
            Object decoded = isReply
                    ? reader.decodeReply(reader.requestClass(request), reply).valueEvenIfPartial()
                    : reader.decodeRequest(request);
            isWhole = isWhole(money, decoded, second.form().contains("dropped"), false);
        } catch (UnserializableMessage | ReleaseMismatchException unreadable) {
            isWhole = false;
        }
        refusals += isRefused ? 1 : 0;
        if (isRefused == isWhole) {
            faults.add((isRefused ? "refused without a cause: " : "loses data: ") + first + " | " + second
                    + (isReply ? " reply " : " request ") + money);
        }
    }

    private void assertNoFaults() {
        assertThat(faults.stream()
                        .sorted(Comparator.comparingInt(String::length))
                        .limit(10))
                .isEmpty();
        if (SEEDS > 1) { // A replayed history need not contain a refusal.
            assertThat(refusals).isPositive();
        }
    }

    private static List<Release> releasesLike(Release release) {
        return releases.stream()
                .filter(other -> other.place() == release.place())
                .toList();
    }

    private static <T> T pick(List<T> all, RandomGenerator random) {
        return all.get(random.nextInt(all.size()));
    }

    private record Written(boolean isEvent, EncodedValue encoded, Object value) {}

    private final class History {
        private final MemoryStoreView store = new MemoryStoreView();
        private final List<Written> written = new ArrayList<>();

        /** The stored events that no finished rollout has had. They only stop their entity on a release without them. */
        private final Set<String> newEvents = new HashSet<>();

        private final StringBuilder trace;
        private ReleaseContract contract = ReleaseContract.EMPTY;
        private boolean wasDropDeclared;
        private boolean hasFault;

        History(String name) {
            trace = new StringBuilder(name);
        }

        void run(Release release, boolean finishesRollout, List<?> values) {
            List<TypeProtocol> protocols = List.of(release.protocol());
            List<DataRisk> risks = contract.findRisks(protocols);
            Optional<String> refusal = new StoredDataCheck(() -> store, protocols).findLoss(risks);
            trace.append(" | ").append(release).append(finishesRollout ? "" : " (aborted)");
            boolean declaresDrop = release.form().contains("dropped");
            if (refusal.isPresent()) {
                refusals++;
                trace.append(" refused");
                require(!readsAll(release, declaresDrop, false), "refused without a cause");
                return;
            }
            wasDropDeclared |= declaresDrop;
            require(readsAll(release, wasDropDeclared, wasDropDeclared), "loses data");
            contract = contract.withJoinedTypes(protocols).withJoinedRelease("" + releases.indexOf(release), protocols);
            if (finishesRollout
                    || contract.findExclusiveRisk(protocols, Set.of()).isPresent()) {
                contract = contract.settleTo(protocols);
                newEvents.removeIf(release.protocol().schema()::hasEvent);
            }
            contract = ReleaseContract.parse(contract.toText());
            values.forEach(value -> write(release.protocol(), value));
        }

        private void write(TypeProtocol protocol, Object value) {
            RolloutGuard guard = new RolloutGuard();
            guard.update(contract.readerSchema("Wallet").orElseThrow(), true);
            boolean isEvent = protocol.isEventSourced();
            try {
                EncodedValue encoded =
                        isEvent ? guard.encodeEvent(protocol, value) : guard.encodeState(protocol, value);
                String id = "Wallet|" + written.size();
                if (isEvent) {
                    store.append(id, 1, new StoredEvent("Wallet", encoded));
                    if (!contract.readerSchema("Wallet").orElseThrow().hasEvent(encoded.name())) {
                        newEvents.add(encoded.name());
                    }
                } else {
                    store.states.put(id, new StoredState(encoded));
                }
                written.add(new Written(isEvent, encoded, value));
                trace.append(" wrote ").append(value);
            } catch (ReleaseMismatchException waits) {
                require(
                        !contract.types()
                                .get("Wallet")
                                .currentLines()
                                .equals(protocol.schema().lines()),
                        "cannot write");
            }
        }

        private void require(boolean condition, String fault) {
            if (!condition && !hasFault) {
                hasFault = true;
                faults.add(fault + ": " + trace);
            }
        }

        /** Dropping {@code cents} declares that its stored values may be ignored, and that it may be read as empty. */
        private boolean readsAll(Release release, boolean mayIgnoreCents, boolean mayLackCents) {
            TypeProtocol protocol = release.protocol();
            for (Written stored : written) {
                if (stored.isEvent() != protocol.isEventSourced()) {
                    return false;
                }
                try {
                    Object decoded = stored.isEvent()
                            ? protocol.decodeEvent(stored.encoded()).valueEvenIfPartial()
                            : protocol.decodeState(stored.encoded()).valueEvenIfPartial();
                    if (!isWhole(stored.value(), decoded, mayIgnoreCents, mayLackCents)) {
                        return false;
                    }
                } catch (UnserializableMessage unreadable) {
                    String name = stored.encoded().name();
                    if (!newEvents.contains(name) || protocol.schema().hasEvent(name)) {
                        return false;
                    }
                }
            }
            return true;
        }
    }

    private static boolean isWhole(Object written, Object decoded, boolean mayIgnoreCents, boolean mayLackCents) {
        List<Object> originals = moneyIn(written);
        List<Object> copies = moneyIn(decoded);
        if (originals.size() != copies.size()) {
            return false;
        }
        for (int index = 0; index < originals.size(); index++) {
            Map<String, String> before = componentsOf(originals.get(index));
            Map<String, String> after = componentsOf(copies.get(index));
            boolean hasGained = after.keySet().stream()
                    .anyMatch(name -> !before.containsKey(name) && !(mayLackCents && name.equals("cents")));
            for (String name : before.keySet()) {
                boolean mayIgnore = !hasGained || (mayIgnoreCents && name.equals("cents"));
                boolean mayBeMissing = mayIgnore || Set.of("", "0").contains(before.get(name));
                if (after.containsKey(name) ? !before.get(name).equals(after.get(name)) : !mayBeMissing) {
                    return false;
                }
            }
        }
        return true;
    }

    private static List<Object> moneyIn(Object value) {
        if (value instanceof Map<?, ?> map) {
            return moneyIn(map.get("a"));
        } else if (value instanceof Collection<?> elements) {
            return List.copyOf(elements);
        }
        return value.getClass().getSimpleName().equals("Money")
                ? List.of(value)
                : moneyIn(read(value.getClass().getRecordComponents()[0], value));
    }

    /** Returns the text of each component of a record and of the records in it, by the path of wire names. */
    private static Map<String, String> componentsOf(Object record) {
        Map<String, String> texts = new TreeMap<>();
        for (RecordComponent component : record.getClass().getRecordComponents()) {
            Wire wire = component.getAnnotation(Wire.class);
            String name = wire == null ? component.getName() : wire.value();
            Object value = read(component, record);
            if (value instanceof Record) {
                componentsOf(value).forEach((inner, text) -> texts.put(name + "." + inner, text));
            } else {
                texts.put(name, textOf(value));
            }
        }
        return texts;
    }

    /** Equal numbers have the same text, and an empty value has none. Zero is a value. */
    private static String textOf(@Nullable Object value) {
        Object content = value instanceof Optional<?> optional ? optional.orElse(null) : value;
        return Objects.toString(content, "").replaceFirst("\\.0$", "");
    }

    private static Object read(RecordComponent component, Object record) {
        try {
            component.getAccessor().setAccessible(true);
            return component.getAccessor().invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
