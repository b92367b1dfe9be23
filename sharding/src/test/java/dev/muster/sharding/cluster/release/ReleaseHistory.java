package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.sharding.*;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.bridge.startup.StoredDataCheck;
import dev.muster.sharding.cluster.release.ReleaseLineage.Change;
import dev.muster.sharding.cluster.release.ReleaseLineage.Edition;
import dev.muster.sharding.cluster.release.ReleaseLineage.Hosted;
import dev.muster.sharding.cluster.release.ReleaseLineage.Totals;
import dev.muster.sharding.testkit.simulation.FaultInjector;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.StoredEntity;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Plays rollouts, canaries and rollbacks of a {@link ReleaseLineage} on one store, with the production code for
 * admission, the contract and storage. The model is the application's own: the sums of all acknowledged amounts. A
 * release that lacks one of them has to refuse the entity, and any other has to answer like the model.
 */
final class ReleaseHistory implements AutoCloseable {
    private static final Config CONFIG = ConfigFactory.defaultReference();
    private static final List<String> IDS = List.of("busy", "busy", "busy", "idle");

    /** A history has one entity type. The workflow is rare, because comparing its schemas takes the longest. */
    private static final List<Integer> TYPE_INDEXES = List.of(0, 0, 0, 1, 1, 1, 2, 2, 2, 3, 3, 3, 4);

    private static final int LAST_EDITION = 6;
    private static final int GIVING_UP = 7;

    private final RandomGenerator random;
    private final List<Release> releases = new ArrayList<>();
    private final MemoryContractStore contracts = new MemoryContractStore();
    private final SimulatedCluster cluster;
    private final StringBuilder trace;
    private final Map<String, Integer> counts;

    /** The sums by entity, and then by key and component. */
    private final Map<String, Map<String, Long>> expected = new HashMap<>();

    /** The components whose values the application has given up. */
    private final Set<String> givenUp = new HashSet<>();

    /** The entities with an event whose downcast would have lost cents, so that it was stored in its new version. */
    private final Set<String> withNewEvents = new HashSet<>();

    private Release settled;
    private Release running;
    private Set<String> otherMembers = Set.of();
    private List<DataRisk> searchedRisks = List.of();
    private int newestServed;

    /** @param counts receives how often each rare situation occurred */
    ReleaseHistory(List<List<Hosted>> lineage, long seed, Map<String, Integer> counts) {
        this.random = new SplittableRandom(seed);
        this.trace = new StringBuilder("seed " + seed);
        this.counts = counts;
        int typeIndex = pick(TYPE_INDEXES);
        lineage.forEach(types -> releases.add(new Release(releases.size(), types.get(typeIndex))));
        settled = releases.get(0);
        running = settled;
        settled.hasSettled = true;
        cluster = new SimulatedCluster(
                settled, seed, new FaultInjector(seed, strike -> false), new SimulatedCluster.Options(1, true, true));
    }

    void play() {
        work();
        for (int step = 0; step < 6; step++) {
            int index = switch (random.nextInt(10)) {
                case 0, 1 -> Math.max(0, settled.index - 1);
                case 2 -> random.nextInt(releases.size());
                default -> successorOf(settled.index);
            };
            if (index != GIVING_UP || settled.index <= 2) {
                deploy(releases.get(index), random.nextInt(3) > 0);
            }
        }
        // The newest release that has served reads whatever is stored, unless the application has forked.
        if (settled.index == newestServed || deploy(releases.get(newestServed), true)) {
            for (String id : new TreeSet<>(IDS)) {
                keysOf(running.type).forEach(key -> write(running.type, id, key, false));
                read(running.type, id);
            }
        }
    }

    private static int successorOf(int index) {
        return index == GIVING_UP ? 4 : Math.min(LAST_EDITION, index + 1);
    }

    /** Returns false if the release is refused. Otherwise, its entities move between it and the previous release. */
    private boolean deploy(Release next, boolean finishes) {
        if (next.equals(settled)) {
            settle(); // The cluster has waited long enough for a withdrawn release.
            return true;
        }
        trace.append("\ndeploy ").append(next.edition().name()).append(finishes ? "" : " as a canary");
        List<TypeProtocol> protocols = next.protocols();
        List<DataRisk> risks = contracts.current.findRisks(protocols);
        Optional<String> refusal = contracts.current.findAmbiguousChanges(protocols).stream()
                .findFirst()
                .or(() -> new StoredDataCheck(() -> new SimulatedStoreView(cluster), protocols).findLoss(risks));
        if (refusal.isPresent()) {
            trace.append(" refused: ").append(refusal.get());
            require(
                    next.index != settled.index + 1 || next.index < newestServed || next.index == GIVING_UP,
                    "the next release is refused");
            count(next.index >= settled.index ? "refused" : next.hasSettled ? "refused rollback" : "refused hotfix");
            return false;
        }
        Release previous = settled;
        boolean isExclusive = contracts
                .current
                .findExclusiveRisk(protocols, Set.of("" + previous.index))
                .isPresent();
        newestServed = next.index == GIVING_UP ? newestServed : Math.max(newestServed, next.index);
        givenUp.addAll(next.edition().removed());
        searchedRisks = risks;
        if (!isExclusive) {
            for (int move = random.nextInt(3); move >= 0; move--) {
                run(next, Set.of("" + previous.index));
                work();
                run(previous, Set.of("" + next.index));
                work();
            }
        }
        if (finishes || isExclusive) {
            count(next.index < previous.index ? "late rollback" : "rollout");
            run(next, Set.of());
            settle();
        } else {
            count("withdrawn canary");
            run(previous, Set.of());
        }
        work();
        return true;
    }

    private void settle() {
        trace.append("\nsettle");
        settled = running;
        settled.hasSettled = true;
        givenUp.addAll(running.edition().removed());
        assertThat(running.manager.settleContract(() -> true)).isCompletedWithValue(true);
    }

    private void run(Release release, Set<String> others) {
        trace.append("\n  on ").append(release.edition().name()).append(others.isEmpty() ? " alone" : "");
        running = release;
        otherMembers = others;
        cluster.switchTo(release);
        cluster.scheduler().advance(Duration.ZERO);
    }

    private void work() {
        for (int step = random.nextInt(6); step > 0; step--) {
            Hosted type = running.type;
            if (random.nextInt(4) == 0) {
                read(type, pick(IDS));
            } else {
                String key = pick(keysOf(type));
                write(type, pick(IDS), key, key.length() == 1 && !isEventSourced(type) && random.nextInt(5) == 0);
            }
        }
    }

    private static List<String> keysOf(Hosted type) {
        return switch (type.type().name()) {
            case "Cart" -> List.of("a", "b", "c");
            case "Payout" -> List.of("top", "nested");
            case "Wallet" -> List.of("top", "nested", "a", "b");
            default -> List.of("top", "a");
        };
    }

    private void write(Hosted type, String id, String key, boolean isRemoval) {
        String entity = type.type().name() + " " + id;
        Edition edition = running.edition();
        if (type.type().name().equals("Payout") && !expected.containsKey(entity)) {
            require(ask(type, id, type.query()).isPresent(), entity + " does not start");
        }
        Map<String, Long> sums = expected.computeIfAbsent(entity, first -> new TreeMap<>());
        Map<String, Long> amounts = new TreeMap<>();
        amounts.put("base", edition.storesCents() && random.nextBoolean() ? 150L : 100L);
        edition.extras().forEach(extra -> amounts.put(extra, (long) random.nextInt(3)));
        trace.append("\n    ").append(entity).append(' ').append(key).append(isRemoval ? " removed" : amounts);
        if (ask(type, id, type.toRequest().apply(new Change(key, amounts, isRemoval)))
                .isEmpty()) {
            trace.append(" refused");
            boolean awaitsRollout = edition.storesCents()
                    && !isEventSourced(type)
                    && (!settled.edition().storesCents()
                            || otherMembers.stream()
                                    .anyMatch(other -> !releases.get(Integer.parseInt(other))
                                            .edition()
                                            .storesCents()));
            require(awaitsRollout || hasUnreadValue(entity), "the write is refused");
            count(hasUnreadValue(entity) ? "stopped entity" : "write that waits");
        } else if (isRemoval) {
            sums.keySet().removeIf(name -> name.startsWith(key + "."));
        } else {
            amounts.forEach((component, amount) -> sums.merge(key + "." + component, amount, Long::sum));
            if (isEventSourced(type) && key.equals("top") && amounts.get("base") % 100 != 0) {
                withNewEvents.add(entity);
            }
        }
    }

    /** Returns whether the running release may refuse an entity. */
    private boolean hasUnreadValue(String entity) {
        return findUnread(expected.get(entity)).findAny().isPresent()
                || (withNewEvents.contains(entity) && !running.edition().storesCents());
    }

    private static boolean isEventSourced(Hosted type) {
        return type.type().name().matches("Ledger|Tally");
    }

    private Stream<String> findUnread(Map<String, Long> sums) {
        Edition edition = running.edition();
        return sums.entrySet().stream()
                .filter(sum -> sum.getValue() != 0)
                .map(sum -> sum.getKey().substring(sum.getKey().indexOf('.') + 1))
                .filter(component -> !component.equals("base")
                        && !edition.extras().contains(component)
                        && !edition.removed().contains(component));
    }

    private void read(Hosted type, String id) {
        String name = type.type().name();
        String entity = name + " " + id;
        Map<String, Long> sums = expected.get(entity);
        if (sums == null) {
            return;
        }
        trace.append("\n    read ").append(name).append(' ').append(id);
        Map<?, ?> totals = name.equals("Payout")
                ? readPlan(type, id)
                : (Map<?, ?>) ask(type, id, type.query()).orElse(null);
        if (totals == null) {
            require(hasUnreadValue(entity), "the entity does not answer");
            return;
        }
        Set<Object> places = new HashSet<>(totals.keySet());
        places.addAll(sums.keySet());
        for (Object place : places) {
            String component = place.toString().substring(place.toString().indexOf('.') + 1);
            if (!givenUp.contains(component)) {
                require(
                        Objects.requireNonNullElse(totals.get(place), 0L).equals(sums.getOrDefault(place, 0L)),
                        place + " is wrong in " + totals + ", expected " + sums);
            }
        }
    }

    /** Returns null if the workflow does not run. */
    private Map<?, ?> readPlan(Hosted type, String id) {
        return ask(type, id, Workflow.status())
                .map(status -> (WorkflowState<?>)
                        new StoredEntity(cluster.store(), contextOf(cluster.testNode(), type), id).state())
                .map(state -> ((Totals) state.currentPlan()).totals())
                .orElse(null);
    }

    /** Returns empty if the request fails. A reply of null becomes an empty text. */
    @SuppressWarnings({"unchecked", "rawtypes"})
    private Optional<Object> ask(Hosted type, String id, Object request) {
        EntityRef entity = cluster.testNode().entity((Class) type.type().type(), id);
        CompletableFuture<Object> reply =
                entity.ask((Request) request, Duration.ofMillis(50)).toCompletableFuture();
        cluster.scheduler().advance(Duration.ZERO);
        if (!reply.isDone()) {
            cluster.scheduler().advance(Duration.ofSeconds(1));
        }
        return reply.handle((value, failure) -> {
                    trace.append(failure == null ? "" : " (" + failure.getMessage() + ")");
                    return failure == null ? Optional.of(Objects.requireNonNullElse(value, "")) : Optional.empty();
                })
                .getNow(Optional.empty());
    }

    private static EntityTypeContext contextOf(SimulatedNode node, Hosted type) {
        return node.typeContextOf(type.type().type());
    }

    private void require(boolean condition, String fault) {
        if (!condition) {
            throw new AssertionError(fault + ", in " + trace);
        }
    }

    private void count(String situation) {
        counts.merge(situation, 1, Integer::sum);
    }

    private <T> T pick(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    @Override
    public void close() {
        cluster.close();
    }

    private final class Release implements SimulatedApplication {
        private final int index;
        private final Hosted type;
        private ReleaseManager manager;
        private boolean hasSettled;

        Release(int index, Hosted type) {
            this.index = index;
            this.type = type;
        }

        Edition edition() {
            return ReleaseLineage.EDITIONS.get(index);
        }

        List<TypeProtocol> protocols() {
            return List.of(type.protocol());
        }

        @Override
        public Config config() {
            return CONFIG;
        }

        @Override
        public List<EntityType<?>> entityTypes(SimulatedNode node) {
            return List.of(type.type());
        }

        @Override
        public void onNodeStarted(SimulatedNode node) {
            EntityTypeContext context = contextOf(node, type);
            List<TypeProtocol> protocols = List.of(context.protocol());
            manager = new ReleaseManager(
                    "" + index, () -> protocols, name -> context.rollout(), contracts, Runnable::run);
            // Only the release that is being deployed searches the store. The other has been running all along.
            manager.joinContract(equals(settled) ? contracts.current.findRisks(protocols) : searchedRisks)
                    .toCompletableFuture()
                    .join();
            manager.setMemberHashes(otherMembers);
            if (!otherMembers.isEmpty()) {
                manager.onOtherReleaseJoined();
            }
        }
    }
}
