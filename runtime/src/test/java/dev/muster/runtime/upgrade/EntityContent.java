package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;

/** What 9d59e53 could store: events, snapshots, durable states and remembered entities. */
final class EntityContent implements StoreContent {
    static final List<Long> AMOUNTS = LongStream.rangeClosed(1, 25).boxed().toList();
    static final Profile.Details DETAILS = new Profile.Details("Zoë", List.of("admin", "buyer"));
    static final List<String> BEACONS = List.of("north", "south");

    final AtomicInteger appliedEvents = new AtomicInteger();
    final Set<String> activeBeacons = ConcurrentHashMap.newKeySet();

    static final class Ledger extends EventSourcedEntity<Ledger, Ledger.Total, Ledger.Added> {
        record Total(long sum) {}

        record Added(long amount) {}

        record Add(long amount) implements Request<Ledger, Long> {}

        private final AtomicInteger appliedEvents;

        Ledger(AtomicInteger appliedEvents) {
            super(new Total(0));
            this.appliedEvents = appliedEvents;
            on(Add.class, add -> persist(new Added(add.amount())).thenReply(Total::sum));
        }

        @Override
        protected Total apply(Total total, Added event) {
            if (id().equals("main")) {
                appliedEvents.incrementAndGet();
            }
            return new Total(total.sum() + event.amount());
        }
    }

    static final class Profile extends DurableEntity<Profile, Profile.Details> {
        record Details(String name, List<String> roles) {}

        /** Replies with the previous details. */
        record Replace(Details details) implements Request<Profile, Details> {}

        Profile() {
            super(new Details("", List.of()));
            on(Replace.class, replace -> {
                Details previous = state();
                return save(replace.details()).thenReply(saved -> previous);
            });
        }
    }

    static final class Beacon extends Entity<Beacon> {
        record Light() implements Request<Beacon, Void> {}

        private final Set<String> active;

        Beacon(Set<String> active) {
            this.active = active;
            on(Light.class, light -> done());
        }

        @Override
        protected void onActivate() {
            active.add(id());
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(
                        Ledger.class,
                        () -> new Ledger(appliedEvents),
                        EntitySettings.defaults().withSnapshotEvery(10))
                .entity(Profile.class, Profile::new)
                .entity(
                        Beacon.class,
                        () -> new Beacon(activeBeacons),
                        EntitySettings.defaults().withRemember(Remember.ENTITIES));
    }

    @Override
    public void write(Node node) {
        AMOUNTS.forEach(amount -> ask(node, Ledger.class, "main", new Ledger.Add(amount)));
        ask(node, Profile.class, "zoë/1", new Profile.Replace(new Profile.Details("replaced", List.of())));
        ask(node, Profile.class, "zoë/1", new Profile.Replace(DETAILS));
        BEACONS.forEach(id -> ask(node, Beacon.class, id, new Beacon.Light()));
    }
}
