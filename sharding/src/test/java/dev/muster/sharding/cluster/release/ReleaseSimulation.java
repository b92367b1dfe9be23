package dev.muster.sharding.cluster.release;

import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.EntitySchema;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Simulates a cluster in which nodes of several releases share one store and act in random order. As in Pekko, a node
 * is up once all members have seen it, and a departed member stays visible for a while.
 */
final class ReleaseSimulation {
    private final List<Release> releases;
    private final RandomGenerator random;
    private final Fault fault;
    private final List<Runnable> pending = new ArrayList<>();
    private final List<Node> nodes = new ArrayList<>();
    private final List<Written> stored = new ArrayList<>();
    private final Store store = new Store();
    int settled;
    int refused;

    /** A rule that is disabled to show that it is necessary. */
    enum Fault {
        NONE,
        SETTLES_BESIDE_OTHERS,
        READS_NO_CONTRACT_ONCE_UP,
        WRITES_WHAT_IT_LIKES
    }

    /** An entity type as one release defines it, and the events that the release may store. */
    record Release(TypeProtocol protocol, List<Supplier<Object>> events) {}

    /** @param isNew whether the contract's release lacked the event, which then stops its entity on a release without it */
    private record Written(EncodedValue event, boolean isNew) {}

    ReleaseSimulation(List<Release> releases, RandomGenerator random, Fault fault) {
        this.releases = releases;
        this.random = random;
        this.fault = fault;
    }

    /** Runs one random step, which throws if a node cannot read the stored data. */
    void step() {
        switch (random.nextInt(10)) {
            case 0 -> start();
            case 1 ->
                nodes.stream()
                        .skip(random.nextInt(nodes.size() + 1))
                        .findFirst()
                        .ifPresent(Node::end);
            case 2, 3 -> anyNode(Node::look);
            case 4, 5 -> anyNode(Node::act);
            default -> {
                if (!pending.isEmpty()) {
                    pending.remove(random.nextInt(pending.size())).run();
                }
            }
        }
    }

    private void start() {
        if (nodes.size() < 3) {
            Node node = new Node(releases.get(random.nextInt(releases.size())));
            nodes.add(node);
            node.join();
        }
    }

    private void anyNode(Consumer<Node> action) {
        if (!nodes.isEmpty()) {
            action.accept(nodes.get(random.nextInt(nodes.size())));
        }
    }

    /** Schedules work to run later, in random order. */
    private <T> CompletionStage<T> later(Supplier<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        pending.add(() -> {
            try {
                result.complete(work.get());
            } catch (RuntimeException failure) {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }

    /** Only the most recent reader can replace the contract, which this store enforces with the revision. */
    private final class Store implements ContractStore {
        private ReleaseContract present = ReleaseContract.EMPTY;
        private long reads;

        @Override
        public CompletionStage<StoredContract> read() {
            return later(() -> new StoredContract(++reads, ReleaseContract.parse(present.toText())));
        }

        @Override
        public CompletionStage<?> replace(StoredContract stored, ReleaseContract next) {
            return later(() -> {
                if (stored.revision() != reads) {
                    throw new IllegalStateException("read by somebody else meanwhile");
                }
                present = next;
                return next;
            });
        }
    }

    private final class Node {
        private final Release release;
        private final RolloutGuard rollout = new RolloutGuard();
        private final ReleaseManager agreement;
        private final Set<Node> seenBy = new HashSet<>();
        private final Set<Node> members = new HashSet<>();
        private boolean isMember;
        private boolean isServing;
        private boolean hasEnded;

        Node(Release release) {
            this.release = release;
            this.agreement = new ReleaseManager(
                    "release-" + releases.indexOf(release),
                    () -> List.of(release.protocol()),
                    name -> rollout,
                    store,
                    task -> pending.add(task));
        }

        void join() {
            agreement.joinContract().whenComplete((agreed, refusal) -> {
                if (refusal != null) {
                    refused++;
                    end();
                } else if (!hasEnded) {
                    isMember = true;
                    look();
                }
            });
        }

        /** Refreshes the node's view of the membership. The node is up once all members have seen it. */
        void look() {
            if (!isMember || hasEnded) {
                return;
            }
            members.clear();
            nodes.stream().filter(node -> node.isMember).forEach(node -> {
                members.add(node);
                node.seenBy.add(this);
            });
            if (members.stream().anyMatch(node -> !node.release.equals(release))) {
                agreement.onOtherReleaseJoined();
            }
            if (!isServing && members.stream().allMatch(seenBy::contains)) {
                up();
            } else if (isServing && agreement.differsFromContract() && isAlone()) {
                agreement.settleContract(this::isAlone).thenAccept(isDone -> settled += isDone ? 1 : 0);
            }
        }

        /**
         * Returns whether all members run this node's release. Always false on a stopped node: its pending write may
         * still arrive, but it makes no further decisions.
         */
        private boolean isAlone() {
            return !hasEnded
                    && (fault == Fault.SETTLES_BESIDE_OTHERS
                            || members.stream().allMatch(node -> node.release.equals(release)));
        }

        private void up() {
            if (fault == Fault.READS_NO_CONTRACT_ONCE_UP) {
                isServing = true;
                return;
            }
            agreement.joinContract().whenComplete((agreed, refusal) -> {
                if (refusal != null) {
                    refused++;
                    end();
                } else {
                    isServing = !hasEnded;
                }
            });
        }

        /** Loads an entity and stores an event. */
        void act() {
            if (!isServing || hasEnded) {
                return;
            }
            stored.stream()
                    .filter(written -> !written.isNew()
                            || release.protocol()
                                    .schema()
                                    .hasEvent(written.event().name()))
                    .forEach(written -> release.protocol().decodeEvent(written.event()));
            Object event = release.events()
                    .get(random.nextInt(release.events().size()))
                    .get();
            try {
                EncodedValue encoded = fault == Fault.WRITES_WHAT_IT_LIKES
                        ? release.protocol().encodeEvent(event)
                        : rollout.encodeEvent(release.protocol(), event);
                EntitySchema reader = rollout.readerSchema();
                stored.add(new Written(encoded, reader != null && !reader.hasEvent(encoded.name())));
            } catch (ReleaseMismatchException mismatch) {
                // The caller would retry the request.
            }
        }

        void end() {
            hasEnded = true;
            isServing = false;
            pending.add(() -> {
                isMember = false;
                nodes.remove(this);
            });
        }
    }
}
