package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.storage.EntityGenerations;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.protocol.DeletionHold;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.bridge.CommittedStates;
import dev.muster.sharding.bridge.startup.StoredDataCheck;
import dev.muster.sharding.cluster.release.DrawnLineage.Compiled;
import dev.muster.sharding.cluster.release.DrawnLineage.Storage;
import dev.muster.sharding.cluster.release.DrawnValue.Leaf;
import dev.muster.sharding.cluster.release.DrawnValue.Parts;
import dev.muster.sharding.testkit.simulation.FaultInjector;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Plays rollouts, canaries, hotfixes, crashes and rollbacks of a {@link DrawnLineage} on one store. Each acknowledged
 * value must reach recovery, a view and a consumer unchanged. A release or a write may be refused instead, and a reader
 * may wait unless its release derives from all that have served. Handlers also replace records, and no reader may find
 * a value that the last write of its record did not have. Neither retention nor an erasure may delete an event that the
 * consumer has had to wait for. An empty collection that a release lacks stops nothing, and a caller on the other release
 * loses nothing by writing back a reply. As long as an entity has all its events, its state is the one that the running
 * release computes from them.
 */
final class DrawnHistory implements AutoCloseable {
    private static final Config CONFIG = ConfigFactory.defaultReference();
    private static final List<String> JOURNALS = List.of("Store|b", "Store|i");
    private static final Duration ASK_TIMEOUT = Duration.ofMillis(50);
    private static final Duration BEYOND_EVERY_TIMEOUT = RolloutTracker.ROLLBACK_GRACE_PERIOD.multipliedBy(2);

    private final RandomGenerator random;
    private final RandomGenerator consumerLag;
    private final RandomGenerator replacements;
    private final RandomGenerator deletions;
    private final RandomGenerator crashes;
    private final RandomGenerator writeBacks;
    private final Storage storage;
    private final Release hotfix;
    private final List<Release> releases = new ArrayList<>();
    private final MemoryContractStore contracts = new MemoryContractStore();
    private final SimulatedCluster cluster;
    private final SimulatedStoreView store;
    private final StringBuilder trace = new StringBuilder();
    private final Map<String, Integer> counts;

    /** By their keys, each of which begins with the id of its entity. */
    private final Map<String, Object> acknowledged = new TreeMap<>();

    /** The values of all writes, by the key in their event. That of a replacement has a suffix, as in {@code b3#7}. */
    private final Map<String, Object> eventValues = new HashMap<>();

    private final Map<String, Long> consumerOffsets = new HashMap<>();

    /** The weight of the release that last wrote to each entity while that had a snapshot. */
    private final Map<String, Long> snapshotWeights = new HashMap<>();

    private final Set<String> givenUp = new HashSet<>();
    private final List<Object> firstVersionValues = new ArrayList<>();
    /** The entries that were unread while the consumer was waiting or catching up, until it gets them. */
    private final Set<String> delayedEntries = new TreeSet<>();

    private boolean isConsumerHeld;
    private boolean hasForked;

    /** Whether the releases that have served differ only in added components, which alone can then stop an entity. */
    private boolean hasOnlyAdditions = true;

    private Release settled;
    private Release running;
    private Release other;
    private List<DataRisk> searchedRisks = List.of();
    private int newestServed;
    private int lastKey;

    DrawnHistory(DrawnLineage lineage, List<Compiled> compiled, long seed, Map<String, Integer> counts) {
        this.random = new SplittableRandom(seed);
        this.consumerLag = new SplittableRandom(~seed);
        this.replacements = new SplittableRandom(seed).split();
        this.deletions = new SplittableRandom(~seed).split();
        this.crashes = new SplittableRandom(seed).split().split();
        this.writeBacks = new SplittableRandom(~seed).split().split();
        this.storage = lineage.storage;
        this.counts = counts;
        compiled.subList(0, DrawnLineage.RELEASES)
                .forEach(release -> releases.add(new Release(releases.size(), "" + releases.size(), release)));
        hotfix = new Release(lineage.hotfixBase, lineage.hotfixBase + "-fixed", compiled.get(DrawnLineage.RELEASES));
        settled = releases.get(0);
        running = settled;
        cluster = new SimulatedCluster(
                settled, seed, new FaultInjector(seed, strike -> false), new SimulatedCluster.Options(1, true, true));
        store = new SimulatedStoreView(cluster);
    }

    void play() {
        work();
        for (int step = 0; step < 4; step++) {
            int index = settled.index + (settled.index == releases.size() - 1 || random.nextInt(4) == 0 ? -1 : 1);
            if (index >= 0) {
                deploy(releases.get(index), random.nextInt(3) > 0);
            }
            if (!settled.equals(hotfix) && settled.index >= hotfix.index && random.nextInt(5) == 0) {
                deploy(hotfix, random.nextInt(3) > 0);
            }
        }
        while (settled.index < newestServed && deploy(releases.get(settled.index + 1), true)) {
            trace.append("\nreturned");
        }
        require(consume() || mayLackStoredData(), "the consumer waits although the newest release serves");
        acknowledged.keySet().forEach(this::read);
    }

    /** Returns whether a release has served from which the running one does not derive. */
    private boolean mayLackStoredData() {
        return running.index < newestServed || (hasForked && !running.equals(hotfix));
    }

    private boolean deploy(Release next, boolean finishes) {
        String change = (next.equals(hotfix) ? hotfix : releases.get(Math.max(next.index, settled.index)))
                .compiled
                .edition()
                .change();
        trace.append("\ndeploy " + next.hash + " (" + change + ")" + (finishes ? "" : " as a canary"));
        List<TypeProtocol> protocols = List.of(next.compiled.protocol());
        searchedRisks = contracts.current.findRisks(protocols);
        Release previous = settled;
        boolean isExclusive = contracts
                .current
                .findExclusiveRisk(protocols, Set.of(previous.hash))
                .isPresent();
        boolean stopsAll = isExclusive || (finishes && random.nextInt(4) == 0);
        StoredDataCheck check = new StoredDataCheck(() -> store, protocols);
        Optional<String> refusal = contracts.current.findAmbiguousChanges(protocols).stream()
                .findFirst()
                .or(() -> check.findLoss(searchedRisks))
                .or(() -> check.findLostSnapshot(contracts.current, type -> storage == Storage.TRIMMED_EVENTS));
        if (refusal.isPresent()) {
            trace.append(" refused: ").append(refusal.get());
            count("refused release");
            count("refused " + change);
            return false;
        }
        if (!canUpcast(next.compiled)) {
            count("incomplete upcast");
            return false;
        }
        count(change);
        hasForked |= change.equals(DrawnLineage.FORKING_HOTFIX);
        hasOnlyAdditions &=
                (change.equals("add") || change.startsWith(DrawnLineage.HOTFIX)) && !hasOptionalInBean(next);
        newestServed = Math.max(newestServed, next.index);
        givenUp.addAll(next.compiled.edition().removed());
        for (int move = stopsAll ? 0 : random.nextInt(1, 3); move > 0; move--) {
            run(next, previous);
            work();
            run(previous, next);
            work();
        }
        run(finishes || stopsAll ? next : previous, null);
        if (running == next) {
            count(next.index < previous.index ? "late rollback" : "rollout");
            settled = next;
            assertThat(next.manager.settleContract(() -> true)).isCompletedWithValue(true);
        }
        work();
        return true;
    }

    /** An upcast is the application's code, which has to convert a stored choice that a later release removes. */
    private boolean canUpcast(Compiled release) {
        try {
            if (release.edition().legacy() != null) {
                firstVersionValues.forEach(
                        value -> release.values().toObject(release.edition().root(), value));
            }
            return true;
        } catch (NoSuchElementException removedChoice) {
            return false;
        }
    }

    private void run(Release release, Release beside) {
        trace.append("\n  on " + release.hash + (beside == null ? " alone" : ""));
        running = release;
        other = beside;
        cluster.switchTo(release);
        cluster.scheduler().advance(Duration.ZERO);
    }

    private void work() {
        for (int step = random.nextInt(5); step > 0; step--) {
            if (acknowledged.isEmpty() || random.nextInt(3) > 0) {
                write(other != null && random.nextInt(3) == 0 ? other.compiled : running.compiled);
            } else {
                read(List.copyOf(acknowledged.keySet()).get(random.nextInt(acknowledged.size())));
            }
        }
        for (String key : List.copyOf(acknowledged.keySet())) {
            if (replacements.nextInt(4) == 0) {
                replace(key);
            }
        }
        for (String key : List.copyOf(acknowledged.keySet())) {
            if (other != null && storage != Storage.WORKFLOW && writeBacks.nextInt(8) == 0) {
                writeBack(key);
            }
        }
        if (other != null && deletions.nextInt(4) == 0) {
            count("long rollout");
            trace.append("\n    hours pass");
            consume();
            cluster.scheduler().advance(BEYOND_EVERY_TIMEOUT);
        }
        if (storage != Storage.WORKFLOW && deletions.nextInt(isConsumerHeld ? 2 : 12) == 0) {
            erase(deletions.nextBoolean() ? "b" : "i");
        }
        if (consumerLag.nextBoolean()) { // Otherwise it may get these events on another release.
            consume();
        }
    }

    private void erase(String id) {
        trace.append("\n    erase ").append(id);
        if (ask(id, running.compiled.newRequest("Erase")).isPresent()) {
            count("erasure");
            snapshotWeights.remove(id);
            acknowledged.keySet().removeIf(key -> idOf(key).equals(id));
        } else {
            require(
                    isConsumerHeld || mayLackStoredData(),
                    "an erasure waits although no release has stalled the consumer");
            cluster.scheduler().advance(ASK_TIMEOUT); // Until then, the entity takes an equal ask for a copy.
        }
    }

    private List<PersistentRepr> readUnconsumed(String id) {
        List<PersistentRepr> entries = new ArrayList<>();
        store.replay(id, consumerOffsets.getOrDefault(id, 0L) + 1, Long.MAX_VALUE, entries::add);
        return entries;
    }

    private void requireDelayedEntriesStored() {
        if (isConsumerHeld) {
            List<String> stored = JOURNALS.stream()
                    .flatMap(id -> readUnconsumed(id).stream().map(entry -> id + "#" + entry.sequenceNr()))
                    .toList();
            require(
                    stored.containsAll(delayedEntries),
                    "the consumer waits for " + delayedEntries + ", but only " + stored + " are left");
            delayedEntries.addAll(stored);
        }
    }

    /** Sends a request from a caller that may run the other release. */
    private void write(Compiled caller) {
        DrawnType root = caller.edition().root();
        String key = (random.nextInt(4) == 0 ? "i" : "b") + ++lastKey;
        Object object = caller.values().toObject(root, DrawnValue.draw(root, random));
        Object value = caller.values().fromObject(root, object);
        trace.append(
                "\n    write " + key + (caller.equals(running.compiled) ? " " : " from the other release ") + object);
        Object request = storage == Storage.WORKFLOW
                ? caller.newRequest("start", object)
                : caller.newRequest("Add", key, object);
        try {
            request =
                    running.compiled.protocol().decodeRequest(caller.protocol().encodeSentRequest(request));
        } catch (ReleaseMismatchException | UnserializableMessage refused) {
            count("refused request");
            return;
        }
        Object received = DrawnValue.componentOf(
                storage == Storage.WORKFLOW ? DrawnValue.componentOf(request, 0) : request,
                storage == Storage.WORKFLOW ? 0 : 1);
        Object stored = withReservedFields(valueOf(received), value);
        boolean isInterrupted = crashes.nextInt(8) == 0;
        if (isInterrupted) {
            trace.append(" during a crash");
            noteWrite(key, stored); // It may be stored although its caller gets no reply.
            crashAfter(crashes.nextInt(6));
        }
        if (ask(idOf(key), request).isEmpty()) {
            count(isInterrupted ? "write that a crash fails" : "refused write");
            return;
        }
        acknowledge(key, key, stored);
        requireSame(value, valueOf(received), Reader.HANDLER, key + " in the handler");
    }

    /** A caller on the other release gets a record and puts it back, which must not change what is acknowledged. */
    private void writeBack(String key) {
        trace.append("\n    write back ").append(key);
        Object get = running.compiled.newRequest("Get");
        Object all = ask(idOf(key), get).orElse(null);
        if (all == null) {
            return;
        }
        TypeProtocol caller = other.context.protocol();
        Class<?> callersGet = other.compiled.newRequest("Get").getClass();
        Object request;
        try {
            Decoded reply =
                    caller.decodeReply(callersGet, running.compiled.protocol().encodeReply(get.getClass(), all));
            Map<?, ?> read = (Map<?, ?>)
                    other.context.rollout().unreadValues().requireWholeReply(caller, idOf(key), callersGet, reply);
            request = running.compiled
                    .protocol()
                    .decodeRequest(caller.encodeSentRequest(
                            other.compiled.newRequest("Add", key + "#" + eventValues.size(), read.get(key))));
        } catch (NotOwner partial) {
            require(mayLackValueOf(other, idOf(key)), "a caller is refused a reply that it can read whole");
            count("refused partial reply");
            return;
        } catch (ReleaseMismatchException | UnserializableMessage otherType) {
            count("refused write-back");
            return;
        }
        Object received = valueOf(DrawnValue.componentOf(request, 1));
        requireSame(acknowledged.get(key), received, Reader.HANDLER, key + " after its write-back");
        if (ask(idOf(key), request).isPresent()) {
            count(
                    lacksEmptyCollection(other, acknowledged.get(key))
                            ? "write-back without an empty collection"
                            : "write-back");
            acknowledge(
                    key,
                    (String) DrawnValue.componentOf(request, 0),
                    withReservedFields(received, acknowledged.get(key)));
        }
    }

    /** Returns false if a release is known to lack nothing but null and empty collections in all writes of an entity. */
    private boolean mayLackValueOf(Release release, String id) {
        return !hasOnlyAdditions
                || eventValues.entrySet().stream()
                        .filter(write -> idOf(write.getKey()).equals(id))
                        .flatMap(write -> findLacked(release, write.getValue()))
                        .anyMatch(part -> !isEmptyCollection(part));
    }

    /** An empty optional replaces the initial null of a drawn bean, and so is a value that the model cannot see. */
    private static boolean hasOptionalInBean(Release release) {
        return release.compiled
                .edition()
                .root()
                .parts()
                .filter(DrawnType::isBean)
                .flatMap(bean -> bean.fields().stream())
                .anyMatch(field -> field.type().isOptional());
    }

    private static boolean lacksEmptyCollection(Release release, Object value) {
        return findLacked(release, value).anyMatch(DrawnHistory::isEmptyCollection);
    }

    /** Returns the components of a value that are not null, and that a release lacks. */
    private static Stream<Object> findLacked(Release release, Object value) {
        if (!(value instanceof Parts parts)) {
            return Stream.empty();
        }
        Set<String> known = release.compiled
                .edition()
                .root()
                .parts()
                .flatMap(type -> type.fields().stream())
                .map(field -> "" + field.id())
                .collect(Collectors.toSet());
        return parts.byKey().entrySet().stream()
                .flatMap(part -> parts.recordId() == 0 || known.contains(part.getKey())
                        ? findLacked(release, part.getValue())
                        : Stream.ofNullable(part.getValue()));
    }

    private void crashAfter(int steps) {
        cluster.submit(steps == 0 ? cluster::restartAll : () -> crashAfter(steps - 1));
    }

    /** Unlike a record, a Protobuf message keeps the caller's value in a field that the handler's release has dropped. */
    private Object withReservedFields(Object received, Object sent) {
        if (!(received instanceof Parts after && sent instanceof Parts before)) {
            return received;
        }
        Map<String, Object> parts = new LinkedHashMap<>();
        after.byKey()
                .forEach((key, part) ->
                        parts.put(key, withReservedFields(part, before.byKey().get(key))));
        running.compiled
                .edition()
                .root()
                .parts()
                .filter(type -> type.kind() == DrawnType.Kind.MESSAGE && type.id() == after.recordId())
                .flatMap(message -> message.dropped().stream())
                .filter(before.byKey()::containsKey)
                .forEach(number -> parts.put(number, before.byKey().get(number)));
        return new Parts(after.recordId(), parts, after.isOptional());
    }

    /** Puts an unrelated record in the place of a stored one, if its type has one. */
    private void replace(String key) {
        Compiled release = running.compiled;
        DrawnType root = release.edition().root();
        if (!(readView(key) instanceof Parts previous)) {
            return;
        }
        Object object = Stream.generate(() -> release.values().toObject(root, DrawnValue.draw(root, replacements)))
                .limit(20)
                .filter(drawn -> DrawnValue.replaces((Parts) valueOf(drawn), previous))
                .findFirst()
                .orElse(null);
        if (object == null) {
            return;
        }
        trace.append("\n    replace " + key + " with " + object);
        String eventKey = key + "#" + eventValues.size();
        Object request = storage == Storage.WORKFLOW
                ? release.newRequest("Touch", object)
                : release.newRequest("Add", eventKey, object);
        if (ask(idOf(key), request).isPresent()) {
            count("replaced record");
            acknowledge(key, eventKey, valueOf(object));
        } else {
            count("refused replacement");
        }
    }

    private void acknowledge(String key, String eventKey, Object value) {
        acknowledged.put(key, value);
        if (store.readLatestSnapshot("Store|" + idOf(key)).isPresent()) {
            snapshotWeights.put(idOf(key), running.compiled.weight());
        }
        noteWrite(eventKey, value);
    }

    private void noteWrite(String eventKey, Object value) {
        eventValues.put(eventKey, value);
        if (running.compiled.edition().legacy() == null) {
            firstVersionValues.add(value);
        }
    }

    private String idOf(String key) {
        return storage == Storage.WORKFLOW ? key : key.substring(0, 1);
    }

    private Object valueOf(Object object) {
        return running.compiled.values().fromObject(running.compiled.edition().root(), object);
    }

    private void read(String key) {
        trace.append("\n    read ").append(key);
        if (storage == Storage.WORKFLOW) {
            ask(key, running.compiled.newRequest("Touch", (Object) null)); // It stores the plan again.
        } else {
            Map<?, ?> all = (Map<?, ?>)
                    ask(idOf(key), running.compiled.newRequest("Get")).orElse(null);
            if (all == null) {
                require(mayLackStoredData() && mayLackValueOf(running, idOf(key)), "the entity does not start");
                count("stopped entity");
            } else {
                requireSame(acknowledged.get(key), valueOf(all.get(key)), Reader.STORED, key + " in the entity");
                List<?> weighed = (List<?>)
                        ask(idOf(key), running.compiled.newRequest("Weigh")).orElseThrow();
                requireOneApply(idOf(key), (Long) weighed.get(0), (Long) weighed.get(1), "the entity");
                if (lacksEmptyCollection(running, acknowledged.get(key))) {
                    count("ignored empty collection");
                }
            }
        }
        readView(key);
    }

    /** Checks and returns the value that a view gets, or null if it has to wait for a newer release. */
    private Object readView(String key) {
        Object state;
        try {
            state = new CommittedStates(context())
                    .read(idOf(key), new ViewSource(), null, version -> {})
                    .state();
        } catch (IllegalStateException | UnserializableMessage refused) {
            require(
                    mayLackStoredData() && refused.getMessage().contains("a newer release"),
                    "the view fails: " + refused);
            return null;
        }
        Object row = state instanceof CommittedStates.StartedWorkflow workflow
                ? DrawnValue.componentOf(workflow.plan(), 0)
                : ((Map<?, ?>) DrawnValue.componentOf(state, 0)).get(key);
        requireSame(acknowledged.get(key), valueOf(row), Reader.STORED, key + " in the view");
        if (storage != Storage.WORKFLOW) {
            requireOneApply(
                    idOf(key),
                    (Long) DrawnValue.componentOf(state, 1),
                    (Long) DrawnValue.componentOf(state, 2),
                    "the view");
        }
        return valueOf(row);
    }

    /** Checks that the running release has applied all events of a state, unless some of them have been deleted. */
    private void requireOneApply(String id, long events, long weight, String reader) {
        long ownWeight = running.compiled.weight();
        if (storage == Storage.EVENTS || (storage == Storage.TRIMMED_EVENTS && hasAllEvents(id))) {
            require(
                    weight == events * ownWeight,
                    reader + " has the weight " + weight + " for " + events + " events of " + ownWeight);
            if (snapshotWeights.getOrDefault(id, ownWeight) != ownWeight) {
                boolean isVersioned =
                        context().protocol().snapshotSchema().code().isVersioned();
                count((isVersioned ? "raised applyVersion in " : "changed apply in ") + reader);
            }
        } else if (storage == Storage.TRIMMED_EVENTS && weight != events * ownWeight) {
            count("changed apply without events in " + reader);
        }
    }

    private boolean hasAllEvents(String id) {
        List<Long> numbers = new ArrayList<>();
        store.replay("Store|" + id, 1, Long.MAX_VALUE, entry -> numbers.add(entry.sequenceNr()));
        return !numbers.isEmpty() && numbers.get(0) == EntityGenerations.generationStart(numbers.get(0)) + 1;
    }

    /** Passes each new event once, and returns false if the consumer has to wait. */
    private boolean consume() {
        requireDelayedEntriesStored();
        for (String id : JOURNALS) {
            for (PersistentRepr entry : readUnconsumed(id)) {
                if (entry.payload() instanceof StoredEvent stored) {
                    Object event;
                    try {
                        event = context().createStorage().readEvent(id.substring(id.indexOf('|') + 1), stored);
                    } catch (UnserializableMessage waits) {
                        trace.append("\n    the consumer waits: ").append(waits.getMessage());
                        count("waiting consumer");
                        isConsumerHeld = true;
                        requireDelayedEntriesStored();
                        return false;
                    }
                    String key = (String) DrawnValue.componentOf(event, 0);
                    requireSame(
                            eventValues.get(key),
                            valueOf(DrawnValue.componentOf(event, 1)),
                            Reader.STORED,
                            key + " in the consumer");
                }
                consumerOffsets.put(id, entry.sequenceNr());
                delayedEntries.remove(id + "#" + entry.sequenceNr());
            }
        }
        isConsumerHeld = false;
        return true;
    }

    private enum Reader {
        HANDLER,
        STORED
    }

    private void requireSame(Object written, Object read, Reader reader, String where) {
        if (written instanceof Parts before && read instanceof Parts after && before.recordId() == after.recordId()) {
            if (before.recordId() == 0 && before.byKey().size() != after.byKey().size()) {
                // A handler that declares a set has asked for the distinct elements.
                require(
                        reader == Reader.HANDLER
                                && new HashSet<>(before.byKey().values()).size()
                                        == after.byKey().size(),
                        where + " has " + read + " instead of " + written);
                return;
            }
            Set<String> keys = new TreeSet<>(before.byKey().keySet());
            keys.removeAll(before.recordId() == 0 ? Set.of() : givenUp);
            // A component that was given up may lose its value, but must not gain one either.
            after.byKey().keySet().stream()
                    .filter(key -> !before.byKey().containsKey(key))
                    .forEach(keys::add);
            for (String key : keys) {
                Object part = before.byKey().get(key);
                if (!before.byKey().containsKey(key)) {
                    require(
                            isNoValue(after.byKey().get(key))
                                    || (after.byKey().get(key) instanceof Leaf leaf && leaf.isZero()),
                            where + " has gained " + read);
                } else if (part == null
                        && before.recordId() != 0
                        && isEmptyCollection(after.byKey().get(key))) {
                    count("null that is read as empty"); // A release without the collection has stored the record.
                } else if (reader == Reader.HANDLER
                        && part instanceof Parts
                        && after.byKey().get(key) == null) {
                    // In a request, a collection without elements is empty, and a renamed one is missing.
                    require(isNoValue(part), where + "." + key + " has lost " + part);
                } else if (after.byKey().containsKey(key)) {
                    requireSame(part, after.byKey().get(key), reader, where + "." + key);
                } else {
                    require(isNoValue(part), where + "." + key + " has lost " + part);
                }
            }
        } else {
            require(
                    (written instanceof Leaf before && read instanceof Leaf after)
                            ? before.text().equals(after.text())
                            : written == read,
                    where + " is " + read + " instead of " + written);
        }
    }

    private static boolean isNoValue(Object part) {
        return part == null
                || (part instanceof Leaf leaf && leaf.isPrimitive() && leaf.isZero())
                || isEmptyCollection(part);
    }

    private static boolean isEmptyCollection(Object part) {
        return part instanceof Parts parts
                && parts.recordId() == 0
                && parts.byKey().isEmpty()
                && !parts.isOptional();
    }

    /** Returns empty if the request fails. A reply of null becomes an empty text. */
    @SuppressWarnings({"unchecked", "rawtypes"})
    private Optional<Object> ask(String id, Object request) {
        EntityRef entity =
                cluster.testNode().entity((Class) running.compiled.type().type(), id);
        CompletableFuture<Object> reply =
                entity.ask((Request) request, ASK_TIMEOUT).toCompletableFuture();
        cluster.scheduler().advance(Duration.ZERO);
        if (!reply.isDone()) {
            cluster.scheduler().advance(Duration.ofSeconds(1));
        }
        requireDelayedEntriesStored();
        return reply.handle((value, failure) -> {
                    trace.append(failure == null ? "" : " (" + failure.getMessage() + ")");
                    return failure == null ? Optional.of(Objects.requireNonNullElse(value, "")) : Optional.empty();
                })
                .getNow(Optional.empty());
    }

    private EntityTypeContext context() {
        return running.context;
    }

    private void require(boolean condition, String fault) {
        if (!condition) {
            throw new AssertionError(fault + ", with " + storage + trace);
        }
    }

    private void count(String situation) {
        counts.merge(situation, 1, Integer::sum);
    }

    @Override
    public void close() {
        cluster.close();
    }

    /** Stands in for the shares, which belong to another module. */
    private final class HeldConsumer implements DeletionHold.Readers {
        @Override
        public Instant instant() {
            return cluster.scheduler().now();
        }

        @Override
        public CompletableFuture<Optional<String>> findReasonToKeep(String entityId, long toSequenceNr) {
            boolean isNeeded = isConsumerHeld
                    && readUnconsumed("Store|" + entityId).stream()
                            .anyMatch(entry -> entry.sequenceNr() <= toSequenceNr);
            if (isNeeded) {
                count(toSequenceNr == Long.MAX_VALUE ? "waiting erasure" : "waiting retention");
            }
            return CompletableFuture.supplyAsync(
                    () -> isNeeded ? Optional.of("the consumer is held") : Optional.empty(), cluster::submit);
        }
    }

    private final class ViewSource implements CommittedStates.Source {
        @Override
        public CommittedStates.Revision readState(String persistenceId) {
            return new CommittedStates.Revision(
                    1, store.readState(persistenceId).orElse(null));
        }

        @Override
        public Optional<SelectedSnapshot> readNewestSnapshot(String snapshotId) {
            return store.readLatestSnapshot(snapshotId);
        }

        @Override
        public long replay(String persistenceId, long fromSequenceNr, Consumer<PersistentRepr> consumer) {
            store.replay(persistenceId, fromSequenceNr, Long.MAX_VALUE, consumer);
            return store.readHighestSequenceNr(persistenceId);
        }
    }

    private final class Release implements SimulatedApplication {
        /** A hotfix has the index of the release from which it derives. */
        private final int index;

        private final String hash;
        private final Compiled compiled;
        private ReleaseManager manager;
        private EntityTypeContext context;

        Release(int index, String hash, Compiled compiled) {
            this.index = index;
            this.hash = hash;
            this.compiled = compiled;
        }

        @Override
        public Config config() {
            return CONFIG;
        }

        @Override
        public List<EntityType<?>> entityTypes(SimulatedNode node) {
            return List.of(compiled.type());
        }

        @Override
        public void onNodeStarted(SimulatedNode node) {
            context = node.typeContextOf(compiled.type().type());
            context.rollout().deletionHold().setReaders(new HeldConsumer());
            List<TypeProtocol> protocols = List.of(context.protocol());
            manager = new ReleaseManager(hash, () -> protocols, name -> context.rollout(), contracts, Runnable::run);
            // Only the release that is being deployed searches the store. The other has been running all along.
            manager.joinContract(equals(settled) ? contracts.current.findRisks(protocols) : searchedRisks)
                    .toCompletableFuture()
                    .join();
            manager.setMemberHashes(other == null ? Set.of() : Set.of(other.hash));
            if (other != null) {
                manager.onOtherReleaseJoined();
            }
        }
    }
}
