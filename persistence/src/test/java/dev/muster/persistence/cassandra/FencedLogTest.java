package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.cassandra.SimulatedPartitions.Entry;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates thousands of schedules in which several journals compete for one id, on tables of version 2 whose
 * responses are delayed or lost. {@link ProvisionalWritesTest} covers version 3.
 */
@Tag("extended")
class FencedLogTest {
    private static final int SEEDS = Seeds.share(10_000);
    private static final int PARTITION_EVENTS = 3;
    private static final int LIFE_SPAN = 8;

    @Test
    void acknowledged_events_are_stored_once_and_every_owner_sees_a_prefix_of_the_history() {
        int acknowledged = 0;
        int refused = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Run run = new Run(seed);
            run.go();
            run.check();
            acknowledged += run.acknowledged.size();
            refused += run.refused.size();
        }
        assertThat(acknowledged).isGreaterThan(SEEDS);
        assertThat(refused).isGreaterThan(SEEDS / 10);
    }

    /** One simulated schedule. */
    private static final class Run {
        private final int seed;
        private final Random random;
        private final SimulatedPartitions partitions;
        private final List<Owner> owners = new ArrayList<>();
        private final Set<Object> acknowledged = new HashSet<>();
        private final Set<Object> refused = new HashSet<>();
        private final List<String> losses = new ArrayList<>();
        private int written;
        private long deletedTo;

        Run(int seed) {
            this.seed = seed;
            this.random = new Random(seed);
            this.partitions = new SimulatedPartitions(random, random.nextInt(40));
            for (int i = 0; i < 3; i++) {
                owners.add(new Owner(this));
            }
        }

        void go() {
            owners.forEach(owner -> partitions.later(owner::recover));
            while (partitions.step()) {
                // Each step runs one pending action.
            }
        }

        /** Recovers the log with a final owner, and checks the results of all other owners against it. */
        void check() {
            Owner last = new Owner(this);
            last.writesLeft = 0;
            while (!last.isRecovered) {
                last.recover();
                while (partitions.step()) {
                    // Recovery can fail too, in which case the outer loop retries it.
                }
            }
            List<Object> stored = last.seen;
            assertThat(losses).as("seed %d: no loss reported", seed).isEmpty();
            assertThat(stored).as("seed %d: no event twice", seed).doesNotHaveDuplicates();
            assertThat(stored).as("seed %d: no event lost", seed).containsAll(acknowledged);
            assertThat(stored).as("seed %d: no refused event stored", seed).noneMatch(refused::contains);
            assertThat(last.log.cachedLastPartition().head().deletedTo())
                    .as("seed %d: what was deleted stays deleted", seed)
                    .isGreaterThanOrEqualTo(deletedTo);
            for (Owner owner : owners) {
                assertThat(stored.subList(0, Math.min(owner.seen.size(), stored.size())))
                        .as("seed %d: the stored events begin as an owner saw them", seed)
                        .isEqualTo(owner.seen);
            }
        }
    }

    /** An entity on one node that recovers, writes, and recovers again after a failure. */
    private static final class Owner {
        private final Run run;
        private final FencedLog log;
        private List<Object> seen = List.of();
        private boolean isRecovered;
        private int writesLeft = 6;

        Owner(Run run) {
            this.run = run;
            this.log = new FencedLog("a", run.partitions, PARTITION_EVENTS, LIFE_SPAN, () -> {}, loss -> {
                run.losses.add(loss.getMessage());
                return false;
            });
        }

        void recover() {
            long from = 1L + run.random.nextInt(seen.size() + 1);
            var unused = log.acquireFence(from)
                    .thenCompose(highest -> log.findPartitionNumber(1))
                    .whenComplete((first, failure) -> {
                        if (failure == null) {
                            isRecovered = true;
                            seen = run
                                    .partitions
                                    .events(first, log.cachedLastPartition().partitionNr())
                                    .stream()
                                    .map(Entry::payload)
                                    .toList();
                            write();
                        } else if (writesLeft > 0) {
                            writesLeft--;
                            recover();
                        }
                    });
        }

        private void write() {
            if (writesLeft == 0) {
                return;
            }
            writesLeft--;
            long first = log.cachedLastPartition().highestSequenceNr() + 1 + run.random.nextInt(2);
            List<SerializedEvent> events = new ArrayList<>();
            List<Object> payloads = new ArrayList<>();
            for (int i = 0; i <= run.random.nextInt(5); i++) {
                Object payload = run.written++;
                payloads.add(payload);
                events.add(event(first + i, payload));
            }
            var unused = log.writeOrFail(events).whenComplete((stored, failure) -> {
                if (failure == null) {
                    run.acknowledged.addAll(payloads);
                    List<Object> all = new ArrayList<>(seen);
                    all.addAll(payloads);
                    seen = all;
                    run.partitions.later(run.random.nextInt(4) == 0 ? this::delete : this::write);
                } else {
                    if (PluginFutures.unwrap(failure) instanceof FencedException) {
                        run.refused.addAll(payloads);
                    }
                    run.partitions.later(this::recover);
                }
            });
        }

        private void delete() {
            boolean endsLife = run.random.nextInt(4) == 0;
            long highest = log.cachedLastPartition().highestSequenceNr();
            long anyNumber = 1 + run.random.nextLong(highest) + (endsLife ? highest : 0);
            long to = run.random.nextBoolean() ? anyNumber : (highest / LIFE_SPAN + 1) * LIFE_SPAN;
            var unused = log.deleteUpToOrFail(to).whenComplete((deleted, failure) -> {
                if (failure == null) {
                    run.deletedTo = Math.max(run.deletedTo, to);
                }
                run.partitions.later(this::write);
            });
        }

        private static SerializedEvent event(long sequenceNr, Object payload) {
            PersistentRepr event =
                    PersistentRepr.apply(payload, sequenceNr, "a", "", false, ActorRef.noSender(), "writer");
            return new SerializedEvent(event, SerializedValue.ABSENT, SerializedValue.ABSENT);
        }
    }
}
